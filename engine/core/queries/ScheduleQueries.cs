namespace Sched.Engine;

/// <summary>Queries schedules, their changes and their recent runs.</summary>
public sealed class ScheduleQueries
{
    private readonly ApplyContext _applyContext;
    private readonly QueueTable _queues;
    private readonly ScheduleTable _schedules;
    private readonly ScheduleRuns _scheduleRuns;
    private readonly ScheduleChangeLog _changeLog;
    private readonly AppBuildTable _appBuilds;
    private readonly ScheduleHandler _handler;
    private readonly ScheduleLateness _lateness;

    internal ScheduleQueries(EngineState state, ScheduleHandler handler)
    {
        (_applyContext, _queues, _schedules) = (state.Context, state.Queues, state.Schedules);
        (_scheduleRuns, _changeLog, _appBuilds) = (state.ScheduleRuns, state.ScheduleChanges, state.AppBuilds);
        (_handler, _lateness) = (handler, new ScheduleLateness(state));
    }

    public ScheduleView? Find(uint ns, ReadOnlySpan<byte> name) =>
        _schedules.TryGetSlotByName(ns, name, out var slot) ? CreateView(slot) : null;

    public ScheduleView? Find(long seq) =>
        seq > 0 && _schedules.TryGetSlot(seq, out var slot) ? CreateView(slot) : null;

    /// <summary>The number of schedules in a namespace, including backfills.</summary>
    public long Count(uint ns) => _queues.GetNamespace(ns).ScheduleCount;

    /// <summary>See <see cref="ScheduleHandler.ValidatePut"/>. Also returns the bytes that the put would add.</summary>
    public (ResultCode Code, int AddedBytes) ValidatePut(
        string ns, in ScheduleSpec spec, int created, long addedBytes) =>
        _queues.TryFindNamespace(ns, out var namespaceState)
            ? (_handler.ValidatePut(namespaceState, in spec, created, addedBytes).Code,
                _handler.GetByteGrowth(namespaceState, in spec))
            : (ResultCode.NamespaceNotFound, 0);

