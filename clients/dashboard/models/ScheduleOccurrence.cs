using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>A past occurrence of a schedule, or several in a row that were skipped for the same reason.</summary>
/// <param name="First">When it was scheduled, or triggered.</param>
/// <param name="Status">The outcome.</param>
/// <param name="Reason">Why it did not run at its usual time; empty if it did.</param>
internal sealed record ScheduleOccurrence(DateTimeOffset First, JobStatus Status, string Reason)
{
    /// <summary>As many rows as the cluster keeps. Further back, skipped occurrences would be missing.</summary>
    public const int ListedMax = 20;

    // A calendar moves a run by whole days, and a schedule that it moves has no jitter.
    private static readonly TimeSpan MoveMin = TimeSpan.FromHours(12);

    /// <summary>The time of the last of several occurrences; null for a single one.</summary>
    public DateTimeOffset? Last { get; private init; }

    /// <summary>Empty if no run was started.</summary>
    public string JobId { get; private init; } = "";

    public string Error { get; private init; } = "";

    public TimeSpan? RunTime { get; private init; }

    /// <summary>Whether the run has failed an attempt and is still retained.</summary>
    public bool CanCompare { get; private init; }

    /// <summary>Lists the recorded occurrences, the triggered runs and the skipped days, newest first.</summary>
    /// <param name="schedule">The schedule.</param>
    /// <param name="jobs">Its newest jobs.</param>
    /// <param name="clock">The viewer's clock.</param>
    public static IEnumerable<ScheduleOccurrence> List(ScheduleInfo schedule, IReadOnlyList<JobInfo> jobs, Clock clock)
    {
        var recorded = schedule.RecentRuns.Select(record => record.JobId.Length == 0
            ? OfSkipped(record)
            : OfRun(schedule, record, jobs.FirstOrDefault(job => job.Id == record.JobId), clock));
        var others = jobs.ExceptBy(schedule.RecentRuns.Select(static record => record.JobId), static job => job.Id)
            .Select(job => OfJob(job, clock));
        var days = schedule.Proto.SkippedDays.Select(day => new ScheduleOccurrence(
                day.First.ToDateTimeOffset(), new("gone", "", "Skipped"), Explain(day, schedule.Request.Times)))
            .Where(day => day.First <= clock.Now);
        return others.Concat(recorded).Concat(days).OrderByDescending(static row => row.First).Take(ListedMax);
    }

    /// <summary>How a schedule's run was triggered, such as <c>by hand</c>; null for any other job.</summary>
    public static string? TriggerOf(JobInfo job) =>
        job.Schedule.Length == 0 || !job.Id.StartsWith($"{job.Schedule}/trigger-", StringComparison.Ordinal) ? null
        : Wire.Api.PingQueue.ScheduleOf(job.Queue) is null ? "by hand"
        : "by a ping";

    /// <summary>Why a schedule does not fire on a day.</summary>
    public static string Explain(V1.SkippedDay day, ScheduleTimes times) => day.Reason switch
    {
        V1.SkipReason.Holiday => $"A holiday in calendar {times.Calendar}.",
        V1.SkipReason.Weekend => $"A weekend day in calendar {times.Calendar}.",
        V1.SkipReason.DstGap => "The clocks go forward, and the planned time does not exist that day.",
        _ => "An excluded date.",
    };

    private static ScheduleOccurrence OfJob(JobInfo job, Clock clock) => new(
        job.ScheduledFireTime.GetValueOrDefault(), JobStatus.Of(job, clock),
        TriggerOf(job) is { } how ? $"Triggered {how}." : "")
    {
        JobId = job.Id,
        Error = job.Error,
        RunTime = job is { LeasedAt: { } start, FinishedAt: { } end } ? end - start : null,
        CanCompare = job.FailedAt is not null,
    };

    // The record outlives the job, and includes the run's batch. Only the job knows what an unfinished run is doing.
    private static ScheduleOccurrence OfRun(ScheduleInfo schedule, OccurrenceRecord record, JobInfo? job, Clock clock)
    {
        var status = job is { IsFinished: false } ? JobStatus.Of(job, clock)
            : record.State is { } state ? JobStatus.Of((V1.JobState)state, clock)
            : new JobStatus("run", "run", "Active");
        var reason = schedule.IsBackfill ? ""
            : record.Outcome == OccurrenceOutcome.FiredLate ? "Started late, after an outage."
            : schedule.Request is { Times.Calendar: not null, Policy.Jitter: null or { Ticks: 0 } }
                && job?.FirstDueAt is { } due && (due - record.First).Duration() > MoveMin
                ? $"The calendar moved it to {clock.Format(due)}."
            : "";
        return new ScheduleOccurrence(record.First, status, reason)
        {
            JobId = record.JobId,
            Error = job?.Error ?? record.Error,
            RunTime = record.RunTime,
            CanCompare = job?.FailedAt is not null,
        };
    }

    private static ScheduleOccurrence OfSkipped(OccurrenceRecord record)
    {
        var (word, color, reason) = record.Outcome switch
        {
            OccurrenceOutcome.SkippedMisfire => ("Missed", "late", "Due during an outage, and not run afterwards."),
            OccurrenceOutcome.SkippedQuota => ("Skipped", "late", "The namespace was above twice its quota."),
            OccurrenceOutcome.SkippedPaused => ("Skipped", "", "The schedule was paused."),
            OccurrenceOutcome.DroppedBuffer => ("Skipped", "", "It waited, and a newer run replaced it."),
            OccurrenceOutcome.Merged => ("Merged", "", "The calendar moved it to the time of another run."),
            _ => ("Skipped", "", "An earlier run was still active."),
        };
        var times = record is { Count: 1, IsAtLeast: false }
            ? ""
            : $" {(record.IsAtLeast ? "at least " : "")}{NumberText.Count(record.Count, "time")}";
        return new(record.First, new(color.Length == 0 ? "gone" : "late", color, word + times), reason)
        {
            Last = record.Last == record.First ? null : record.Last,
        };
    }
}
