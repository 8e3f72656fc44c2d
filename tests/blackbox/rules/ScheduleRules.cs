using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Fixed delays and the history of a schedule's definitions.</summary>
internal static class ScheduleRules
{
    // The guarantee's conditions.
    private const int RetainedChanges = 100;
    private static readonly TimeSpan DefinitionRetention = TimeSpan.FromDays(30);

    public static IEnumerable<Finding> FixedDelay(Observations seen) =>
        from schedule in seen.Schedules
        from job in schedule.Occurrences
        where job.Runs.Count > 0
        let delay = DelayOf(job, schedule)
        where delay is not null
        from earlier in schedule.Jobs
        where !earlier.Requeues.Any() && Precedes(earlier, job, schedule, seen)
        let start = job.Runs[0].Start
        let gap = IsRecreatedBetween(earlier, job, schedule) ? TimeSpan.Zero : delay - seen.History.ClockTolerance
        where earlier.Runs.Exists(run => earlier.WasHeldBy(run)
            && (start < run.End || (start - run.End < gap && !(start - FinishedAt(earlier) >= gap)
                && !seen.Clocks.WereWrong(run.End, start))))
        select new Finding(
            $"The run {job.Id} started less than {delay} after {earlier.Id} had finished.",
            job.Describe().Concat(earlier.Describe()).Concat(schedule.Describe()));

    public static IEnumerable<Finding> Restorable(Observations seen) =>
        from schedule in seen.Schedules
        from call in schedule.Calls
        where call.Response is ChangeSchedulesResponse
        let result = ((ChangeSchedulesResponse)call.Response!).Results.Single()
        where call.Request is RevertSchedulesRequest revert
            ? result.Error?.Reason != Sdk.ErrorReasons.QuotaExceeded
                && !IsRestored(revert.Schedules[0].Revision, result, call, schedule, seen)
            : result.Changed is { Change.Length: > 0 } changed && Find(changed.Change, schedule) is null
        select new Finding(
            $"A definition of {schedule.Name} was not recorded, or could not be restored.",
            schedule.Describe().Append((call.Start, call.Describe())));

    // If time was set back, only the tokens of two runs with a fixed delay show their order.
    private static bool Precedes(JobHistory earlier, JobHistory job, ScheduleHistory schedule, Observations seen) =>
        seen.Clocks.MayReorder(earlier.Final!.SubmittedAt, job.Final!.SubmittedAt)
            ? earlier.LastToken < job.Runs[0].Token && DelayOf(earlier, schedule) is not null && !job.Requeues.Any()
            : earlier.Final.SubmittedAt < job.Final.SubmittedAt;

    // The delay counts from this time, which precedes the handler's end if cluster time was behind.
    private static DateTimeOffset? FinishedAt(JobHistory job) => job.Final!.FinishedAt?.ToDateTimeOffset();

    // The condition of the guarantee: a new schedule's first run is due immediately, unless it adopts a run.
    private static bool IsRecreatedBetween(JobHistory earlier, JobHistory later, ScheduleHistory schedule) =>
        schedule.Changes.Zip(schedule.Changes.Skip(1)).Any(pair => pair.First.Kind == ScheduleChangeKind.Delete
            && EarliestFinishOf(earlier) <= pair.Second.At.ToDateTimeOffset()
            && pair.Second.At <= later.Final!.SubmittedAt);

    // Cancelling a dead run overwrites the time at which it first finished, which was after its last handler.
    private static DateTimeOffset? EarliestFinishOf(JobHistory job) =>
        job is { Final.State: JobState.Cancelled, Runs.Count: > 0 } && job.Cancels.Any()
            ? new[] { job.Runs.Max(static run => run.End), FinishedAt(job) }.Min()
            : FinishedAt(job);

    private static bool IsRestored(
        string revision, ScheduleResult result, Call call, ScheduleHistory schedule, Observations seen)
    {
        if (result.Changed is { } changed)
        {
            return Find(revision, schedule)?.After.Times.Equals(Find(changed.Etag, schedule)?.After.Times) == true
                && ScheduleHistory.DefinitionOf(Find(revision, schedule)!.After.Job)
                    == ScheduleHistory.DefinitionOf(Find(changed.Etag, schedule)!.After.Job);
        }

        var later = schedule.Changes.SkipWhile(change => change.Change != revision).Skip(1).ToList();
        var replaced = later.Find(static change => change.Kind is ScheduleChangeKind.Put or ScheduleChangeKind.Delete);
        return (replaced?.At.ToDateTimeOffset() is { } at
                && call.End - at > DefinitionRetention - seen.Clocks.ErrorOf(at) - seen.History.ClockTolerance)
            || later.Count(change => change.At.ToDateTimeOffset() <= call.End) >= RetainedChanges;
    }

    private static ScheduleChange? Find(string id, ScheduleHistory schedule) =>
        schedule.Changes.FirstOrDefault(change => change.Change == id);

    private static TimeSpan? DelayOf(JobHistory job, ScheduleHistory schedule) => schedule.Changes
        .FirstOrDefault(change =>
            ScheduleHistory.DefinitionOf(change.After?.Job) == ScheduleHistory.DefinitionOf(job.Spec))
        ?.After?.Times.FixedDelay is { Length: > 0 } delay
        ? ScheduleActor.Parse(delay)
        : null;
}
