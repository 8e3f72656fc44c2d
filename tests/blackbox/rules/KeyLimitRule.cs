namespace Sched.Tests.BlackBox;

/// <summary>A key's leases stay within its limits. Only handlers that certainly kept their lease count.</summary>
internal static class KeyLimitRule
{
    // Some clients report times in whole milliseconds.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

    public static IEnumerable<Finding> WithinLimits(Observations seen) =>
        from key in KeyHistory.AllOf(seen)
        let held = key.Runs.Where(static each => WasLeasedThroughout(each.Job, each.Run)).ToArray()
        from finding in CheckConcurrency(key, held)
            .Concat(key.Overrides.SelectMany(each => CheckRate(key, each, held, seen)))
        select finding;

    // A late success follows a recorded loss of the lease.
    private static bool WasLeasedThroughout(JobHistory job, HandlerRun run) =>
        job.WasHeldBy(run) && (run.Outcome != HandlerOutcome.Success || job.RecordOf(run) is null);

    // Of the leases that were held at one time, the newest was granted while the others were held.
    private static IEnumerable<Finding> CheckConcurrency(KeyHistory key, (JobHistory Job, HandlerRun Run)[] held) =>
        from last in held
        let at = last.Run.Start + Resolution
        let running = held.Where(each => each.Run.Start <= last.Run.Start && at < each.Run.End).ToArray()
        where running.Length > 0
        let limit = key.MaxConcurrencyAt(running.MaxBy(static each => each.Run.Token).Run)
        where limit > 0 && running.Length > limit
        select new Finding(
            $"The key {key.Name} had {running.Length} leases, and its limit is {limit}.",
            [.. running.Select(static each => each.Job)]);

    // Every lease was granted between the override's request and its handler's start. One more is allowed for rounding.
    private static IEnumerable<Finding> CheckRate(
        KeyHistory key, KeyOverride limits, (JobHistory Job, HandlerRun Run)[] held, Observations seen)
    {
        if (limits.Limits?.Rate is not { } rate)
        {
            return [];
        }

        var runs = held.Select(static each => each.Run).Where(limits.Covers).OrderBy(static run => run.Start);
        return
            from each in runs.Index()
            where !seen.Clocks.WereWrong(limits.Requested, each.Item.Start)
            let elapsed = each.Item.Start - limits.Requested + (2 * seen.History.ClockTolerance)
            where each.Index > rate.Burst + (elapsed / rate.Period.ToTimeSpan() * rate.Count)
            select new Finding(
                $"The key {key.Name} had {each.Index + 1} leases within {elapsed}, and its rate is {rate}.", key.Jobs);
    }
}
