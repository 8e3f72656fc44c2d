namespace Sched.Engine;

/// <summary>Queries schedules, their changes and their recent runs.</summary>
public sealed class ScheduleQueries
{
    private const long GraceFactor = 3;

    private readonly ApplyContext _entry;
    private readonly QueueTable _queues;
    private readonly ScheduleTable _schedules;
    private readonly ScheduleRuns _runs;
    private readonly AppBuildTable _builds;
    private readonly ScheduleHandler _handler;

    internal ScheduleQueries(
        ApplyContext entry, QueueTable queues, ScheduleTable schedules, ScheduleRuns runs, AppBuildTable builds,
        ScheduleHandler handler) =>
        (_entry, _queues, _schedules, _runs, _builds, _handler) = (entry, queues, schedules, runs, builds, handler);

    public ScheduleView? Find(uint space, ReadOnlySpan<byte> name) =>
        _schedules.TryGetSlotByName(space, name, out var slot) ? ViewAt(slot) : null;

    public ScheduleView? Find(long seq) => seq > 0 && _schedules.TryGetSlot(seq, out var slot) ? ViewAt(slot) : null;

    /// <summary>See <see cref="ScheduleHandler.Admit"/>. Also returns the bytes that the put would add.</summary>
    public (ResultCode Code, int AddedBytes) Admit(string space, in ScheduleSpec spec, int created, long addedBytes) =>
        _queues.TryFindNamespace(space, out var known)
            ? (_handler.Admit(known, in spec, created, addedBytes).Code, _handler.GrowthOf(known, in spec))
            : (ResultCode.NamespaceNotFound, 0);