    /// <summary>Lists schedules in slot order.</summary>
    /// <param name="ns">A namespace; null for all.</param>
    /// <param name="filter">Selects the schedules to list.</param>
    /// <param name="fromSlot">The position to start at.</param>
    /// <param name="maxScanned">How many slots to scan.</param>
    /// <param name="into">Receives the schedules.</param>
    /// <param name="maxListed">How many schedules to list.</param>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int List(
        uint? ns, ScheduleFilter filter, int fromSlot, int maxScanned, List<ScheduleView> into,
        int maxListed = int.MaxValue)
    {
        var end = (int)Math.Min(_schedules.SlotCount, (long)fromSlot + maxScanned);
        foreach (var slot in _schedules.ListUsedSlots(fromSlot, end))
        {
            if (into.Count == maxListed)
            {
                return slot;
            }

            ref readonly var row = ref _schedules.PeekRow(slot);
            if (row.NamespaceId == (ns ?? row.NamespaceId)
                && (!filter.HasFlag(ScheduleFilter.Late) || _lateness.GetLateSinceMs(in row) is not null)
                && (!filter.HasFlag(ScheduleFilter.Failed)
                    || HasLastRunFailed(in _schedules.History.GetHistory(in row))))
            {
                into.Add(CreateView(slot));
            }
        }

        return end < _schedules.SlotCount ? end : 0;
    }

    /// <summary>Like <see cref="List"/>, but much cheaper, because it creates no views.</summary>
    /// <param name="ns">A namespace; null for all.</param>
    /// <param name="fromSlot">The position to start at.</param>
    /// <param name="maxScanned">How many slots to scan.</param>
    /// <param name="into">Receives the schedules.</param>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int ListRefs(uint? ns, int fromSlot, int maxScanned, List<ScheduleRef> into)
    {
        var end = (int)Math.Min(_schedules.SlotCount, (long)fromSlot + maxScanned);
        foreach (var slot in _schedules.ListUsedSlots(fromSlot, end))
        {
            ref readonly var row = ref _schedules.PeekRow(slot);
            if (row.NamespaceId == (ns ?? row.NamespaceId))
            {
                into.Add(new ScheduleRef(
                    row.ScheduleId, row.Revision, row.NamespaceId, row.Terms.OriginalQueueId, row.IsBackfill));
            }
        }

        return end < _schedules.SlotCount ? end : 0;
    }

    /// <summary>Lists schedules that were put after a sequence number, from one small group of slots.</summary>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int ListPutAfter(uint ns, long seq, int fromSlot, List<(int Slot, long Revision)> into)
    {
        var start = _schedules.NewestRevisions.FindSlotNewerThan(seq, fromSlot);
        if (start < 0)
        {
            return 0;
        }

        var end = start + NewestRevisions.SlotsPerGroup;
        foreach (var slot in _schedules.ListUsedSlots(start, end))
        {
            ref readonly var row = ref _schedules.PeekRow(slot);
            if (row.NamespaceId == ns && row.Revision > seq)
            {
                into.Add((slot, row.Revision));
            }
        }

        return end;
    }

    /// <summary>Like <see cref="ListRefs"/>, but with each schedule's state. It allocates nothing either.</summary>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int ListSummaries(uint ns, int fromSlot, int maxScanned, List<ScheduleSummary> into)
    {
        var end = (int)Math.Min(_schedules.SlotCount, (long)fromSlot + maxScanned);
        foreach (var slot in _schedules.ListUsedSlots(fromSlot, end))
        {
            ref readonly var row = ref _schedules.PeekRow(slot);
            if (row.NamespaceId == ns)
            {
                ref readonly var history = ref _schedules.History.GetHistory(in row);
                var (worst, longestRunMs) = history.DailyStats.Extremes;
                var traits = new ScheduleTraits(
                    row.Terms.OriginalQueueId, row.IsBackfill, row.IsPaused, HasLastRunFailed(in history),
                    IsLate: _lateness.GetLateSinceMs(in row) is not null, worst);
                into.Add(new ScheduleSummary(row.ScheduleId, traits, longestRunMs));
            }
        }

        return end < _schedules.SlotCount ? end : 0;
    }

    /// <summary>
    /// Lists schedules that have gone too long without a successful run, in the order of their slots in the schedule
    /// table.
    /// </summary>
    /// <param name="fromSlot">The position to start at.</param>
    /// <param name="maxScanned">How many slots to scan.</param>
    /// <param name="into">Receives the schedules.</param>
    /// <param name="blocked">Receives the schedules that skip occurrences because a run waits.</param>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int ListLate(int fromSlot, int maxScanned, List<OverdueSchedule> into, List<BlockedSchedule>? blocked = null)
    {
        var end = (int)Math.Min(_schedules.SlotCount, (long)fromSlot + maxScanned);
        foreach (var slot in _schedules.ListUsedSlots(fromSlot, end))
        {
            ref readonly var row = ref _schedules.PeekRow(slot);
            if (_lateness.GetLateSinceMs(in row) is not null)
            {
                into.Add(new OverdueSchedule(
                    row.Revision, row.NamespaceId, row.Terms.OriginalQueueId,
                    _schedules.History.GetHistory(in row).AwaitingSuccessSinceMs));
            }

            if (blocked is not null && _lateness.IsBlocked(in row))
            {
                blocked.Add(new BlockedSchedule(row.Revision, row.NamespaceId));
            }
        }

        return end < _schedules.SlotCount ? end : 0;
    }

    /// <summary>
    /// Lists when each schedule last had a successful run, in the order of the slots in the schedule table.
    /// </summary>
    /// <param name="fromSlot">The position to start at.</param>
    /// <param name="maxScanned">How many slots to scan.</param>
    /// <param name="into">Receives the schedules. Backfills are omitted.</param>
    /// <returns>The position to continue from; 0 at the end.</returns>
    public int ListLastSuccesses(int fromSlot, int maxScanned, List<LastSuccess> into)
    {
        var end = (int)Math.Min(_schedules.SlotCount, (long)fromSlot + maxScanned);
        foreach (var slot in _schedules.ListUsedSlots(fromSlot, end))
        {
            ref readonly var row = ref _schedules.PeekRow(slot);
            if (!row.IsBackfill)
            {
                into.Add(new LastSuccess(
                    row.Revision, row.NamespaceId,
                    _schedules.History.GetHistory(in row).LastSucceededMs,
                    IsScheduleLate: _lateness.GetLateSinceMs(in row) is not null));
            }
        }

        return end < _schedules.SlotCount ? end : 0;
    }

    /// <summary>
    /// Lists the sequence numbers of a schedule's retained changes, newest first. Also works for deleted schedules.
    /// </summary>
    public long[] ListChangeSeqs(uint ns, ReadOnlySpan<byte> name)
    {
        var number = JobIds.ComputeKeyHash(_applyContext.HashKey, ns, name);
        var seqs = _changeLog.ListChangeSeqs(number);
        if (_schedules.TryGetSlotByName(number, out var slot))
        {
            seqs.Add(_schedules.PeekRow(slot).Revision);
        }

        return [.. seqs.Reverse()];
    }

    /// <summary>
    /// Returns whether a schedule was paused or resumed after the change with the given record number. The changes in
    /// the exclusion set are ignored.
    /// </summary>
    public bool WasPausedOrResumedAfter(uint ns, ReadOnlySpan<byte> name, long change, IReadOnlySet<long> except) =>
        _changeLog.HasPauseOrResumeAfter(JobIds.ComputeKeyHash(_applyContext.HashKey, ns, name), change, except);

    /// <inheritdoc cref="ScheduleChangeLog.ListChanges"/>
    public ChangeCursor? ListChanges(
        uint ns, ChangeCursor from, int maxScanned, int maxListed, List<ChangeCursor> into) =>
        _changeLog.ListChanges(ns, from, maxScanned, maxListed, into);

    /// <summary>
    /// A schedule's recent daily stats, oldest first. Older days are in the store: <see cref="PeriodOwner.Schedule"/>.
    /// </summary>
    public IReadOnlyList<ScheduleDay> GetDailyStats(long schedule) =>
        _schedules.TryGetSlot(schedule, out var slot) && _schedules.PeekRow(slot).HistorySlot >= 0
            ? _schedules.History.GetHistory(in _schedules.PeekRow(slot)).DailyStats.ToList()
            : [];

    /// <summary>
    /// Sequence number of this schedule's newest outcome; 0 for none. <see cref="OutcomeRef.PreviousOutcomeDistance"/>
    /// links to older outcomes.
    /// </summary>
    public long GetNewestOutcomeNumber(long schedule) => _scheduleRuns.GetNewestOutcomeSeq(schedule);

    /// <summary>
    /// Whether a schedule run that fails at the given time is not retried after the given wait, so that it does not
    /// block the schedule's next occurrence. Only applies to runs with the default retry policy.
    /// </summary>
    public bool IsRetryTooLate(long seq, RunPolicy policy, long failedMs, long waitMs) =>
        policy.HasDefaultRetries && _scheduleRuns.IsRetryAfterNextRun(seq, failedMs, waitMs);

    /// <summary>Whether an application declares the schedule set in code. False for the set of a YAML file.</summary>
    public bool IsSetDeclaredInCode(string ns, string set) => _appBuilds.ContainsSet(ns, set);

    /// <summary>Returns the ID of the caller that owns a schedule set, or 0 if the set has no owner.</summary>
    public long GetSetOwnerId(string ns, string set) => _appBuilds.GetSetOwner(ns, set);

    /// <summary>The state that an application stored with its schedule set.</summary>
    public long[] GetSetState(string ns, string set) => _appBuilds.GetSetState(ns, set);

    private static bool HasLastRunFailed(in OccurrenceHistory history) =>
        history.LastFailedMs > history.LastSucceededMs;

    private ScheduleView CreateView(int slot)
    {
        ref readonly var row = ref _schedules.PeekRow(slot);
        var armed = new List<PlannedOccurrence>(ScheduleTable.MaxArmedOccurrences);
        foreach (var occurrence in (ReadOnlySpan<ArmedOccurrence>)[row.FirstArmed, row.SecondArmed])
        {
            if (occurrence.RunSeq != 0)
            {
                armed.Add(new PlannedOccurrence(occurrence.FireTimeMs, occurrence.DueMs, OccurrenceKind.OnTime)
                {
                    LocalEpochDay = occurrence.EpochDay,
                });
            }
        }

        var live = _scheduleRuns.ListLiveRuns(in row);
        ref readonly var history = ref _schedules.History.GetHistory(in row);
        return new ScheduleView(row.ScheduleId, row.Revision, row.NamespaceId, row.Terms.OriginalQueueId)
        {
            ContentHash = row.ContentHash,
            IsPaused = row.IsPaused,
            IsPausedAsUndeclared = row.IsPausedBySet,
            PauseNote = _schedules.GetPauseNote(row.ScheduleId),
            IsBackfill = row.IsBackfill,
            IsExhausted = row.IsExhausted,
            PlannedUntilMs = row.PlannedUntilMs,
            UpcomingOccurrences = armed,
            LiveRunSeqs = live,
            ManualRunSeqs = Array.FindAll(live, _scheduleRuns.IsManualRun),
            WaitingOccurrenceCount = row.WaitingOccurrenceCount,
            RunsLeft = row.RemainingRunCount,
            LastSucceededAtMs = history.LastSucceededMs,
            LastFailedAtMs = history.LastFailedMs,
            LastFinishedAtMs = history.LastFinishedMs,
            HasFixedDelay = row.HasFixedDelay,
            Calendar = _schedules.Calendars.FindForSchedule(in row),
            MovesOccurrences = row.CalendarMovesRuns,
            AwaitingSuccessSinceMs = history.AwaitingSuccessSinceMs,
            LateSinceMs = _lateness.GetLateSinceMs(in row),
            TypicalRunMs = history.MedianRunMs,
            RecentRuns = row.HistorySlot < 0 ? [] : _schedules.History.ListRecentOccurrences(in row),
            CountsByOutcome = row.HistorySlot < 0 ? [] : [0, .. history.CountsByOutcome],
        };
    }
}
