namespace Sched.Engine;

/// <summary>
/// What happened to each schedule's occurrences: the recent outcomes, their totals, and a year of daily stats.
/// </summary>
internal sealed class ScheduleHistory(ApplyContext entry, EntryRecordCache reads) : IDisposable
{
    // How long a record of daily stats is retained after it is written. A record is written at least ten days after the
    // last day that it covers.
    private const long DailyStatsRetentionMs = 366 * 24 * 3_600_000L;

    private static readonly OccurrenceHistory[] EmptyHistory = [default];

    private readonly PagedTable<OccurrenceHistory> _histories = new();

    public long MemoryBytes => _histories.AllocatedBytes;

    /// <summary>A schedule's history. It is all zeros before the first occurrence.</summary>
    public ref readonly OccurrenceHistory GetHistory(in ScheduleRow row) =>
        ref row.HistorySlot < 0 ? ref EmptyHistory[0] : ref _histories.GetReadOnly(row.HistorySlot);

    /// <summary>The outcome of the newest occurrence that has one.</summary>
    public ScheduleOutcome GetLastOutcome(in ScheduleRow row) => GetHistory(in row).WrittenRowCount is > 0 and var count
        ? GetHistory(in row).RecentOccurrences[GetRingIndex(count - 1)].Outcome
        : ScheduleOutcome.None;

    /// <summary>Lists the recent occurrences, newest first.</summary>
    public List<OccurrenceEntry> ListRecentOccurrences(in ScheduleRow row)
    {
        ref readonly var history = ref GetHistory(in row);
        var entries = new List<OccurrenceEntry>();
        for (var i = history.WrittenRowCount - 1;
            i >= 0 && i >= history.WrittenRowCount - OccurrenceHistory.MaxRecentOccurrences; i--)
        {
            var occurrence = history.RecentOccurrences[GetRingIndex(i)];
            entries.Add(new OccurrenceEntry(
                occurrence.Outcome, occurrence.FirstFireTimeMs, occurrence.LastFireTimeMs, occurrence.OccurrenceCount,
                occurrence.IsCountLowerBound, occurrence.RunSeq)
            {
                FinalRunState = occurrence.FinalRunState,
                RunDurationMs = occurrence.RunDurationMs,
            });
        }

        return entries;
    }

    /// <summary>
    /// The time after which a replan starts: the current time, or the later fire time of an occurrence that was
    /// processed early. A fixed delay has no fire times that could repeat.
    /// </summary>
    public long GetReplanAfterMs(in ScheduleRow row) =>
        row.HasFixedDelay ? entry.ClockMs : Math.Max(entry.ClockMs, GetHistory(in row).LastProcessedFireMs);

    /// <summary>Records that an occurrence fired, whatever its outcome.</summary>
    public void RecordFired(ref ScheduleRow row, in ArmedOccurrence armed)
    {
        ref var history = ref EditHistory(ref row);
        if (history.LastFiredClockEra != entry.ClockEra)
        {
            (history.PreviousFiredRangeStartMs, history.PreviousFiredRangeEndMs) =
                (history.FiredRangeStartMs, history.FiredRangeEndMs);
            (history.LastFiredClockEra, history.FiredRangeStartMs) = (entry.ClockEra, armed.FireTimeMs);
        }

        history.FiredRangeEndMs = armed.FireTimeMs;
        history.LastProcessedFireMs = Math.Max(history.LastProcessedFireMs, armed.FireTimeMs);
        BeginDailyStats(ref row, armed.EpochDay);
        StartLatenessTimer(ref row, row.CalendarMovesRuns ? armed.DueMs : armed.FireTimeMs);
    }

    /// <summary>Records the occurrences that were moved to the time of the occurrence that has just fired.</summary>
    public void RecordMergedOccurrences(ref ScheduleRow row, in SkippedOccurrences merged)
    {
        ref var history = ref EditHistory(ref row);
        history.FiredRangeStartMs = Math.Min(history.FiredRangeStartMs, merged.FirstMs);
        history.FiredRangeEndMs = Math.Max(history.FiredRangeEndMs, merged.LastMs);
        history.LastProcessedFireMs = Math.Max(history.LastProcessedFireMs, merged.LastMs);
        RecordSkipped(ref row, ScheduleOutcome.Merged, in merged);
    }