    /// <summary>Lists schedules in slot order.</summary>
    /// <param name="space">A namespace; null for all.</param>
    /// <param name="filter">Selects the schedules to list.</param>
    /// <param name="fromSlot">The position to start at.</param>
    /// <param name="scanMax">How many slots to scan.</param>
    /// <param name="into">Receives the schedules.</param>
    /// <param name="listedMax">How many schedules to list.</param>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int List(
        uint? space, ScheduleFilter filter, int fromSlot, int scanMax, List<ScheduleView> into,
        int listedMax = int.MaxValue)
    {
        var end = (int)Math.Min(_schedules.SlotCount, (long)fromSlot + scanMax);
        foreach (var slot in _schedules.Between(fromSlot, end))
        {
            if (into.Count == listedMax)
            {
                return slot;
            }

            ref readonly var row = ref _schedules.Peek(slot);
            if (row.Namespace == (space ?? row.Namespace)
                && (!filter.HasFlag(ScheduleFilter.Late) || LateSince(in row) is not null)
                && (!filter.HasFlag(ScheduleFilter.Failed) || HasLastRunFailed(in _schedules.History.Of(in row))))
            {
                into.Add(ViewAt(slot));
            }
        }

        return end < _schedules.SlotCount ? end : 0;
    }

    /// <summary>
    /// Lists schedules that have gone too long without a successful run, in the order of their slots in the schedule
    /// table.
    /// </summary>
    /// <param name="fromSlot">The position to start at.</param>
    /// <param name="scanMax">How many slots to scan.</param>
    /// <param name="into">Receives the schedules.</param>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int ListLate(int fromSlot, int scanMax, List<OverdueSchedule> into)
    {
        var end = (int)Math.Min(_schedules.SlotCount, (long)fromSlot + scanMax);
        foreach (var slot in _schedules.Between(fromSlot, end))
        {
            ref readonly var row = ref _schedules.Peek(slot);
            if (LateSince(in row) is not null)
            {
                into.Add(new OverdueSchedule(
                    row.Revision, row.Namespace, row.Terms.Queue, _schedules.History.Of(in row).ExpectedSinceMs));
            }
        }

        return end < _schedules.SlotCount ? end : 0;
    }

    /// <summary>
    /// Lists when each schedule last had a successful run, in the order of the slots in the schedule table.
    /// </summary>
    /// <param name="fromSlot">The position to start at.</param>
    /// <param name="scanMax">How many slots to scan.</param>
    /// <param name="into">Receives the schedules. Backfills are omitted.</param>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int ListSuccesses(int fromSlot, int scanMax, List<LastSuccess> into)
    {
        var end = (int)Math.Min(_schedules.SlotCount, (long)fromSlot + scanMax);
        foreach (var slot in _schedules.Between(fromSlot, end))
        {
            ref readonly var row = ref _schedules.Peek(slot);
            if (!row.IsBackfill)
            {
                into.Add(new LastSuccess(
                    row.Revision, row.Namespace,
                    _schedules.History.Of(in row).SucceededMs,
                    IsLate: LateSince(in row) is not null));
            }
        }

        return end < _schedules.SlotCount ? end : 0;
    }

    /// <summary>
    /// Lists the sequence numbers of a schedule's retained changes, newest first. Also works for deleted schedules.
    /// </summary>
    public long[] ChangesOf(uint space, ReadOnlySpan<byte> name)
    {
        var number = JobIds.KeyNumberOf(_entry.HashKey, space, name);
        var seqs = _schedules.Changes.ListOf(number);
        if (_schedules.TryGetSlotByName(number, out var slot))
        {
            seqs.Add(_schedules.Peek(slot).Revision);
        }

        return [.. seqs.Reverse()];
    }

    /// <summary>
    /// Returns whether a schedule was paused or resumed after the change with the given record number. The changes in
    /// the exclusion set are ignored.
    /// </summary>
    public bool HasPauseAfter(uint space, ReadOnlySpan<byte> name, long change, IReadOnlySet<long> except) =>
        _schedules.Changes.HasPauseAfter(JobIds.KeyNumberOf(_entry.HashKey, space, name), change, except);

    /// <inheritdoc cref="ChangeLog.List"/>
    public ChangeCursor? ListChanges(
        uint space, ChangeCursor from, int scanMax, int listedMax, List<ChangeCursor> into) =>
        _schedules.Changes.List(space, from, scanMax, listedMax, into);

    /// <summary>
    /// A schedule's recent daily stats, oldest first. Older days are in the store: <see cref="PeriodOwner.Schedule"/>.
    /// </summary>
    public IReadOnlyList<ScheduleDay> DaysOf(long schedule) =>
        _schedules.TryGetSlot(schedule, out var slot) && _schedules.Peek(slot).History >= 0
            ? _schedules.History.Of(in _schedules.Peek(slot)).Days.ToList()
            : [];

    /// <summary>
    /// Sequence number of this schedule's newest outcome; 0 for none. <see cref="OutcomeRef.PreviousDistance"/>
    /// links to older outcomes.
    /// </summary>
    public long NewestOutcomeOf(long schedule) => _runs.NewestOutcomeOf(schedule);

    /// <summary>
    /// Whether a schedule run that fails at the given time is not retried after the given wait, so that it does not
    /// block the schedule's next occurrence. Only applies to runs with the default retry policy.
    /// </summary>
    public bool IsRetryTooLate(long seq, RunPolicy rules, long failedMs, long waitMs) =>
        rules.HasDefaultRetries && _runs.IsRetryTooLate(seq, failedMs, waitMs);

    /// <summary>Whether an application declares the schedule set in code. False for the set of a YAML file.</summary>
    public bool IsSetClaimed(string space, string set) => _builds.Contains(space, set);

    /// <summary>Returns the ID of the caller that owns a schedule set, or 0 if the set has no owner.</summary>
    public long OwnerOfSet(string space, string set) => _builds.OwnerOf(space, set);

    /// <summary>The state that an application stored with its schedule set.</summary>
    public long[] StateOfSet(string space, string set) => _builds.StateOf(space, set);

    private static bool HasLastRunFailed(in OccurrenceHistory history) => history.FailedMs > history.SucceededMs;

    private long? LateSince(in ScheduleRow row)
    {
        ref readonly var history = ref _schedules.History.Of(in row);
        if (history.ExpectedSinceMs == 0)
        {
            return null;
        }

        var afterMs = row.LateAfterSeconds > 0 ? row.LateAfterSeconds * 1_000L : LateAfterMs(in row, in history);
        var sinceMs = history.ExpectedSinceMs + afterMs;
        if (sinceMs <= _entry.ClockMs && row.LateAfterSeconds == 0)
        {
            sinceMs = Math.Max(sinceMs, GraceUntilMs(in row, in history));
        }

        return sinceMs <= _entry.ClockMs ? sinceMs : null;
    }

    /// <summary>
    /// The time until which a running job keeps its schedule from being reported as late: its start time plus three
    /// times its usual duration. Returns 0 if no job is running.
    /// </summary>
    private long GraceUntilMs(in ScheduleRow row, in OccurrenceHistory history) =>
        _runs.RunningSinceMs(in row) is > 0 and var sinceMs ? sinceMs + (GraceFactor * history.TypicalRunMs) : 0;

    /// <summary>
    /// The default time after an occurrence at which a schedule without a successful run counts as late. It is the
    /// interval to the next occurrence, or five minutes if the schedule has no live or waiting run that could still
    /// succeed.
    /// </summary>
    private static long LateAfterMs(in ScheduleRow row, in OccurrenceHistory history)
    {
        if (row.IsBackfill)
        {
            return Limits.DueMsMax;
        }

        var nextMs = history.NextExpectedMs == 0 ? Limits.LateMsMax : history.NextExpectedMs - history.ExpectedSinceMs;
        return Math.Clamp(row.Running + row.Waiting == 0 ? 0 : nextMs, Limits.LateMsMin, Limits.LateMsMax);
    }

    private ScheduleView ViewAt(int slot)
    {
        ref readonly var row = ref _schedules.Peek(slot);
        var armed = new List<PlannedOccurrence>(ScheduleTable.OccurrencesAhead);
        foreach (var occurrence in (ReadOnlySpan<ArmedOccurrence>)[row.First, row.Second])
        {
            if (occurrence.Seq != 0)
            {
                armed.Add(new PlannedOccurrence(occurrence.FireTimeMs, occurrence.DueMs, OccurrenceKind.OnTime)
                {
                    Day = occurrence.Day,
                });
            }
        }

        var live = _runs.Of(in row);
        ref readonly var history = ref _schedules.History.Of(in row);
        return new ScheduleView(row.Seq, row.Revision, row.Namespace, row.Terms.Queue)
        {
            ContentHash = row.ContentHash,
            IsPaused = row.IsPaused,
            IsPausedBySet = row.IsPausedBySet,
            Note = _schedules.NoteOf(row.Seq),
            IsBackfill = row.IsBackfill,
            IsExhausted = row.IsExhausted,
            PlannedUntilMs = row.PlannedUntilMs,
            Armed = armed,
            Runs = live,
            ManualRuns = Array.FindAll(live, _runs.IsManual),
            Waiting = row.Waiting,
            RunsLeft = row.RunsLeft,
            SucceededMs = history.SucceededMs,
            FailedMs = history.FailedMs,
            FinishedMs = history.FinishedMs,
            HasFixedDelay = row.HasFixedDelay,
            Calendar = _schedules.Calendars.Of(in row),
            MovesOccurrences = row.MovesOccurrences,
            LateSinceMs = LateSince(in row),
            TypicalRunMs = history.TypicalRunMs,
            RecentRuns = row.History < 0 ? [] : _schedules.History.RecentOf(in row),
            Totals = row.History < 0 ? [] : [0, .. history.Totals],
        };
    }
}
