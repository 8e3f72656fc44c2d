namespace Sched.Engine;

/// <summary>
/// What happened to each schedule's occurrences: the recent outcomes, their totals, and a year of daily stats.
/// </summary>
internal sealed class ScheduleHistory(ApplyContext entry, EntryReads reads) : IDisposable
{
    // How long a record of daily stats is retained after it is written. A record is written at least ten days after the
    // last day that it covers.
    private const long DaysKeptMs = 366 * 24 * 3_600_000L;

    private static readonly OccurrenceHistory[] Empty = [default];

    private readonly PagedTable<OccurrenceHistory> _histories = new();

    public long Bytes => _histories.Bytes;

    /// <summary>A schedule's history. It is all zeros before the first occurrence.</summary>
    public ref readonly OccurrenceHistory Of(in ScheduleRow row) =>
        ref row.History < 0 ? ref Empty[0] : ref _histories.Peek(row.History);

    /// <summary>Lists the recent occurrences, newest first.</summary>
    public List<OccurrenceEntry> RecentOf(in ScheduleRow row)
    {
        ref readonly var history = ref Of(in row);
        var entries = new List<OccurrenceEntry>();
        for (var i = history.Written - 1; i >= 0 && i >= history.Written - OccurrenceHistory.RecentMax; i--)
        {
            var occurrence = history.Recent[IndexOf(i)];
            entries.Add(new OccurrenceEntry(
                occurrence.Outcome, occurrence.FirstMs, occurrence.LastMs, occurrence.Count, occurrence.IsAtLeast,
                occurrence.Run)
            {
                State = occurrence.State,
                RunMs = occurrence.RunMs,
            });
        }

        return entries;
    }

    /// <summary>
    /// The time after which a replan starts: the current time, or the later fire time of an occurrence that was
    /// processed early. A fixed delay has no fire times that could repeat.
    /// </summary>
    public long OpenAfterMs(in ScheduleRow row) =>
        row.HasFixedDelay ? entry.ClockMs : Math.Max(entry.ClockMs, Of(in row).ProcessedMs);

    /// <summary>Records that an occurrence fired, whatever its outcome.</summary>
    public void RecordFired(ref ScheduleRow row, in ArmedOccurrence armed)
    {
        ref var history = ref Change(ref row);
        if (history.FiredInEra != entry.Era)
        {
            (history.PreviousFromMs, history.PreviousToMs) = (history.FiredFromMs, history.FiredToMs);
            (history.FiredInEra, history.FiredFromMs) = (entry.Era, armed.FireTimeMs);
        }

        history.FiredToMs = armed.FireTimeMs;
        history.ProcessedMs = Math.Max(history.ProcessedMs, armed.FireTimeMs);
        BeginDay(ref row, armed.Day);
        ExpectSuccessSince(ref row, row.MovesOccurrences ? armed.DueMs : armed.FireTimeMs);
    }

    /// <summary>Records the occurrences that were moved to the time of the occurrence that has just fired.</summary>
    public void AddMerged(ref ScheduleRow row, in SkippedOccurrences merged)
    {
        ref var history = ref Change(ref row);
        history.FiredFromMs = Math.Min(history.FiredFromMs, merged.FirstMs);
        history.FiredToMs = Math.Max(history.FiredToMs, merged.LastMs);
        history.ProcessedMs = Math.Max(history.ProcessedMs, merged.LastMs);
        AddSkipped(ref row, ScheduleOutcome.Merged, in merged);
    }

    /// <summary>Records an occurrence that has started a run.</summary>
    public void AddRun(ref ScheduleRow row, ScheduleOutcome outcome, in WaitingOccurrence run)
    {
        AddRecent(ref row, outcome, 1, OccurrenceRow.OfRun(outcome, run.FireTimeMs, run.Seq));
        Change(ref row).Days.Add(run.OptionRow.Options.Day, DayOutcomeOf(outcome), runs: 1, runMs: 0);
        entry.AddResult((ulong)run.Seq ^ (ulong)outcome);
    }

    /// <summary>
    /// Records occurrences skipped during a pause or outage, and updates the daily stats for their dates.
    /// </summary>
    public void AddSkipped(ref ScheduleRow row, ScheduleOutcome outcome, in SkippedOccurrences skipped, int[] days)
    {
        AddSkipped(ref row, outcome, in skipped);
        Change(ref row).ProcessedMs = Math.Max(Of(in row).ProcessedMs, skipped.LastMs);
        foreach (var day in days)
        {
            BeginDay(ref row, day);
            Change(ref row).Days.Add(day, DayOutcomeOf(outcome), runs: 0, runMs: 0);
        }
    }

