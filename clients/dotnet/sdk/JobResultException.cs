using System.Diagnostics.CodeAnalysis;

namespace Sched.Sdk;

/// <summary>A job has no complete result: it did not succeed, or its result exceeded the size limit.</summary>
/// <param name="job">The job.</param>
[SuppressMessage("Design", "CA1032", Justification = "The exception has no meaning without its job.")]
[SuppressMessage("Design", "CA1062", Justification = "The job is declared as not null.")]
public sealed class JobResultException(JobInfo job) : Exception(Describe(job))
{
    /// <summary>The job.</summary>
    public JobInfo Job { get; } = job;

    /// <summary>The job's state. <see cref="JobState.Succeeded"/> means that the result was truncated.</summary>
    public JobState State => Job.State;

    /// <summary>The job's last error; empty if there was none.</summary>
    public string Error => Job.Error;

    private static string Describe(JobInfo job) => job.IsResultTruncated
        ? $"Job '{job.Id}' succeeded, but its result exceeded the limit of {JobResult.MaxResultBytes} bytes and was "
            + "truncated. Store large results elsewhere and return a reference."
        : $"Job '{job.Id}' is {job.State.ToString().ToUpperInvariant()}. {ErrorText.Headline(job.Error)}".TrimEnd();
}
