using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Checks that command values are small enough that no sum overflows and every value fits in its row and record. The
/// API enforces stricter limits; these checks protect the engine from a node that proposes an invalid command.
/// </summary>
internal static class CommandBounds
{
    /// <summary>Maximum bytes in an ID, name or key: four per character.</summary>
    public const int MaxNameBytes = 4 * Limits.MaxJobIdChars;

    // The size limit for a job body, schedule definition or ack detail. A schedule's body and definition must together
    // fit in one 4 MiB record.
    private const int MaxBlobBytes = 1 << 20;

    public static bool IsValid(in NewJob job) =>
        job.Id.Length <= MaxNameBytes
        && job.TriggeredScheduleName.Length <= MaxNameBytes
        && job.BatchName.Length <= MaxNameBytes
        && (job.TriggeredScheduleName.IsEmpty || job is { DueIsDelay: true, DueMs: 0 })
        && job.Spec.Key.Length <= MaxNameBytes
        && (job.Spec.Unique is not { } unique || unique is { Key.Length: <= MaxNameBytes, Version: >= 0 })
        && (long)job.Spec.OnSuccess.Length + job.Spec.OnDead.Length <= Limits.MaxFollowUpBytes
        && job.Spec.Body.Length <= MaxBlobBytes
        && (!job.IsDependentOrChild || HasValidLinks(in job))
        && IsValidDuration(job.Spec.StartDeadlineMs)
        && (job.Spec.Policy is not { } policy || IsValid(policy));

    /// <summary>
    /// Validates a job block. The spec is checked only once, because all jobs in the block share it and differ only in
    /// body size and key.
    /// </summary>
    public static bool IsValid(JobBlock jobs) =>
        jobs.IsWellFormed()
        && jobs.FirstIdSeriesPosition % JobBlock.JobsPerPart == 0
        && jobs.SharedSpec is { Unique: null, Body.Length: <= MaxBlobBytes - ushort.MaxValue }
        && IsValid(new NewJob { Spec = jobs.SharedSpec })
        && (!jobs.HasKeyColumn || Enumerable.Range(0, jobs.Count).All(i => jobs.GetKey(i).Length <= MaxNameBytes));

    public static bool IsValid(CancelByKey cancel) => cancel is { Key.Length: <= MaxNameBytes, Version: >= 0 };

    public static bool IsValid(ChangeSchedules change) =>
        IsValidNote(change.Note)
        && (change.Versions.Length == 0
            || (change.IsDelete && change.Versions.Length == change.Names.Length && change.Versions.Min() >= 0));

    public static bool IsValid(RunPolicy policy)
    {
        foreach (var ms in policy.Delays.DelaysMs)
        {
            if (!IsValidDuration(ms))
            {
                return false;
            }
        }

        return policy.MaxAttempts is >= 0 and <= Limits.MaxAllowedAttempts
            && policy.Delays.DelaysMs.Length <= Limits.MaxRetryDelayCount
            && IsValidDuration(policy.BackoffMs)
            && IsValidDuration(policy.BackoffMaxMs)
            && IsValidDuration(policy.MaxAgeMs)
            && IsValidDuration(policy.RunTimeoutMs);
    }

    public static bool IsValid(in QueueLimits limits) => IsValid(limits.WholeQueue) && IsValid(limits.PerKey);

    public static bool IsValid(in NamespaceLimits limits) =>
        limits is
        {
            Queues: >= 0 and <= Limits.MaxQueues,
            Schedules: >= 0 and <= Limits.MaxSchedules,
            Jobs: >= 0 and <= Limits.MaxLiveJobs,
            PayloadBytes: >= 0 and <= Limits.MaxPayloadBytesPerNamespace,
            SubmitsPerSecond: >= 0 and <= Limits.MaxJobsPerRatePeriod,
            KeyOverrides: >= 0 and <= Limits.MaxKeySettings,
        };

    public static bool IsValid(SetKeyOverride set) =>
        set is { Key.Length: > 0 and <= Limits.MaxNameChars, Version: >= 0 }
        && set.Override.Weight is >= 0 and <= Limits.MaxKeyWeight
        && IsValid(set.Override.Limit);

    public static bool IsValid(SetPause set) =>
        set is { Key.Length: <= Limits.MaxNameChars, Version: >= 0 }
        && Enum.IsDefined(set.Source)
        && IsValidNote(set.Note);

    public static bool IsValidMaxHandlerPause(long ms) =>
        ms is 0 or (>= Limits.MinHandlerPauseMs and <= Limits.MaxHandlerPauseMs);

    public static bool IsValid(in RetentionPolicy retention) =>
        retention is
        {
            SucceededHours: >= 0 and <= Limits.MaxRetentionHours,
            FailedHours: >= 0 and <= Limits.MaxRetentionHours
        };

