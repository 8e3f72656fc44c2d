using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>No handler starts before the time that the application asked for.</summary>
internal static class DueTimeRule
{
    public static IEnumerable<Finding> NotEarly(Observations seen) =>
        from job in seen.Jobs
        from run in job.Runs
        let times = DueTimesOf(job, run).ToArray()
        where times.All(each => run.Start + seen.History.ClockTolerance < each.Due
            && !seen.Clocks.WereWrong(each.Since, run.Start))
        select new Finding(
            $"The job {job.Id} started before {times.Min(static each => each.Due):MM-dd HH:mm:ss.fff}.", job);

    // The times at which this run can have been due. A delay needs correct clocks for its whole duration.
    private static IEnumerable<(DateTimeOffset Since, DateTimeOffset Due)> DueTimesOf(JobHistory job, HandlerRun run)
    {
        var previous = job.Runs.FindLast(each => each.Token < run.Token);
        var requested = job.Submissions.FirstOrDefault()?.Call.Start ?? job.Write?.Transaction.Start ?? default;
        yield return previous is not null && job.RecordOf(previous) == AttemptOutcome.Snoozed
                ? (previous.End, previous.End + Script.SnoozeTime)
            : job.Spec.Due is { } due ? (run.Start, due.ToDateTimeOffset())
            : (requested, requested + (job.Spec.Delay?.ToTimeSpan() ?? default));

        // Any other requeue changes only a failed job, which has been due before.
        foreach (var change in job.Changes.Where(change => change.Start < run.Start
            && (change.Kind == ChangeKind.Reschedule || (change.StartsOver && previous is not null))))
        {
            yield return (change.Start, change.Start + change.Delay);
        }
    }
}
