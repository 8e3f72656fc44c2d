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

    public static bool IsValid(in NewJob job) =>
        job.Id.Length <= NameBytesMax
        && job.Schedule.Length <= NameBytesMax
        && job.Batch.Length <= NameBytesMax
        && (job.Schedule.IsEmpty || job is { DueIsDelay: true, DueMs: 0 })
        && job.Spec.Key.Length <= NameBytesMax
        && (job.Spec.Unique is not { } unique || unique is { Key.Length: <= NameBytesMax, Version: >= 0 })
        && (long)job.Spec.OnSuccess.Length + job.Spec.OnDead.Length <= Limits.FollowUpBytesMax
        && job.Spec.Body.Length <= BlobBytesMax
        && IsDuration(job.Spec.StartDeadlineMs)
        && (job.Spec.Policy is not { } policy || IsValid(policy));

    /// <summary>
    /// Validates a job block. The spec is checked only once, because all jobs in the block share it and differ only in
    /// body size.
    /// </summary>
    public static bool IsValid(JobBlock jobs) =>
        jobs.Holds()
        && jobs.Position % JobBlock.PartJobs == 0
        && jobs.Spec is { Unique: null, Body.Length: <= BlobBytesMax - ushort.MaxValue }
        && IsValid(new NewJob { Spec = jobs.Spec });

    public static bool IsValid(CancelByKey cancel) => cancel is { Key.Length: <= NameBytesMax, Version: >= 0 };

    public static bool IsValid(ChangeSchedules change) =>
        IsValidNote(change.Note)
        && (change.Versions.Length == 0
            || (change.IsDelete && change.Versions.Length == change.Names.Length && change.Versions.Min() >= 0));

    public static bool IsValid(RunPolicy policy)
    {
        foreach (var ms in policy.Delays.Ms)
        {
            if (!IsDuration(ms))
            {
                return false;
            }
        }

        return policy.MaxAttempts is >= 0 and <= Limits.MaxAttemptsMax
            && policy.Delays.Ms.Length <= Limits.DelaysMax
            && IsDuration(policy.BackoffMs)
            && IsDuration(policy.BackoffMaxMs)
            && IsDuration(policy.MaxAgeMs)
            && IsDuration(policy.RunTimeoutMs);
    }

    public static bool IsValid(in QueueLimits limits) => IsValid(limits.All) && IsValid(limits.PerKey);

    public static bool IsValid(in NamespaceLimits limits) =>
        limits is
        {
            Queues: >= 0 and <= Limits.QueuesMax,
            Schedules: >= 0 and <= Limits.SchedulesMax,
            Jobs: >= 0 and <= Limits.JobsMax,
            PayloadBytes: >= 0 and <= Limits.PayloadBytesPerNamespaceMax,
            SubmitsPerSecond: >= 0 and <= Limits.RateMax,
        };

    public static bool IsValid(in RetentionPolicy history) =>
        history is { SucceededHours: >= 0 and <= Limits.KeptHoursMax, FailedHours: >= 0 and <= Limits.KeptHoursMax };

    public static bool IsValid(in ScheduleSpec schedule) =>
        schedule.Name.Length <= NameBytesMax
        && schedule.Version >= 0
        && schedule.Definition.Length <= BlobBytesMax
        && schedule.BackfillAfterMs is null or <= Limits.DueMsMax
        && IsValid(schedule.Job)
        && IsValid(schedule.Rules);

    public static bool IsValid(in ScheduleStep step)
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

        return IsValid(step.Job) && (step.Calendar is not { } calendar || IsValid(calendar, step.Skipped));
    }

    public static bool IsValid(PutCalendar put) =>
        put.Name.Length is > 0 and <= NameBytesMax && put.Data.Length <= Limits.CalendarBytesMax && IsDay(put.LastDay);

    public static bool IsValid(StartBulkOperation start) =>
        start.Id.Length is > 0 and <= Limits.IdCharsMax
        && start.Filter.Length <= Limits.FilterBytesMax
        && start.Scope.Queue.Length <= Limits.NameCharsMax
        && start.Change.Queue.Length <= Limits.NameCharsMax
        && IsDuration(start.Change.SpreadMs)
        && Enum.IsDefined(start.Change.Kind);

    public static bool IsValid(ClaimScheduleSet claim) =>
        claim.Set.Length is > 0 and <= Limits.NameCharsMax
        && claim.Build.Length is > 0 and <= Limits.NameCharsMax
        && claim.State.Length <= Limits.StateValuesPerSet;

    public static bool IsValid(CreateToken create) =>
        create.Name.Length is > 0 and <= Limits.NameCharsMax
        && create.Hash.Length == Token.HashBytes
        && create.Grants.Length <= Limits.GrantBytesMax
        && create.OpenedBy is null or >= 0;

    public static bool IsValid(PutSetting put) =>
        put.Name.Length is > 0 and <= Limits.NameCharsMax && put.Value.Length <= Limits.SettingBytesMax;

    public static bool IsValid(Alert alert) =>
        alert.Key.Namespace.Length <= Limits.NameCharsMax
        && alert.Key.Name.Length is > 0 and <= Limits.NameCharsMax
        && alert.Key.Object.Length <= Limits.IdCharsMax
        && alert.Cause.Length <= Limits.CauseCharsMax;

    public static bool IsValid(NewNotification notification) =>
        notification.Target.Length is > 0 and <= Limits.NameCharsMax
        && notification.Body.Length <= Limits.NotificationBytesMax;

    public static bool IsValid(RecordAuditEvent note) =>
        note.Name.Length <= Limits.NameCharsMax && Enum.IsDefined(note.Action);

    public static bool IsValid(in AckItem item) =>
        IsDuration(item.DelayMs) && item.RunMs >= 0 && item.Detail.Length <= BlobBytesMax;

    private static bool IsValid(in SchedulePolicy rules) =>
        rules.ConcurrentMax is >= 0 and <= Limits.RunsPerSchedule
        && rules.PauseAfterFailures is >= 0 and <= Limits.RunsPerSchedule
        && rules.MissedMax is >= 0 and <= Limits.MissedMax
        && rules.RunsMax >= 0
        && rules is { FixedDelayMs: >= 0, TimesHash: >= 0 }
        && (!rules.HasFixedDelay || rules is { Overlap: ScheduleOverlap.Skip, ConcurrentMax: <= 1, Calendar: null })
        && (!rules.MovesOccurrences || rules.Calendar is not null)
        && rules.MisfireThresholdMs is >= 0 and <= Limits.MisfireThresholdMsMax
        && IsDuration(rules.WindowMs)
        && IsDuration(rules.MissedIntervalMs)
        && IsDuration(rules.LateAfterMs)
        && IsDuration(rules.JitterMs);

    private static bool IsValid(CalendarPlan plan, SkippedOccurrences? skipped) =>
        plan.SkippedAs is ScheduleOutcome.None or ScheduleOutcome.SkippedMisfire or ScheduleOutcome.SkippedPaused
        && skipped is null or { LastMs: <= Limits.DueMsMax }
        && Array.TrueForAll(plan.Merged, static merged => merged.FirstMs <= merged.LastMs
            && merged is { Count: >= 0, FirstMs: >= OccurrenceRow.FirstMsMin, LastMs: <= Limits.DueMsMax });

    private static bool IsValid(in RunLimit limit)
    {
        var rate = limit.Rate;
        return limit.MaxConcurrency >= 0
            && (rate.Count == 0
                || (rate.Count is > 0 and <= Limits.RateMax
                    && rate.Burst is > 0 and <= Limits.RateMax
                    && rate.PeriodMs is > 0 and <= Limits.RatePeriodMsMax
                    && IsDuration(rate.Burst * rate.PeriodMs / rate.Count)));
    }

    public static bool IsValidNote(string note) => note.Length <= Limits.NoteCharsMax;

    private static bool IsDay(int day) => day is >= 0 and < ScheduleDay.DayMax;

    private static bool IsDuration(long ms) => ms is >= 0 and <= Ticket.DueMax;
}
