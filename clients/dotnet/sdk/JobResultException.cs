using System.Diagnostics.CodeAnalysis;

namespace Sched.Sdk;

/// <summary>A job has no complete result: it did not succeed, or its result is truncated or hidden.</summary>
/// <param name="job">The job.</param>
[SuppressMessage("Design", "CA1032", Justification = "The exception has no meaning without its job.")]
[SuppressMessage("Design", "CA1062", Justification = "The job is declared as not null.")]
public sealed class JobResultException(JobInfo job) : Exception(Describe(job))
{
    /// <summary>The job.</summary>
    public JobInfo Job { get; } = job;

    /// <summary>The job's state. <see cref="JobState.Succeeded"/> means a truncated or hidden result.</summary>
    public JobState State => Job.State;

    /// <summary>The job's last error; empty if there was none.</summary>
    public string Error => Job.Error;

    private static string Describe(JobInfo job) => job switch
    {
        { State: not JobState.Succeeded } =>
            $"Job '{job.Id}' is {job.State.ToString().ToUpperInvariant()}. {ErrorText.Headline(job.Error)}".TrimEnd(),
        { IsDeleted: true } => $"Job '{job.Id}' succeeded, but was deleted together with its result.",
        { IsRedacted: true } =>
            $"Job '{job.Id}' succeeded, but this API token may not read its result. Use the token that submitted the "
            + "job, or a token with the operate role.",
        { IsResultTruncated: false } when EncodedValue.Describe(job.Result.Span) is { } encoded =>
            $"Job '{job.Id}' succeeded, but this client cannot decode its result {encoded}. Configure the codec, with "
            + "the key that encoded the result.",
        _ => $"Job '{job.Id}' succeeded, but its result was truncated. Either it comes from a list, so get the job "
            + $"by its ID, or it exceeded {JobResult.MaxResultBytes} bytes. Store such results elsewhere and return a "
            + "reference.",
    };
}
