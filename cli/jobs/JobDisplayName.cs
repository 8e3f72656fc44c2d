using Sched.Sdk;

namespace Sched.Cli.Jobs;

/// <summary>
/// Builds a job's display name. A schedule's run is named after the schedule and fire time, because its generated ID
/// and its job type (the same for all crontab schedules) tell the user nothing. A child is named after its group,
/// its index and its parent.
/// </summary>
internal static class JobDisplayName
{
    public static string Of(JobInfo job, DateTimeOffset now) =>
        job.Proto.ChildOf is { } child ? $"{V1.FamilyDescriber.NameOf(child)} of {child.Parent}"
        : job.Schedule.Length == 0 && job.Headers.TryGetValue("sched-parent-schedule", out var schedule)
            ? $"{job.Type} after {OfRun(schedule, FireTimeOf(job.Headers), now)}"
        : Of(job.Type, job.Schedule, job.ScheduledFireTime, now);

    public static string Of(V1.WorkerJob job, DateTimeOffset now) =>
        Of(job.Type, job.Schedule, job.ScheduledFireTime?.ToDateTimeOffset(), now);

    /// <summary>
    /// Returns the label for a group of jobs with the same error: the job that failed most recently, followed by any
    /// other schedules in the group, and its fairness keys.
    /// </summary>
    public static string Of(JobErrors errors, DateTimeOffset now) => KeyText.AppendTo(
        string.Join(
            ", ",
            errors.OtherSchedules.Prepend(Of(errors.Type, errors.Schedule, errors.ScheduledFireTime, now))),
        errors.Keys);

    private static string Of(string type, string schedule, DateTimeOffset? fireTime, DateTimeOffset now) =>
        schedule.Length > 0 ? OfRun(schedule, fireTime, now) : type;

    private static string OfRun(string schedule, DateTimeOffset? fireTime, DateTimeOffset now) =>
        $"{schedule} {TimeText.FireTime(fireTime, now)}".TrimEnd();

    private static DateTimeOffset? FireTimeOf(IReadOnlyDictionary<string, string> headers) =>
        headers.TryGetValue("sched-parent-fire-time", out var text)
            && TimeText.TryParseDue(text, out var fireTime, out _)
            ? fireTime
            : null;
}
