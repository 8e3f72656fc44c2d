using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>No handler starts before the time that the application asked for.</summary>
internal static class DueTimeRule
{
    public static IEnumerable<Finding> NotEarly(Observations seen) =>
        from job in seen.Jobs
        from run in job.Runs
        let due = DueOf(job, run)
        where run.Start + seen.History.ClockTolerance < due && !WasClockWrong(seen.History, job, run)
        select new Finding($"The job {job.Id} started before {due:MM-dd HH:mm:ss.fff}.", job);

    // The earliest time at which this run can have been due.
    private static DateTimeOffset DueOf(JobHistory job, HandlerRun run)
    {
        var previous = job.Runs.FindLast(each => each.Token < run.Token);
        var due = previous is { Outcome: HandlerOutcome.Snooze } && job.RecordOf(previous) == AttemptOutcome.Snoozed
            ? previous.End + Script.SnoozeTime
            : FirstDueOf(job);
        return job.Requeues.Where(call => call.Start < run.Start)
            .Select(static call =>
                call.Start + ((call.Request as RescheduleJobsRequest)?.Delay.ToTimeSpan() ?? default))
            .Append(due).Min();
    }

    private static DateTimeOffset FirstDueOf(JobHistory job) =>
        job.Spec.Due?.ToDateTimeOffset() ?? RequestedAt(job) + (job.Spec.Delay?.ToTimeSpan() ?? default);

    private static DateTimeOffset RequestedAt(JobHistory job) =>
        job.Submissions.FirstOrDefault()?.Call.Start ?? job.Write?.Transaction.Start ?? DateTimeOffset.UnixEpoch;

    // The condition of the guarantee: it holds again after twice the error.
    private static bool WasClockWrong(History history, JobHistory job, HandlerRun run) =>
        history.Faults.Exists(fault => fault.ClockError != TimeSpan.Zero && fault.From < run.Start
            && RequestedAt(job) < fault.To + (2 * fault.ClockError.Duration()));
}