    /// <summary>Records an occurrence that fired but starts no run.</summary>
    public void AddDropped(ref ScheduleRow row, ScheduleOutcome outcome, in WaitingOccurrence occurrence)
    {
        var fireTimeMs = occurrence.FireTimeMs;
        AddSkipped(ref row, outcome, new SkippedOccurrences(fireTimeMs, fireTimeMs, 1, IsAtLeast: false));
        Change(ref row).Days.Add(occurrence.OptionRow.Options.Day, DayOutcomeOf(outcome), runs: 0, runMs: 0);
    }

    /// <summary>Records the final state and the duration of a run.</summary>
    public void RecordOutcome(ref ScheduleRow row, long run, RunState state, int runMs, int day)
    {
        ref var history = ref Change(ref row);
        if (state == RunState.Succeeded)
        {
            (history.SucceededMs, history.ExpectedSinceMs) = (entry.ClockMs, 0);
            row.Failures = 0;
        }

        history.Days.Add(day, DayOutcomeOf(state), runs: 0, runMs);
        foreach (ref var occurrence in (Span<OccurrenceRow>)history.Recent)
        {
            if (occurrence.Run == run && (state != RunState.Cancelled || occurrence.State == RunState.None))
            {
                occurrence = occurrence.WithOutcome(state, runMs);
            }
        }
    }

    /// <summary>Records that a run has finished, together with its retries and its batch.</summary>
    public void RecordFinish(ref ScheduleRow row)
    {
        Change(ref row).FinishedMs = entry.ClockMs;
        RejectOlderPlans(ref row);
    }

    /// <summary>
    /// Advances the position of a schedule with a fixed delay, so that a plan from an earlier finish is rejected.
    /// During a pause the position stays, because fire times that are put during the pause count from there.
    /// </summary>
    public void RejectOlderPlans(ref ScheduleRow row)
    {
        if (row is { HasFixedDelay: true, IsPaused: false })
        {
            row.PlannedUntilMs = Math.Max(row.PlannedUntilMs + 1, entry.ClockMs);
        }
    }

    /// <summary>Keeps a later change during the cluster's pause from planning times before the creation.</summary>
    public void RecordCreatedDuringPause(ref ScheduleRow row) => Change(ref row).ProcessedMs = entry.RequestMs;

    public void RecordFailure(ref ScheduleRow row) => Change(ref row).FailedMs = entry.ClockMs;

    /// <summary>
    /// Starts the lateness timer at this occurrence, unless the schedule is already waiting for a success.
    /// </summary>
    public void ExpectSuccessSince(ref ScheduleRow row, long fireTimeMs)
    {
        ref var history = ref Change(ref row);
        if (history.ExpectedSinceMs == 0)
        {
            history.ExpectedSinceMs = Math.Max(1, fireTimeMs);
            history.NextExpectedMs = row.First.Seq == 0 ? 0 : row.First.FireTimeMs;
        }
        else if (history.NextExpectedMs == 0)
        {
            history.NextExpectedMs = fireTimeMs;
        }
    }

    /// <summary>Stops the lateness timer, because a paused schedule is never late.</summary>
    public void StopExpectingSuccess(in ScheduleRow row)
    {
        if (row.History >= 0)
        {
            _histories[row.History].ExpectedSinceMs = 0;
        }
    }

    /// <summary>
    /// Records the due time of the latest catch-up run, so that the next catch-up run can be scheduled the configured
    /// interval after it.
    /// </summary>
    public void SetMissedDue(ref ScheduleRow row, long dueMs) => Change(ref row).MissedDueMs = dueMs;

    /// <summary>Moves the occurrences that have fired but are in the future again to the fired ranges.</summary>
    /// <param name="row">The schedule.</param>
    /// <param name="era">The clock era that the rewind ended.</param>
    /// <param name="firedToMs">The time up to which the schedule's occurrences were processed in that era.</param>
    /// <param name="fired">Receives the ranges.</param>
    public void Rewind(in ScheduleRow row, int era, long firedToMs, FiredRanges fired)
    {
        if (row.History < 0)
        {
            return;
        }

        ref var history = ref _histories[row.History];
        fired.Add(row.Seq, history.FiredFromMs, history.FiredInEra == era ? firedToMs : history.FiredToMs);
        fired.Add(row.Seq, history.PreviousFromMs, history.PreviousToMs);
        history.FiredToMs = Math.Min(history.FiredToMs, entry.ClockMs);
        history.PreviousToMs = Math.Min(history.PreviousToMs, entry.ClockMs);
        history.ExpectedSinceMs = history.ExpectedSinceMs > entry.ClockMs ? 0 : history.ExpectedSinceMs;
        history.MissedDueMs = Math.Min(history.MissedDueMs, entry.ClockMs);
        history.ProcessedMs = Math.Min(history.ProcessedMs, entry.ClockMs);
        history.FinishedMs = Math.Min(history.FinishedMs, entry.ClockMs);
    }