    public static bool IsValid(in ScheduleSpec schedule) =>
        schedule.Name.Length <= MaxNameBytes
        && schedule.Version >= 0
        && schedule.Definition.Length <= MaxBlobBytes
        && schedule.BackfillAfterMs is null or <= Limits.MaxDueMs
        && IsValid(schedule.Job)
        && !schedule.Job.IsDependentOrChild
        && IsValid(schedule.Rules);

    public static bool IsValid(in ScheduleStep step)
    {
        if ((step.Skipped is { } skipped && (skipped.Count < 1 || skipped.FirstMs < OccurrenceRow.MinFireTimeMs))
            || step.SkippedDays is { Length: > Limits.MaxSkippedDaysPerPlanStep }
            || Array.Exists(step.SkippedDays ?? [], static day => !IsValidDay(day)))
        {
            return false;
        }

        foreach (ref readonly var occurrence in step.Occurrences.AsSpan())
        {
            if (occurrence.FireTimeMs is < OccurrenceRow.MinFireTimeMs or > Limits.MaxDueMs
                || occurrence.DueMs > Limits.MaxDueMs
                || !IsValidDay(occurrence.LocalEpochDay))
            {
                return false;
            }
        }

        return IsValid(step.Job) && !step.Job.IsDependentOrChild
            && (step.Calendar is not { } calendar || IsValid(calendar, step.Skipped));
    }

    public static bool IsValid(PutCalendar put) =>
        put.Name.Length is > 0 and <= MaxNameBytes && put.Data.Length <= Limits.MaxCalendarBytes
        && IsValidDay(put.LastDay);

    public static bool IsValid(StartBulkOperation start) =>
        start.Id.Length is > 0 and <= Limits.MaxJobIdChars
        && start.Filter.Length <= Limits.MaxJobFilterBytes
        && start.Scope.QueueName.Length <= Limits.MaxNameChars
        && start.Change.Queue.Length <= Limits.MaxNameChars
        && IsValidDuration(start.Change.SpreadMs)
        && Enum.IsDefined(start.Change.Kind)
        && start.Change.CancellationId.Length <= Limits.MaxJobIdChars
        && start.Change.Key.Length <= Limits.MaxJobFilterBytes
        && (start.Scope.BatchNumber == 0
            || start.Change.Kind
                is not (BulkKind.UndoableCancel or BulkKind.Undo or BulkKind.Discard or BulkKind.Erase));

    public static bool IsValid(SaveCommand save) =>
        save is { Number: >= 1, Step.Length: <= Limits.MaxNameChars, ResumeLimits.IsValid: true }
        && (save.Suspension is not { } suspension
            || (suspension is { Targets.Length: <= Limits.MaxWaitTargets, MinMs: >= Limits.MinSuspensionMs }
                && suspension.MinMs <= suspension.TimeoutMs && suspension.TimeoutMs <= suspension.MaxTimeoutMs))
        && save switch
        {
            SaveState raw => raw is { State.Length: <= Limits.MaxSavedStateBytes, Suspension: not { Targets: [] } },
            SaveStep { Step: "" } begin => begin is { Status: StepStatus.None, Value.IsEmpty: true, Suspension: null },
            SaveStep { Value.Length: <= Limits.MaxValueBytes } step => step
                is { Status: StepStatus.Started, Suspension: null }
                or { Status: StepStatus.Waiting, Suspension: null or { Targets.Length: > 0 } }
                or { Status: StepStatus.Finished, Suspension: null or { Targets: [] } }
                or { Status: StepStatus.AwaitsSignal, Value.IsEmpty: true, Suspension.Targets: [] },
            _ => false,
        };

    public static bool IsValid(RunChildren request) =>
        request.Name.Length is > 0 and <= Limits.MaxNameChars
        && request.Count is >= 0 and <= Limits.MaxChildrenPerGroup
        && request.Hash.Length <= RunChildren.MaxHashBytes + RunChildren.MaxFingerprintBytes
        && request.QuotaBytes is >= 0 and <= Limits.MaxPayloadBytesPerNamespace
        && request.ResumeLimits.IsValid
        && Enum.IsDefined(request.Action);

    public static bool IsValid(ClaimScheduleSet claim) =>
        claim.Set.Length is > 0 and <= Limits.MaxNameChars
        && claim.Build.Length is > 0 and <= Limits.MaxNameChars
        && claim.State.Length <= Limits.MaxStateValuesPerScheduleSet;

    public static bool IsValid(CreateToken create) =>
        create.Name.Length is > 0 and <= Limits.MaxNameChars
        && create.Hash.Length == Token.HashBytes
        && create.Grants.Length <= Limits.MaxRoleBindingBytes
        && create.OpenedBy is null or >= 0;