    /// <summary>Records an occurrence that has started a run.</summary>
    public void RecordRunStart(ref ScheduleRow row, ScheduleOutcome outcome, in WaitingOccurrence run)
    {
        AddRecentOccurrence(ref row, outcome, 1, OccurrenceRow.ForRun(outcome, run.FireTimeMs, run.RunSeq));
        EditHistory(ref row).DailyStats.AddOutcome(
            run.OptionRow.Options.OccurrenceDay, ToDayOutcome(outcome), runs: 1, runMs: 0);
        entry.AddToResultsHash((ulong)run.RunSeq ^ (ulong)outcome);
    }

    /// <summary>
    /// Records occurrences skipped during a pause or outage, and updates the daily stats for their dates.
    /// </summary>
    public void RecordSkipped(ref ScheduleRow row, ScheduleOutcome outcome, in SkippedOccurrences skipped, int[] days)
    {
        RecordSkipped(ref row, outcome, in skipped);
        EditHistory(ref row).LastProcessedFireMs = Math.Max(GetHistory(in row).LastProcessedFireMs, skipped.LastMs);
        foreach (var day in days)
        {
            BeginDailyStats(ref row, day);
            EditHistory(ref row).DailyStats.AddOutcome(day, ToDayOutcome(outcome), runs: 0, runMs: 0);
        }
    }

    /// <summary>Records an occurrence that fired but starts no run.</summary>
    public void RecordDropped(ref ScheduleRow row, ScheduleOutcome outcome, in WaitingOccurrence occurrence)
    {
        var fireTimeMs = occurrence.FireTimeMs;
        RecordSkipped(ref row, outcome, new SkippedOccurrences(fireTimeMs, fireTimeMs, 1, IsAtLeast: false));
        EditHistory(ref row).DailyStats.AddOutcome(
            occurrence.OptionRow.Options.OccurrenceDay, ToDayOutcome(outcome), runs: 0, runMs: 0);
    }

    /// <summary>Records the final state and the duration of a run.</summary>
    public void RecordOutcome(ref ScheduleRow row, long run, RunState state, int runMs, int day)
    {
        ref var history = ref EditHistory(ref row);
        if (state == RunState.Succeeded)
        {
            (history.LastSucceededMs, history.AwaitingSuccessSinceMs) = (entry.ClockMs, 0);
            row.ConsecutiveFailures = 0;
        }

        history.DailyStats.AddOutcome(day, ToDayOutcome(state), runs: 0, runMs);

        // The run is usually the newest occurrence.
        for (var i = history.WrittenRowCount - 1;
            i >= 0 && i >= history.WrittenRowCount - OccurrenceHistory.MaxRecentOccurrences; i--)
        {
            ref var occurrence = ref history.RecentOccurrences[GetRingIndex(i)];
            if (occurrence.RunSeq == run)
            {
                var keepsOutcome = state == RunState.Cancelled && occurrence.FinalRunState != RunState.None;
                occurrence = keepsOutcome ? occurrence : occurrence.WithOutcome(state, runMs);
                return;
            }
        }
    }

    /// <summary>Records that a run has finished, together with its retries and its batch.</summary>
    public void RecordFinish(ref ScheduleRow row)
    {
        EditHistory(ref row).LastFinishedMs = entry.ClockMs;
        InvalidateOlderPlans(ref row);
    }

    /// <summary>
    /// Advances the position of a schedule with a fixed delay, so that a plan from an earlier finish is rejected.
    /// During a pause the position stays, because fire times that are put during the pause count from there.
    /// </summary>
    public void InvalidateOlderPlans(ref ScheduleRow row)
    {
        if (row is { HasFixedDelay: true, IsPaused: false })
        {
            row.PlannedUntilMs = Math.Max(row.PlannedUntilMs + 1, entry.ClockMs);
        }
    }