    /// <summary>Forgets up to which time the schedule's occurrences have fired.</summary>
    public void ClearFiredRanges(in ScheduleRow row)
    {
        if (row.History >= 0)
        {
            ref var history = ref _histories[row.History];
            (history.FiredInEra, history.FiredToMs, history.PreviousToMs) = (0, long.MinValue, long.MinValue);
        }
    }

    public void Remove(in ScheduleRow row)
    {
        if (row.History >= 0)
        {
            _histories.Remove(row.History);
        }
    }

    public void SerializeFields(ref SnapshotFields fields) => fields.Serialize(_histories);

    public void Dispose() => _histories.Dispose();

    /// <summary>
    /// Records occurrences that start no run. Consecutive occurrences with the same outcome share a row.
    /// </summary>
    private void AddSkipped(ref ScheduleRow row, ScheduleOutcome outcome, in SkippedOccurrences skipped)
    {
        entry.AddResult((ulong)skipped.LastMs ^ (ulong)outcome);
        var history = row.History;
        if (history >= 0 && _histories[history].Written > 0)
        {
            ref var last = ref _histories[history].Recent[IndexOf(_histories[history].Written - 1)];
            if (last.Outcome == outcome)
            {
                last = last.With(in skipped);
                _histories[history].Totals[(int)outcome - 1] += skipped.Count;
                return;
            }
        }

        AddRecent(ref row, outcome, skipped.Count, OccurrenceRow.OfSkipped(outcome, in skipped));
    }

    /// <summary>
    /// Starts collecting stats for the day of a fired or skipped occurrence, and writes to the store any older days
    /// that this evicts from memory.
    /// </summary>
    /// <param name="row">The schedule.</param>
    /// <param name="day">The occurrence's local date; 0 if unknown.</param>
    private void BeginDay(ref ScheduleRow row, int day)
    {
        if (day == 0)
        {
            return;
        }

        ref var history = ref Change(ref row);
        var (first, count) = history.Days.ClosedBy(day);
        for (var record = first; record < first + count; record++)
        {
            var key = new PeriodKey(PeriodOwner.Schedule, row.Seq, PeriodLength.Month, record);
            reads.Put(new PeriodRecord(key, entry.SteadyMs + DaysKeptMs, history.Days.Write(record)));
            entry.Spend(Limits.UnitsPerOutcome);
        }

        history.Days.Begin(day);
    }

    private ref OccurrenceHistory Change(ref ScheduleRow row)
    {
        if (row.History < 0)
        {
            row.History = _histories.Add();
        }

        return ref _histories[row.History];
    }

    private void AddRecent(ref ScheduleRow row, ScheduleOutcome outcome, int count, OccurrenceRow occurrence)
    {
        ref var history = ref Change(ref row);
        history.Recent[IndexOf(history.Written++)] = occurrence;
        history.Written -= history.Written == 2 * OccurrenceHistory.RecentMax ? OccurrenceHistory.RecentMax : 0;
        history.Totals[(int)outcome - 1] += count;
    }

    private static int IndexOf(long occurrence) => (int)(occurrence % OccurrenceHistory.RecentMax);

    private static DayOutcome DayOutcomeOf(ScheduleOutcome outcome) => outcome switch
    {
        ScheduleOutcome.FiredLate => DayOutcome.Late,
        ScheduleOutcome.SkippedMisfire => DayOutcome.Missed,
        ScheduleOutcome.SkippedPaused => DayOutcome.Paused,
        ScheduleOutcome.SkippedOverlap or ScheduleOutcome.SkippedQuota or ScheduleOutcome.DroppedBuffer =>
            DayOutcome.Skipped,
        _ => DayOutcome.None,
    };

    private static DayOutcome DayOutcomeOf(RunState state) => state switch
    {
        RunState.Succeeded => DayOutcome.Succeeded,
        RunState.Cancelled => DayOutcome.Cancelled,
        RunState.Expired => DayOutcome.Expired,
        RunState.Unknown => DayOutcome.Unknown,
        _ => DayOutcome.Dead,
    };
}
