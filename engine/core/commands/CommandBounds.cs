using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Checks that command values are small enough that no sum overflows and every value fits in its row and record. The
/// API enforces stricter limits; these checks protect the engine from a node that proposes an invalid command.
/// </summary>
internal static class CommandBounds
{
    /// <summary>Maximum bytes in an ID, name or key: four per character.</summary>
    public const int NameBytesMax = 4 * Limits.IdCharsMax;

    // The size limit for a job body, schedule definition or ack detail. A schedule's body and definition must together
    // fit in one 4 MiB record.
    private const int BlobBytesMax = 1 << 20;

    public static bool Hold(in NewJob job) =>
        job.Id.Length <= NameBytesMax
        && job.Schedule.Length <= NameBytesMax
        && job.Batch.Length <= NameBytesMax
        && (job.Schedule.IsEmpty || job is { DueIsDelay: true, DueMs: 0 })
        && job.Spec.Key.Length <= NameBytesMax
        && (job.Spec.Unique is not { } unique || unique is { Key.Length: <= NameBytesMax, Version: >= 0 })
        && (long)job.Spec.OnSuccess.Length + job.Spec.OnDead.Length <= Limits.FollowUpBytesMax
        && job.Spec.Body.Length <= BlobBytesMax
        && IsSpan(job.Spec.StartDeadlineMs)
        && (job.Spec.Policy is not { } policy || Hold(policy));

    /// <summary>
    /// Validates a job block. The spec is checked only once, because all jobs in the block share it and differ only in
    /// body size.
    /// </summary>
    public static bool Hold(JobBlock jobs) =>
        jobs.Holds()
        && jobs.Position % JobBlock.PartJobs == 0
        && jobs.Spec is { Unique: null, Body.Length: <= BlobBytesMax - ushort.MaxValue }
        && Hold(new NewJob { Spec = jobs.Spec });

    public static bool Hold(CancelByKey cancel) => cancel is { Key.Length: <= NameBytesMax, Version: >= 0 };

    public static bool Hold(ChangeSchedules change) =>
        IsNote(change.Note)
        && (change.Versions.Length == 0
            || (change.IsDelete && change.Versions.Length == change.Names.Length && change.Versions.Min() >= 0));

    public static bool Hold(RunPolicy policy)
    {
        foreach (var ms in policy.Delays.Ms)
        {
            if (!IsSpan(ms))
            {
                return false;
            }
        }

        return policy.MaxAttempts is >= 0 and <= Limits.MaxAttemptsMax
            && policy.Delays.Ms.Length <= Limits.DelaysMax
            && IsSpan(policy.BackoffMs)
            && IsSpan(policy.BackoffMaxMs)
            && IsSpan(policy.MaxAgeMs)
            && IsSpan(policy.RunTimeoutMs);
    }

    public static bool Hold(in QueueLimits limits) => Hold(limits.All) && Hold(limits.PerKey);

    public static bool Hold(in NamespaceLimits limits) =>
        limits is
        {
            Queues: >= 0 and <= Limits.QueuesMax,
            Schedules: >= 0 and <= Limits.SchedulesMax,
            Jobs: >= 0 and <= Limits.JobsMax,
            PayloadBytes: >= 0 and <= Limits.PayloadBytesPerNamespaceMax,
            SubmitsPerSecond: >= 0 and <= Limits.RateMax,
        };

    public static bool Hold(in RetentionPolicy history) =>
        history is { SucceededHours: >= 0 and <= Limits.KeptHoursMax, FailedHours: >= 0 and <= Limits.KeptHoursMax };

    public static bool Hold(in ScheduleSpec schedule) =>
        schedule.Name.Length <= NameBytesMax
        && schedule.Version >= 0
        && schedule.Definition.Length <= BlobBytesMax
        && schedule.BackfillAfterMs is null or <= Limits.DueMsMax
        && Hold(schedule.Job)
        && Hold(schedule.Rules);

    public static bool Hold(in ScheduleStep step)
    {
        if ((step.Skipped is { } skipped && (skipped.Count < 1 || skipped.FirstMs < OccurrenceRow.FirstMsMin))
            || step.SkippedDays is { Length: > Limits.DaysPerSkip }
            || Array.Exists(step.SkippedDays ?? [], static day => !IsDay(day)))
        {
            return false;
        }

        foreach (ref readonly var occurrence in step.Occurrences.AsSpan())
        {
            if (occurrence.FireTimeMs is < OccurrenceRow.FirstMsMin or > Limits.DueMsMax
                || occurrence.DueMs > Limits.DueMsMax
                || !IsDay(occurrence.Day))
            {
                return false;
            }
        }

        return Hold(step.Job) && (step.Calendar is not { } calendar || Hold(calendar, step.Skipped));
    }