    /// <summary>Keeps a later change during the cluster's pause from planning times before the creation.</summary>
    public void RecordCreatedInClusterPause(ref ScheduleRow row) =>
        EditHistory(ref row).LastProcessedFireMs = entry.RequestTimeMs;

    public void RecordFailure(ref ScheduleRow row) => EditHistory(ref row).LastFailedMs = entry.ClockMs;

    /// <summary>
    /// Starts the lateness timer at this occurrence, unless the schedule is already waiting for a success.
    /// </summary>
    public void StartLatenessTimer(ref ScheduleRow row, long fireTimeMs)
    {
        ref var history = ref EditHistory(ref row);
        if (history.AwaitingSuccessSinceMs == 0)
        {
            history.AwaitingSuccessSinceMs = Math.Max(1, fireTimeMs);
            history.NextAwaitedFireTimeMs = row.FirstArmed.RunSeq == 0 ? 0 : row.FirstArmed.FireTimeMs;
        }
        else if (history.NextAwaitedFireTimeMs == 0)
        {
            history.NextAwaitedFireTimeMs = fireTimeMs;
        }
    }

    /// <summary>Stops the lateness timer, because a paused schedule is never late.</summary>
    public void StopLatenessTimer(in ScheduleRow row)
    {
        if (row.HistorySlot >= 0)
        {
            _histories[row.HistorySlot].AwaitingSuccessSinceMs = 0;
        }
    }

    /// <summary>
    /// Records the due time of the latest catch-up run, so that the next catch-up run can be scheduled the configured
    /// interval after it.
    /// </summary>
    public void SetLastCatchUpDue(ref ScheduleRow row, long dueMs) => EditHistory(ref row).LastCatchUpDueMs = dueMs;

    /// <summary>Moves the occurrences that have fired but are in the future again to the fired ranges.</summary>
    /// <param name="row">The schedule.</param>
    /// <param name="era">The clock era that the rewind ended.</param>
    /// <param name="firedToMs">The time up to which the schedule's occurrences were processed in that era.</param>
    /// <param name="fired">Receives the ranges.</param>
    public void ApplyClockRewind(in ScheduleRow row, int era, long firedToMs, FiredRanges fired)
    {
        if (row.HistorySlot < 0)
        {
            return;
        }

        ref var history = ref _histories[row.HistorySlot];
        fired.AddRange(
            row.ScheduleId,
            history.FiredRangeStartMs,
            history.LastFiredClockEra == era ? firedToMs : history.FiredRangeEndMs);
        fired.AddRange(row.ScheduleId, history.PreviousFiredRangeStartMs, history.PreviousFiredRangeEndMs);
        history.FiredRangeEndMs = Math.Min(history.FiredRangeEndMs, entry.ClockMs);
        history.PreviousFiredRangeEndMs = Math.Min(history.PreviousFiredRangeEndMs, entry.ClockMs);
        history.AwaitingSuccessSinceMs = history.AwaitingSuccessSinceMs > entry.ClockMs
            ? 0
            : history.AwaitingSuccessSinceMs;
        history.LastCatchUpDueMs = Math.Min(history.LastCatchUpDueMs, entry.ClockMs);
        history.LastProcessedFireMs = Math.Min(history.LastProcessedFireMs, entry.ClockMs);
        history.LastFinishedMs = Math.Min(history.LastFinishedMs, entry.ClockMs);
    }

    /// <summary>Forgets up to which time the schedule's occurrences have fired.</summary>
    public void ClearFiredRanges(in ScheduleRow row)
    {
        if (row.HistorySlot >= 0)
        {
            ref var history = ref _histories[row.HistorySlot];
            (history.LastFiredClockEra, history.FiredRangeEndMs, history.PreviousFiredRangeEndMs) =
                (0, long.MinValue, long.MinValue);
        }
    }