    public static bool IsValid(PutSetting put) =>
        put.Name.Length is > 0 and <= Limits.MaxNameChars && put.Value.Length <= Limits.MaxSettingBytes;

    public static bool IsValid(Alert alert) =>
        alert.Key.Namespace.Length <= Limits.MaxNameChars
        && alert.Key.Kind.Length is > 0 and <= Limits.MaxNameChars
        && alert.Key.SubjectName.Length <= Limits.MaxJobIdChars
        && alert.Cause.Length <= Limits.MaxAlertCauseChars;

    public static bool IsValid(NewNotification notification) =>
        notification.ChannelName.Length is > 0 and <= Limits.MaxNameChars
        && notification.Body.Length <= Limits.MaxNotificationBytes;

    public static bool IsValid(RecordAuditEvent note) =>
        note.Name.Length <= Limits.MaxNameChars && Enum.IsDefined(note.Action);

    public static bool IsValid(in AckItem item) =>
        IsValidDuration(item.DelayMs) && item.RunMs >= 0 && item.Detail.Length <= MaxBlobBytes
        && item.Key.Length <= MaxNameBytes;

    private static bool HasValidLinks(in NewJob job) =>
        job is { SourceFollowUp: null, TriggeredScheduleName.IsEmpty: true, Spec.After.Length: <= MaxBlobBytes }
        && (job.Child is null
            || (job is { Child.Index: >= 0, Id.IsEmpty: false, BatchName.IsEmpty: true }
                && job.Spec.Unique is null or { Version: 0, OnConflict: not UniqueConflict.ReturnExisting }))
        && (job.Spec.After.IsEmpty
            ? job.Dependencies is null
            : job.Dependencies is
            {
                Targets.Length: > 0 and <= Limits.MaxWaitTargets,
                Kind: WaitKind.WaitOnFailure or WaitKind.CancelOnFailure or WaitKind.RunOnFailure,
            });

    private static bool IsValid(in SchedulePolicy schedulePolicy) =>
        schedulePolicy.MaxConcurrent is >= 0 and <= Limits.MaxLiveRunsPerSchedule
        && schedulePolicy.PauseAfterFailures is >= 0 and <= Limits.MaxLiveRunsPerSchedule
        && schedulePolicy.MaxMissed is >= 0 and <= Limits.MaxCatchUpOccurrences
        && schedulePolicy.MaxRuns >= 0
        && schedulePolicy is { FixedDelayMs: >= 0, FireTimesHash: >= 0 }
        && (!schedulePolicy.HasFixedDelay
            || schedulePolicy is { Overlap: ScheduleOverlap.Skip, MaxConcurrent: <= 1, CalendarName: null })
        && (!schedulePolicy.MovesOccurrences || schedulePolicy.CalendarName is not null)
        && schedulePolicy.MisfireThresholdMs is >= 0 and <= Limits.MaxMisfireThresholdMs
        && IsValidDuration(schedulePolicy.CatchUpWindowMs)
        && IsValidDuration(schedulePolicy.CatchUpIntervalMs)
        && IsValidDuration(schedulePolicy.LateAfterMs)
        && IsValidDuration(schedulePolicy.JitterMs);

    private static bool IsValid(CalendarPlan plan, SkippedOccurrences? skipped) =>
        plan.SkippedOutcome is ScheduleOutcome.None or ScheduleOutcome.SkippedMisfire or ScheduleOutcome.SkippedPaused
        && skipped is null or { LastMs: <= Limits.MaxDueMs }
        && Array.TrueForAll(plan.MergedOccurrences, static merged => merged.FirstMs <= merged.LastMs
            && merged is { Count: >= 0, FirstMs: >= OccurrenceRow.MinFireTimeMs, LastMs: <= Limits.MaxDueMs });

    private static bool IsValid(in RunLimit limit)
    {
        var rate = limit.Rate;
        return limit.MaxConcurrency >= 0
            && (rate.Count == 0
                || (rate.Count is > 0 and <= Limits.MaxJobsPerRatePeriod
                    && rate.Burst is > 0 and <= Limits.MaxJobsPerRatePeriod
                    && rate.PeriodMs is > 0 and <= Limits.MaxRatePeriodMs
                    && IsValidDuration(rate.Burst * rate.PeriodMs / rate.Count)));
    }

    public static bool IsValidNote(string note) => note.Length <= Limits.MaxPauseNoteChars;

    private static bool IsValidDay(int day) => day is >= 0 and < ScheduleDay.MaxEpochDay;

    private static bool IsValidDuration(long ms) => ms is >= 0 and <= Ticket.MaxDue;
}
