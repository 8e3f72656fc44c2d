using Sched.Wheel;

namespace Sched.Engine;

/// <summary>One queue: its policy, its ready runs by priority, and its counters.</summary>
internal sealed class QueueState(uint number, uint namespaceNumber, string name, PagedTable<QueueRow> rows)
{
    private QueueSettings _settings = QueueSettings.Empty;

    // By priority; null until a key with a weight has ready runs.
    private WeightedBand?[]? _weightedBands;

    public uint Number { get; } = number;
    public uint NamespaceNumber { get; } = namespaceNumber;
    public string Name { get; } = name;

    public QueueSettings Settings
    {
        get => _settings;
        set
        {
            _settings = value;
            DefaultPolicy = value.DefaultPolicy;
        }
    }

    /// <summary>The default policy set by an operator. Unset fields fall back to built-in defaults.</summary>
    public RunPolicy DefaultPolicy
    {
        get => _settings.DefaultPolicy;
        set
        {
            _settings.DefaultPolicy = value;
            EffectivePolicy = value.WithDefaults();
        }
    }

    /// <summary>The policy for runs that specify no options.</summary>
    public RunPolicy EffectivePolicy { get; private set; } = RunPolicy.Default;

    public ref QueueLimits Limits => ref _settings.Limits;

    public ref RetentionPolicy Retention => ref _settings.Retention;

    /// <summary>See <see cref="QueueView.PriorityAgingMs"/>.</summary>
    public ref long PriorityAgingMs => ref _settings.PriorityAgingMs;

    public ref KeyOrdering Ordering => ref _settings.Ordering;

    /// <summary>The number of keys whose head is dead or unknown.</summary>
    public ref int BlockedKeyCount => ref WritableRow.BlockedKeyCount;

    /// <summary>See <see cref="QueueSettings.DeclaredLimitKinds"/>.</summary>
    public ref LimitKinds DeclaredLimitKinds => ref _settings.DeclaredLimitKinds;

    /// <summary>See <see cref="QueueSettings.DeclaringAppId"/>.</summary>
    public ref long DeclaringAppId => ref _settings.DeclaringAppId;

    /// <summary>
    /// For a deleted queue, when to check whether its history has expired; 0 if not deleted. Set to
    /// <see cref="PurgedMarker"/> once the queue ID can be reused.
    /// </summary>
    public ref long PurgeAtMs => ref _settings.PurgeAtMs;

    public const long PurgedMarker = -1;

    /// <summary>See <see cref="QueueSettings.LimitsAtDeletion"/>.</summary>
    public ref QueueLimits LimitsAtDeletion => ref _settings.LimitsAtDeletion;

    /// <summary>Whether any source has paused the queue, so that no runs are leased.</summary>
    public bool IsPaused => IsPausedByOperator || KeySettings is { IsQueuePaused: true };

    public ref bool IsPausedByOperator => ref _settings.IsPaused;

    /// <summary>A human-readable reason for the operator's pause; empty if there is no such pause.</summary>
    public ref string PauseNote => ref _settings.PauseNote;

    /// <summary>See <see cref="PutQueue.MaxHandlerPauseMs"/>.</summary>
    public long MaxHandlerPauseMs { get; set; }

    public long EffectiveMaxHandlerPauseMs =>
        MaxHandlerPauseMs > 0 ? MaxHandlerPauseMs : Engine.Limits.DefaultMaxHandlerPauseMs;

    /// <summary>The overrides and pauses; null if there are none. <see cref="KeySettingsTable"/> sets it.</summary>
    public QueueKeySettings? KeySettings { get; set; }

    /// <summary>
    /// Read-only access to the queue's row. Prefer it for reads, because the writable properties trigger copy-on-write
    /// while a snapshot is in progress.
    /// </summary>
    public ref readonly QueueRow ReadOnlyRow => ref rows.GetReadOnly((int)Number - 1);

    // The number of runs in each state. Expired is a cumulative total; the others are current counts.
    public ref long ScheduledCount => ref WritableRow.ScheduledCount;
    public ref long ReadyCount => ref WritableRow.ReadyCount;
    public ref long LeasedCount => ref WritableRow.LeasedCount;
    public ref long ExpiredCount => ref WritableRow.ExpiredCount;

    /// <summary>
    /// The number of ready runs that cannot be leased because of their fairness key's limit, order or pause.
    /// </summary>
    public ref long KeyThrottledRunCount => ref WritableRow.KeyThrottledRunCount;

    /// <summary>The number of attempts that have failed since the last success.</summary>
    public ref long ConsecutiveFailures => ref WritableRow.ConsecutiveFailures;

    /// <summary>The most recently failed run; 0 if a run has succeeded since.</summary>
    public ref long LastFailedRunSeq => ref WritableRow.LastFailedRunSeq;