    public void RemoveHistory(in ScheduleRow row)
    {
        if (row.HistorySlot >= 0)
        {
            _histories.Remove(row.HistorySlot);
        }
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_histories);

    public void Dispose() => _histories.Dispose();

    /// <summary>
    /// Records occurrences that start no run. Consecutive occurrences with the same outcome share a row.
    /// </summary>
    private void RecordSkipped(ref ScheduleRow row, ScheduleOutcome outcome, in SkippedOccurrences skipped)
    {
        entry.AddToResultsHash((ulong)skipped.LastMs ^ (ulong)outcome);
        var history = row.HistorySlot;
        if (history >= 0 && _histories[history].WrittenRowCount > 0)
        {
            ref var last =
                ref _histories[history].RecentOccurrences[GetRingIndex(_histories[history].WrittenRowCount - 1)];
            if (last.Outcome == outcome)
            {
                last = last.MergeSkipped(in skipped);
                _histories[history].CountsByOutcome[(int)outcome - 1] += skipped.Count;
                return;
            }
        }

        AddRecentOccurrence(ref row, outcome, skipped.Count, OccurrenceRow.ForSkipped(outcome, in skipped));
    }

    /// <summary>
    /// Starts collecting stats for the day of a fired or skipped occurrence, and writes to the store any older days
    /// that this evicts from memory.
    /// </summary>
    /// <param name="row">The schedule.</param>
    /// <param name="day">The occurrence's local date; 0 if unknown.</param>
    private void BeginDailyStats(ref ScheduleRow row, int day)
    {
        if (day == 0)
        {
            return;
        }

        ref var history = ref EditHistory(ref row);
        var (first, count) = history.DailyStats.GetRecordsToFlush(day);
        for (var record = first; record < first + count; record++)
        {
            var key = new PeriodKey(PeriodOwner.Schedule, row.ScheduleId, PeriodLength.Month, record);
            reads.Put(
                new PeriodRecord(key, entry.SteadyMs + DailyStatsRetentionMs, history.DailyStats.EncodeRecord(record)));
            entry.SpendWorkUnits(Limits.WorkUnitsPerOutcome);
        }

        history.DailyStats.BeginDay(day);
    }

    private ref OccurrenceHistory EditHistory(ref ScheduleRow row)
    {
        if (row.HistorySlot < 0)
        {
            row.HistorySlot = _histories.Add();
        }

        return ref _histories[row.HistorySlot];
    }

    private void AddRecentOccurrence(ref ScheduleRow row, ScheduleOutcome outcome, int count, OccurrenceRow occurrence)
    {
        ref var history = ref EditHistory(ref row);
        history.RecentOccurrences[GetRingIndex(history.WrittenRowCount++)] = occurrence;
        history.WrittenRowCount -= history.WrittenRowCount == 2 * OccurrenceHistory.MaxRecentOccurrences
            ? OccurrenceHistory.MaxRecentOccurrences
            : 0;
        history.CountsByOutcome[(int)outcome - 1] += count;
    }

    private static int GetRingIndex(long occurrence) => (int)(occurrence % OccurrenceHistory.MaxRecentOccurrences);

    private static DayOutcome ToDayOutcome(ScheduleOutcome outcome) => outcome switch
    {
        ScheduleOutcome.FiredLate => DayOutcome.Late,
        ScheduleOutcome.SkippedMisfire => DayOutcome.Missed,
        ScheduleOutcome.SkippedPaused => DayOutcome.Paused,
        ScheduleOutcome.SkippedOverlap or ScheduleOutcome.SkippedQuota or ScheduleOutcome.DroppedBuffer =>
            DayOutcome.Skipped,
        _ => DayOutcome.None,
    };

    private static DayOutcome ToDayOutcome(RunState state) => state switch
    {
        RunState.Succeeded => DayOutcome.Succeeded,
        RunState.Cancelled => DayOutcome.Cancelled,
        RunState.Expired => DayOutcome.Expired,
        RunState.Unknown => DayOutcome.Unknown,
        _ => DayOutcome.Dead,
    };
}
