using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>The cluster reflects the application's committed transactions, in their order.</summary>
internal static class OutboxRules
{
    // A job with a unique key can be superseded before it is sent, so CommitOrder checks whether it must exist.
    public static IEnumerable<Finding> Transactional(Observations seen) =>
        from job in seen.Jobs
        where job.Write is not null
        let exists = job.Final is not null || job.Runs.Count > 0
        where exists
            ? !job.Write!.Transaction.Commits
            : job.Write is { Transaction.IsCommitted: true, Step.UniqueKey: "" }
        select new Finding(
            exists ? $"The job {job.Id} exists after a rollback." : $"The committed job {job.Id} does not exist.", job);

    public static IEnumerable<Finding> CommitOrder(Observations seen) => seen.Writes
        .Where(static write => write.Transaction.Commits && write.Step is not { UniqueKey: "", Schedule: "" })
        .GroupBy(static write => (write.Step.UniqueKey, write.Step.Schedule))
        .SelectMany(writes => writes.Key.Schedule.Length > 0
            ? CheckSchedule(seen.Schedules.Single(each => each.Name == writes.Key.Schedule), [.. writes])
            : writes.Where(static write => write.Step.Job is not null)
                .SelectMany(write => CheckSet(seen.Find(write.Step.Job!.Id)!, [.. writes], seen.History)));

    private static IEnumerable<Finding> CheckSet(JobHistory job, OutboxWrite[] writes, History history)
    {
        var set = job.Write!;
        var next = writes.Where(write => write.Transaction.IsCommitted && set.Precedes(write))
            .MinBy(static write => write.Transaction.Committed);
        if (next is not null && (job.IsUnfinished || job.Runs.Exists(
            run => next.Transaction.Committed + history.ClockTolerance < EarliestVersionCheckOf(run, job))))
        {
            yield return new Finding(
                $"The job {job.Id} started or still waits, although a later transaction superseded it.",
                job.Describe().Append((next.Transaction.Start, $"{next.Transaction}")));
        }

        // A transaction without a reply may commit at any later time, so it precedes nothing.
        var isLast = writes.All(write => write == set || write.Precedes(set));
        if (isLast && (job.Final is { } final ? final.State == JobState.Cancelled : set.Transaction.IsCommitted))
        {
            yield return new Finding($"The last job of its unique key, {job.Id}, is missing or cancelled.", job);
        }
    }

    // The condition of the guarantee: the commit precedes the worker's version check, which follows the lease.
    private static DateTimeOffset EarliestVersionCheckOf(HandlerRun run, JobHistory job)
    {
        var due = job.Write!.Transaction.Start + (job.Spec.Delay?.ToTimeSpan() ?? default);
        var leased = job.Final?.FencingToken == run.Token
            ? job.Final.LeasedAt
            : job.Final?.History.FirstOrDefault(lease => lease.FencingToken == run.Token)?.LeasedAt;
        return leased?.ToDateTimeOffset() is { } at && at > due ? at : due;
    }

    private static IEnumerable<Finding> CheckSchedule(ScheduleHistory schedule, OutboxWrite[] writes)
    {
        var last = writes.Where(write => !writes.Any(later => later.Transaction.IsCommitted && write.Precedes(later)))
            .Select(static write => write.Step.Job?.Id ?? "")
            .Concat(writes.Any(static write => write.Transaction.IsCommitted) ? [] : [""]);
        if (ScheduleHistory.DefinitionOf(schedule.Final?.Spec.Job) is var found && !last.Contains(found))
        {
            yield return new Finding(
                $"The schedule {schedule.Name} has the definition '{found}', which was not committed last.",
                writes.Select(static write => (write.Transaction.Start, $"{write.Transaction}")));
        }
    }
}
