using Sched.Sdk;

namespace Sched.Testing;

/// <summary>An assertion of <see cref="SchedTest"/> has failed.</summary>
public sealed class SchedAssertionException : Exception
{
    private const int MaxListedJobs = 10;

    internal SchedAssertionException(string problem, IReadOnlyList<JobInfo> jobs)
        : base(string.Join(Environment.NewLine, [problem, .. jobs.Take(MaxListedJobs).Select(Describe)])) =>
        Jobs = jobs;

    /// <summary>The jobs that the assertion examined. The message lists the first ten.</summary>
    public IReadOnlyList<JobInfo> Jobs { get; }

    private static string Describe(JobInfo job) =>
        $"  {job.Type} '{job.Id}', {job.State}, due {job.FirstDueAt:u}: "
        + $"{System.Text.Encoding.UTF8.GetString(job.Payload.Span)} {job.Error}".TrimEnd();
}
