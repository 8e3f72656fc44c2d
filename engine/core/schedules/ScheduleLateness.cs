namespace Sched.Engine;

/// <summary>
/// Decides whether a schedule is late, or is blocked by a run that waits. It only reads the state, so its rules are the
/// same at every feature level.
/// </summary>
internal sealed class ScheduleLateness(EngineState state)
{
    private const long GraceRunTimeFactor = 3;

    private long NowMs => state.Context.ClockMs;

    /// <summary>Since when a schedule has gone too long without a successful run; null if it has not.</summary>
    public long? GetLateSinceMs(in ScheduleRow row)
    {
        ref readonly var history = ref state.Schedules.History.GetHistory(in row);
        if (history.AwaitingSuccessSinceMs == 0)
        {
            return null;
        }

        // Neither another run's wait nor a long late_after may hide a dead run.
        var hasDeadRun = history.LastFailedMs > history.LastSucceededMs
            && history.LastFailedMs >= history.AwaitingSuccessSinceMs;
        var fromMs = Math.Max(history.AwaitingSuccessSinceMs, hasDeadRun ? 0 : GetWaitEndMs(row.OldestLiveRunSeq));
        var sinceMs = row.LateAfterSeconds > 0 ? fromMs + (row.LateAfterSeconds * 1_000L) : long.MaxValue;
        if (row.LateAfterSeconds == 0 || hasDeadRun)
        {
            sinceMs = Math.Min(sinceMs, GetDefaultDeadlineMs(in row, in history, fromMs));
        }

        return sinceMs <= NowMs ? sinceMs : null;
    }

    /// <summary>Whether a waiting run has made a schedule skip its last occurrence, and is still in the way.</summary>
    public bool IsBlocked(in ScheduleRow row) =>
        row is { CanStartRun: false, IsPaused: false }
        && state.Schedules.History.GetLastOutcome(in row)
            is ScheduleOutcome.SkippedOverlap or ScheduleOutcome.DroppedBuffer
        && IsWaitingWithDeadline(row.OldestLiveRunSeq);

    // When a run's last wait ended: now if it is waiting with a deadline, and 0 if it has saved nothing or waits for a
    // signal without a timeout.
    private long GetWaitEndMs(long run) =>
        !state.SavedStates.HasStateOrGroups(run) || !state.Runs.TryGetSlot(run, out var slot) ? 0
        : state.Waits.FindSuspension(run) is { HasEnded: false } && state.Runs.PeekRow(slot).DueMs > Limits.MaxDueMs ? 0
        : IsWaitingWithDeadline(run) ? NowMs
        : state.Waits.GetAgeStartMs(run, state.Runs.PeekRow(slot).FirstDueMs);

    // A wait for jobs has a timeout. A wait for children has none, so it counts only while they are not due.
    private bool IsWaitingWithDeadline(long run) =>
        state.Waits.FindSuspension(run) is { HasEnded: false }
        || (state.SavedStates.Find(run) is { AwaitedGroup: > 0 and var number }
            && state.Families.Find(number) is { Current.Live: > 0 } group
            && state.Families.ListLiveChildren(group).All(child => child.DueMs > NowMs));

    // A running job postpones the default deadline until it has taken three times its usual duration.
    private long GetDefaultDeadlineMs(in ScheduleRow row, in OccurrenceHistory history, long fromMs)
    {
        var deadlineMs = fromMs + GetDefaultLateAfterMs(in row, in history);
        return deadlineMs <= NowMs && state.ScheduleRuns.GetOldestRunStartMs(in row) is > 0 and var startMs
            ? Math.Max(deadlineMs, startMs + (GraceRunTimeFactor * history.MedianRunMs))
            : deadlineMs;
    }

    /// <summary>
    /// The default time after an occurrence at which a schedule without a successful run counts as late. It is the
    /// interval to the next occurrence, or five minutes if the schedule has no live or waiting run that could still
    /// succeed.
    /// </summary>
    private static long GetDefaultLateAfterMs(in ScheduleRow row, in OccurrenceHistory history)
    {
        if (row.IsBackfill)
        {
            return Limits.MaxDueMs;
        }

        var nextMs = history.NextAwaitedFireTimeMs == 0
            ? Limits.MaxLateScheduleGraceMs
            : history.NextAwaitedFireTimeMs - history.AwaitingSuccessSinceMs;
        return Math.Clamp(
            row.LiveRunCount + row.WaitingOccurrenceCount == 0 ? 0 : nextMs, Limits.MinLateScheduleGraceMs,
            Limits.MaxLateScheduleGraceMs);
    }
}
