using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>A line of <c>job submit --from</c>.</summary>
/// <param name="Number">The line number, starting at 1.</param>
/// <param name="Job">The job to submit.</param>
/// <param name="State">The job's state when it was listed; unspecified unless <c>job list</c> wrote the line.</param>
/// <param name="Attempts">The job's attempts when it was listed.</param>
internal sealed record JobLine(int Number, JobRequest Job, JobState State = default, int Attempts = 0)
{
    /// <summary>The ID by which a dependent names the job; empty if the line has none.</summary>
    public string FullId => string.IsNullOrEmpty(Job.Batch) ? Job.Id ?? "" : $"{Job.Batch}/{Job.Id}";
}
