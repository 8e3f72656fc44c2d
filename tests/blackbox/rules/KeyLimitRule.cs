namespace Sched.Tests.BlackBox;

/// <summary>
/// A key's leases stay within its limits. Only handlers that certainly kept their lease count. The workload sets a
/// key's override before it submits the key's first job, and never changes it.
/// </summary>
internal static class KeyLimitRule
{
    // Some clients report times in whole milliseconds.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

    public static IEnumerable<Finding> WithinLimits(Observations seen) =>
        from key in KeyHistory.AllOf(seen)
        let held = key.Runs.Where(static each => WasLeasedThroughout(each.Job, each.Run)).ToArray()
        from finding in CheckConcurrency(key, held).Concat(CheckRate(key, held, seen))
        select finding;

    // A late success follows a recorded loss of the lease.
    private static bool WasLeasedThroughout(JobHistory job, HandlerRun run) => job.Changes.Count == 0
        && job.WasHeldBy(run) && (run.Outcome != HandlerOutcome.Success || job.RecordOf(run) is null);

    private static IEnumerable<Finding> CheckConcurrency(KeyHistory key, (JobHistory Job, HandlerRun Run)[] held) =>
        from last in held
        let at = last.Run.Start + Resolution
        let running = held.Where(each => each.Run.Start <= last.Run.Start && at < each.Run.End).ToArray()
        where key.MaxConcurrency > 0 && running.Length > key.MaxConcurrency
        select new Finding(
            $"The key {key.Name} had {running.Length} leases, and its limit is {key.MaxConcurrency}.",
            [.. running.Select(static each => each.Job)]);

    // Every lease was granted between the override's request and its handler's start. One more is allowed for rounding.
    private static IEnumerable<Finding> CheckRate(
        KeyHistory key, (JobHistory Job, HandlerRun Run)[] held, Observations seen)
    {
        if (key.Override?.Rate is not { } rate || seen.HadWrongClocks)
        {
            return [];
        }

        return
            from each in held.OrderBy(static each => each.Run.Start).Index()
            let elapsed = each.Item.Run.Start - key.OverrideRequested + (2 * seen.History.ClockTolerance)
            where each.Index > rate.Burst + (elapsed / rate.Period.ToTimeSpan() * rate.Count)
            select new Finding(
                $"The key {key.Name} had {each.Index + 1} leases within {elapsed}, and its rate is {rate}.", key.Jobs);
    }
}