    public static bool Hold(PutCalendar put) =>
        put.Name.Length is > 0 and <= NameBytesMax && put.Data.Length <= Limits.CalendarBytesMax && IsDay(put.LastDay);

    public static bool Hold(StartBulkOperation start) =>
        start.Id.Length is > 0 and <= Limits.IdCharsMax
        && start.Filter.Length <= Limits.FilterBytesMax
        && start.Scope.Queue.Length <= Limits.NameCharsMax
        && start.Change.Queue.Length <= Limits.NameCharsMax
        && IsSpan(start.Change.OverMs)
        && Enum.IsDefined(start.Change.Kind);

    public static bool Hold(ClaimScheduleSet claim) =>
        claim.Set.Length is > 0 and <= Limits.NameCharsMax
        && claim.Build.Length is > 0 and <= Limits.NameCharsMax
        && claim.Remember.Length <= Limits.RememberedPerSet;

    public static bool Hold(CreateToken create) =>
        create.Name.Length is > 0 and <= Limits.NameCharsMax
        && create.Hash.Length == Token.HashBytes
        && create.Grants.Length <= Limits.GrantBytesMax
        && create.OpenedBy is null or >= 0;

    public static bool Hold(PutSetting put) =>
        put.Name.Length is > 0 and <= Limits.NameCharsMax && put.Value.Length <= Limits.SettingBytesMax;

    public static bool Hold(Alert alert) =>
        alert.Key.Namespace.Length <= Limits.NameCharsMax
        && alert.Key.Name.Length is > 0 and <= Limits.NameCharsMax
        && alert.Key.Object.Length <= Limits.IdCharsMax
        && alert.Cause.Length <= Limits.CauseCharsMax;

    public static bool Hold(NewNotification notice) =>
        notice.Target.Length is > 0 and <= Limits.NameCharsMax && notice.Body.Length <= Limits.NotificationBytesMax;

    public static bool Hold(RecordAuditEvent note) =>
        note.Name.Length <= Limits.NameCharsMax && Enum.IsDefined(note.Action);

    public static bool Hold(in AckItem item) =>
        IsSpan(item.DelayMs) && item.RunMs >= 0 && item.Detail.Length <= BlobBytesMax;

    private static bool Hold(in SchedulePolicy rules) =>
        rules.ConcurrentMax is >= 0 and <= Limits.RunsPerSchedule
        && rules.PauseAfterFailures is >= 0 and <= Limits.RunsPerSchedule
        && rules.MissedMax is >= 0 and <= Limits.MissedMax
        && rules.RunsMax >= 0
        && rules is { FixedDelayMs: >= 0, TimesHash: >= 0 }
        && (!rules.HasFixedDelay || rules is { Overlap: ScheduleOverlap.Skip, ConcurrentMax: <= 1, Calendar: null })
        && (!rules.MovesOccurrences || rules.Calendar is not null)
        && rules.MisfireThresholdMs is >= 0 and <= Limits.MisfireThresholdMsMax
        && IsSpan(rules.WindowMs)
        && IsSpan(rules.MissedIntervalMs)
        && IsSpan(rules.LateAfterMs)
        && IsSpan(rules.JitterMs);

    private static bool Hold(CalendarPlan plan, SkippedOccurrences? skipped) =>
        plan.SkippedAs is ScheduleOutcome.None or ScheduleOutcome.SkippedMisfire or ScheduleOutcome.SkippedPaused
        && skipped is null or { LastMs: <= Limits.DueMsMax }
        && Array.TrueForAll(plan.Merged, static merged => merged.FirstMs <= merged.LastMs
            && merged is { Count: >= 0, FirstMs: >= OccurrenceRow.FirstMsMin, LastMs: <= Limits.DueMsMax });

    private static bool Hold(in RunLimit limit)
    {
        var rate = limit.Rate;
        return limit.MaxConcurrency >= 0
            && (rate.Count == 0
                || (rate.Count is > 0 and <= Limits.RateMax
                    && rate.Burst is > 0 and <= Limits.RateMax
                    && rate.PeriodMs is > 0 and <= Limits.RatePeriodMsMax
                    && IsSpan(rate.Burst * rate.PeriodMs / rate.Count)));
    }

    public static bool IsNote(string note) => note.Length <= Limits.NoteCharsMax;

    private static bool IsDay(int day) => day is >= 0 and < ScheduleDay.DayMax;

    private static bool IsSpan(long ms) => ms is >= 0 and <= Ticket.DueMax;
}
