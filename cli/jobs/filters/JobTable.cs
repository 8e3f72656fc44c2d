using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>
/// Prints a table of jobs, with the time of each job's latest or next event and a one-line summary of its error.
/// </summary>
internal static class JobTable
{
    // The ID column is never truncated, because users copy IDs into other commands. Even with a UUID, the table fits
    // into 80 columns.
    private static readonly Column[] Columns =
    [
        new("ID"), new("QUEUE", MayBeCut: true), new("JOB", MayBeCut: true), new("STATE"), new("WHEN"),
        new("TRIES", IsNumber: true), new("NOTE", MayBeCut: true, MayBeBelow: true),
    ];

    public static void Print(Printer printer, IEnumerable<JobInfo> jobs, DateTimeOffset now) => printer.Rows(
        Columns,
        jobs.Select(job => new[]
        {
            job.Id,
            job.Queue,
            JobDisplayName.Of(job, now),
            JobOutput.Show(job.State),
            TimeText.Relative(TimeOf(job, now), now),
            NumberText.Number(job.Attempts),
            (job.MayHaveRunTwice ? "may have run twice. " : "") + NoteOf(job, now),
        }));

    private static DateTimeOffset? TimeOf(JobInfo job, DateTimeOffset now) =>
        V1.FamilyDescriber.WaitsForDependencies(job.Proto, now) ? null
        : job.FinishedAt ?? (job.State == JobState.Leased ? job.LeasedAt : job.DueAt);

    private static string NoteOf(JobInfo job, DateTimeOffset now) =>
        job.IsSuspended ? "suspended"
        : V1.FamilyDescriber.WaitsForDependencies(job.Proto, now) ? "waiting for dependencies"
        : ErrorOf(job, now);

    // Formats the job's error. For a job awaiting a retry it includes the failure time, because the WHEN column then
    // shows the retry time.
    private static string ErrorOf(JobInfo job, DateTimeOffset now) =>
        job is { FailedAt: { } failed, FinishedAt: null }
            ? $"failed {TimeText.Relative(failed, now)}: {ErrorText.Headline(job.Error)}"
            : ErrorText.Headline(job.Error);
}
