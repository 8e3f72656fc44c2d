namespace Sched.Tests.BlackBox;

/// <summary>A handler saves its fencing token, so the state that an attempt receives names the saving lease.</summary>
internal static class SavedStateRules
{
    // Some clients report times in whole milliseconds.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

    public static IEnumerable<Finding> Latest(Observations seen) =>
        from job in seen.Jobs
        from run in job.Runs
        where run.ReceivedSave is { } received
            && (received == 0
                ? LastCertainSave(job, run) > 0 && !job.MayHaveStartedOverBefore(run)
                : received < LastCertainSave(job, run) || !job.Runs.Exists(each => each.Token == received)
                    || job.StartedOverBetween(received, run.Token))
        select new Finding(
            $"The lease {run.Token} of {job.Id} received the state of {run.ReceivedSave}, "
            + $"after a save by {LastCertainSave(job, run)}.",
            job);

    public static IEnumerable<Finding> Fenced(Observations seen) =>
        from job in seen.Jobs
        from run in job.Runs
        where job.Runs.Exists(later => later.Token > run.Token && later.Start + Resolution < run.AcceptedSaveSent)
        select new Finding($"The lease {run.Token} of {job.Id} saved after the next lease had started.", job);

    // Saves are fenced, so an earlier lease's save preceded this lease, even if its acknowledgement came later.
    private static long LastCertainSave(JobHistory job, HandlerRun run) => job.Runs
        .Where(each => each.Token < run.Token)
        .Select(static each =>
            each.AcceptedSaveSent is not null ? each.Token : Math.Min(each.ReceivedSave ?? 0, each.Token))
        .DefaultIfEmpty().Max();
}