    /// <summary>When a run last succeeded after many consecutive failures; 0 for never.</summary>
    public ref long FailureStreakEndedAtMs => ref WritableRow.FailureStreakEndedAtMs;

    /// <summary>The number of live runs whose last attempt failed.</summary>
    public ref long LiveFailedCount => ref WritableRow.LiveFailedCount;

    public ref RateLimiter LeaseRateLimiter => ref WritableRow.LeaseRateLimiter;

    /// <summary>Sessions that recently completed a run from this queue successfully.</summary>
    public ref SessionActivity RecentSuccessSessions => ref WritableRow.RecentSuccessSessions;

    /// <summary>Sessions recently opened for this queue.</summary>
    public ref SessionActivity RecentlyOpenedSessions => ref WritableRow.RecentlyOpenedSessions;

    /// <summary>The number of open sessions that pull from this queue.</summary>
    public ref int SessionCount => ref WritableRow.SessionCount;

    /// <summary>The number of schedules whose jobs go to this queue.</summary>
    public ref int ScheduleCount => ref WritableRow.ScheduleCount;

    /// <summary>The number of follow-up jobs that are still pending for this queue's finished jobs.</summary>
    public ref int PendingFollowUpCount => ref WritableRow.PendingFollowUpCount;

    /// <summary>
    /// Finished runs or old schedule revisions may refer to the queue until this time, on the steady clock.
    /// </summary>
    public long RetainUntilMs => ReadOnlyRow.RetainUntilMs;

    public void ExtendRetentionTo(long ms) => WritableRow.RetainUntilMs = Math.Max(WritableRow.RetainUntilMs, ms);

    /// <summary>Records the queue's most recent session that has a stored session record.</summary>
    /// <param name="session">The session's internal number.</param>
    /// <param name="nextIdleRecordMs">
    /// Rate-limits records of sessions that never held a lease: the earliest steady clock time at which the next one
    /// may be stored.
    /// </param>
    public void SetLastRecordedSession(uint session, long nextIdleRecordMs) =>
        (WritableRow.LastRecordedSession, WritableRow.NextIdleSessionRecordMs) = (session, nextIdleRecordMs);

    /// <summary>The head of the linked list of skipped-run subqueues; 0 or less if the list is empty.</summary>
    public ref int FirstSkippedSubqueueSlot => ref WritableRow.FirstSkippedSubqueueSlot;

    /// <summary>The time when the queue's rate limit allows the next lease; 0 if the queue is not throttled.</summary>
    public ref long ThrottledUntilMs => ref WritableRow.ThrottledUntilMs;

    /// <summary>How many ready runs could be leased now, given enough workers.</summary>
    public long LeasableCount
    {
        get
        {
            ref readonly var row = ref ReadOnlyRow;
            if (IsPaused || row.ThrottledUntilMs > 0)
            {
                return 0;
            }

            var maxConcurrency = Limits.WholeQueue.MaxConcurrency;
            var capacity = maxConcurrency == 0 ? long.MaxValue : Math.Max(0, maxConcurrency - row.LeasedCount);
            return Math.Min(row.ReadyCount - row.KeyThrottledRunCount, capacity);
        }
    }

    /// <summary>Sequence number of this queue's newest outcome.</summary>
    public ref long LastOutcomeNumber => ref WritableRow.LastOutcomeNumber;

    /// <summary>Outcomes up to this sequence number have been evicted.</summary>
    public ref long LastEvictedOutcome => ref WritableRow.LastEvictedOutcome;

    /// <summary>
    /// Dead runs that still have their payload, grouped by retention period; null until the first one is added.
    /// </summary>
    public List<DeadRuns>? DeadRunLists { get; private set; }

    /// <summary>
    /// The number of runs that one fairness key may lease in its round-robin turn, chosen so that they add up to about
    /// <see cref="Engine.Limits.FairnessTimeSliceMs"/> of run time.
    /// </summary>
    public int RunsPerFairnessTurn => (int)Math.Clamp(
        Engine.Limits.FairnessTimeSliceMs * 1_000L / Math.Max(1, ReadOnlyRow.MeanRunUs), 1,
        Engine.Limits.MaxRunsPerFairnessTurn);

    public ref PriorityBand this[int priority] => ref WritableRow.BandsByPriority[priority];

    // Queue IDs are 1-based and slots are 0-based. Rows are never removed, so the mapping is fixed.
    private ref QueueRow WritableRow => ref rows[(int)Number - 1];

    /// <summary>Takes over a deleted queue's settings, except for its limits and its pause.</summary>
    public void CopySettingsFrom(QueueState deleted)
    {
        Settings = deleted.Settings with { PurgeAtMs = 0, IsPaused = false, PauseNote = "" };
        LimitsAtDeletion = default;
        MaxHandlerPauseMs = deleted.MaxHandlerPauseMs;
    }

