using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Leases of a job follow each other, and only the last one can succeed.</summary>
internal static class LeaseRules
{
    /// <summary>How long a worker may need to deliver an ack after the last fault.</summary>
    public static TimeSpan AckTimeMax { get; } = TimeSpan.FromSeconds(8);

    public static IEnumerable<Finding> ExclusiveLease(Observations seen) => seen.History.Runs
        .GroupBy(static run => run.Token)
        .Where(static runs => runs.Count() > 1)
        .Select(runs => new Finding(
            $"Two handlers started with the token {runs.Key}.", [.. runs.Select(run => seen.Find(run.JobId)!)]))
        .Concat(
            from job in seen.Jobs
            where job.Runs.Zip(job.Runs.Skip(1)).Any(static pair => pair.First.LastRenewal > pair.Second.Start)
            select new Finding($"A lease of {job.Id} was renewed after the next lease had started.", job))
        .Concat(
            from job in seen.Jobs
            where job.Final is { } final && !AreSequential(final, seen.Clocks)
            select new Finding($"The leases of {job.Id} overlap, or their tokens do not increase.", job));

    public static IEnumerable<Finding> SingleSuccess(Observations seen) =>
        from job in seen.Jobs
        from run in job.Runs
        let counts = run.SuccessAccepted is not null
        where counts
            ? run.Token < job.LastToken
            : run.Outcome == HandlerOutcome.Success && MustCount(run, job, seen.History)
        select new Finding(
            counts
                ? $"A success of {job.Id} was accepted although the job was leased again."
                : $"A success of {job.Id} did not count although nothing superseded it.",
            job);

    private static bool MustCount(HandlerRun run, JobHistory job, History history)
    {
        if (job.Final?.State is null or JobState.Succeeded || run.Token < job.LastToken
            || job.CancelRequested < DateTimeOffset.MaxValue || job.Requeues.Any())
        {
            return false;
        }

        // A worker reports a failure for a handler that overruns its timeout.
        var wasSent = run.Worker is { HasExited: false, IsRemote: false }
            && run.End + AckTimeMax < job.FinalRead!.Start
            && !(run.End - run.Start + history.ClockTolerance >= job.Spec.RunTimeout?.ToTimeSpan());
        return wasSent || run.AckRejection is not null;
    }

    private static bool AreSequential(Job job, WrongClocks clocks) =>
        job.History.Zip(job.History.Skip(1)).All(pair => pair.First.FencingToken > pair.Second.FencingToken
            && (pair.First.LeasedAt >= pair.Second.FinishedAt
                || clocks.MayReorder(pair.First.LeasedAt, pair.Second.FinishedAt)))
        && (job.FencingToken == 0 || job.FencingToken == JobHistory.LastTokenOf(job));
}