    /// <summary>The settings of the runs with this key hash, which a collision may have replaced by the next.</summary>
    public KeySettingsRow GetKeySettings(long keyHash) => KeySettings is { } settings && keyHash != 0
        ? settings.Find(keyHash) ?? settings.Find(JobIds.GetPreviousKeyHash(keyHash)) ?? KeySettingsRow.Empty
        : KeySettingsRow.Empty;

    public RunLimit GetKeyLimit(long keyHash) =>
        KeySettings is null ? Limits.PerKey : GetKeySettings(keyHash).Override.GetEffectiveLimit(Limits.PerKey);

    /// <summary>False only if no priority has a weighted band.</summary>
    public bool MayHaveWeightedBands => _weightedBands is not null;

    public WeightedBand? FindWeightedBand(int priority) => _weightedBands?[priority];

    public void SetWeightedBand(int priority, WeightedBand? band) =>
        (_weightedBands ??= new WeightedBand?[Engine.Limits.PriorityCount])[priority] = band;

    public ref PriorityBand GetOrCreateBand(int priority, PagedTable<SubqueueRow> subqueues)
    {
        ref var band = ref this[priority];
        if (!band.IsCreated)
        {
            band = new PriorityBand(subqueues, priority);
        }

        return ref band;
    }

    /// <summary>
    /// Gets or creates the list of dead runs with the given retention. A queue has several such lists if its retention
    /// setting has changed.
    /// </summary>
    public DeadRuns GetOrCreateDeadRuns(int hours, ChunkPool pool)
    {
        DeadRunLists ??= [];
        var dead = DeadRunLists.Find(each => each.RetentionHours == hours);
        if (dead is null)
        {
            dead = new DeadRuns(pool, hours);
            DeadRunLists.Add(dead);
        }

        return dead;
    }

    /// <summary>Adjusts the run count for a state. The change may be negative.</summary>
    public void AdjustRunCount(RunState state, int delta)
    {
        ref var row = ref WritableRow;
        switch (state)
        {
            case RunState.Scheduled:
                row.ScheduledCount += delta;
                break;
            case RunState.Ready:
                row.ReadyCount += delta;
                break;
            case RunState.Leased:
                row.LeasedCount += delta;
                break;
            case RunState.Succeeded:
                row.SucceededCount += delta;
                break;
            case RunState.Dead:
                row.DeadCount += delta;
                break;
            case RunState.Cancelled:
                row.CancelledCount += delta;
                break;
            case RunState.Expired:
                row.ExpiredCount += delta;
                break;
            case RunState.Unknown:
                row.UnknownOutcomeCount += delta;
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(state), state, "Queues do not count this state.");
        }

        Invariant.Holds(row.ScheduledCount >= 0);
        Invariant.Holds(row.ReadyCount >= 0);
        Invariant.Holds(row.LeasedCount >= 0);
    }

    /// <summary>
    /// Adds the duration of successful runs to the queue's moving average, in which recent samples weigh more.
    /// </summary>
    public void RecordRunTime(long runTimeUs, int runs)
    {
        ref var row = ref WritableRow;
        for (; runs > 0 && row.MeanRunUs != runTimeUs; runs--)
        {
            row.MeanRunUs += (runTimeUs - row.MeanRunUs) / 16;
        }
    }

    public QueueView ToView()
    {
        ref readonly var row = ref ReadOnlyRow;
        return new QueueView(
            Number, NamespaceNumber, Name, row.ScheduledCount, row.ReadyCount, row.LeasedCount, DefaultPolicy)
        {
            SucceededCount = row.SucceededCount,
            DeadCount = row.DeadCount,
            CancelledCount = row.CancelledCount,
            ExpiredCount = row.ExpiredCount,
            UnknownOutcomeCount = row.UnknownOutcomeCount,
            KeyThrottledRunCount = row.KeyThrottledRunCount,
            ConsecutiveFailures = row.ConsecutiveFailures,
            LastFailedRunSeq = row.LastFailedRunSeq,
            FailureStreakEndedAtMs = row.FailureStreakEndedAtMs,
            FailedCount = row.FailedCount,
            Limits = Limits,
            DeclaredLimits = Limits.WithLimitsFrom(~DeclaredLimitKinds, default),
            Retention = Retention,
            PriorityAgingMs = PriorityAgingMs,
            Ordering = Ordering,
            BlockedKeyCount = row.BlockedKeyCount,
            IsPaused = IsPaused,
            PauseNote = PauseNote,
            MaxHandlerPauseMs = MaxHandlerPauseMs,
            IsDeleted = PurgeAtMs != 0,
            ScheduleCount = row.ScheduleCount,
            PendingFollowUpCount = row.PendingFollowUpCount,
            SessionCount = row.SessionCount,
            LastSessionNumber = row.SessionCount > 0
                ? row.RecentlyOpenedSessions.LatestSessionId
                : row.LastRecordedSession,
        };
    }
}
