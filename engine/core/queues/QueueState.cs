using Sched.Wheel;

namespace Sched.Engine;

/// <summary>One queue: its policy, its ready runs by priority, and its counters.</summary>
internal sealed class QueueState(uint number, uint namespaceNumber, string name, PagedTable<QueueRow> rows)
{
    private QueueSettings _settings = QueueSettings.None;

    public uint Number { get; } = number;
    public uint Namespace { get; } = namespaceNumber;
    public string Name { get; } = name;

    public QueueSettings Settings
    {
        get => _settings;
        set
        {
            _settings = value;
            Defaults = value.Defaults;
        }
    }

    /// <summary>The default policy set by an operator. Unset fields fall back to built-in defaults.</summary>
    public RunPolicy Defaults
    {
        get => _settings.Defaults;
        set
        {
            _settings.Defaults = value;
            EffectivePolicy = value.WithDefaults(RunPolicy.Default);
        }
    }

    /// <summary>The policy for runs that specify no options.</summary>
    public RunPolicy EffectivePolicy { get; private set; } = RunPolicy.Default;

    public ref QueueLimits Limits => ref _settings.Limits;

    public ref RetentionPolicy History => ref _settings.History;

    /// <summary>See <see cref="QueueView.AgingMs"/>.</summary>
    public ref long AgingMs => ref _settings.AgingMs;

    public ref KeyOrdering Ordering => ref _settings.Ordering;

    /// <summary>The number of keys whose head is dead or unknown.</summary>
    public ref int BlockedKeys => ref Row.BlockedKeys;

    /// <summary>See <see cref="QueueSettings.Declared"/>.</summary>
    public ref LimitKinds Declared => ref _settings.Declared;

    /// <summary>See <see cref="QueueSettings.DeclaredBy"/>.</summary>
    public ref long DeclaredBy => ref _settings.DeclaredBy;

    /// <summary>
    /// For a deleted queue, when to check whether its history has expired; 0 if not deleted. Set to <see cref="Free"/>
    /// once the queue ID can be reused.
    /// </summary>
    public ref long PurgeAtMs => ref _settings.PurgeAtMs;

    public const long Free = -1;

    /// <summary>An operator has paused the queue, so no runs are leased.</summary>
    public ref bool IsPaused => ref _settings.IsPaused;

    /// <summary>A human-readable reason for the pause; empty if not paused.</summary>
    public ref string Note => ref _settings.Note;

    /// <summary>
    /// Read-only access to the queue's row. Prefer it for reads, because the writable properties trigger copy-on-write
    /// while a snapshot is in progress.
    /// </summary>
    public ref readonly QueueRow ReadOnlyRow => ref rows.Peek((int)Number - 1);

    // The number of runs in each state. Expired is a cumulative total; the others are current counts.
    public ref long Scheduled => ref Row.Scheduled;
    public ref long Ready => ref Row.Ready;
    public ref long Leased => ref Row.Leased;
    public ref long Expired => ref Row.Expired;

    /// <summary>
    /// The number of ready runs that cannot be leased because of their fairness key's limit or order.
    /// </summary>
    public ref long Throttled => ref Row.Throttled;

    /// <summary>The number of attempts that have failed since the last success.</summary>
    public ref long ConsecutiveFailures => ref Row.ConsecutiveFailures;

    /// <summary>The most recently failed run; 0 if a run has succeeded since.</summary>
    public ref long LastFailed => ref Row.LastFailed;

    /// <summary>When a run last succeeded after many consecutive failures; 0 for never.</summary>
    public ref long RecoveredMs => ref Row.RecoveredMs;

    /// <summary>The number of live runs whose last attempt failed.</summary>
    public ref long LiveFailed => ref Row.LiveFailed;

    public ref RateLimiter Limiter => ref Row.Limiter;

    /// <summary>Sessions that recently completed a run from this queue successfully.</summary>
    public ref SessionActivity Successes => ref Row.Successes;

    /// <summary>Sessions recently opened for this queue.</summary>
    public ref SessionActivity Openings => ref Row.Openings;

    /// <summary>The number of open sessions that pull from this queue.</summary>
    public ref int Sessions => ref Row.Sessions;

    /// <summary>The number of schedules whose jobs go to this queue.</summary>
    public ref int Schedules => ref Row.Schedules;

    /// <summary>The number of follow-up jobs that are still pending for this queue's finished jobs.</summary>
    public ref int FollowUps => ref Row.FollowUps;

    /// <summary>
    /// Finished runs or old schedule revisions may refer to the queue until this time, on the steady clock.
    /// </summary>
    public long KeptMs => ReadOnlyRow.KeptMs;

    public void KeepUntil(long ms) => Row.KeptMs = Math.Max(Row.KeptMs, ms);

    /// <summary>Records the queue's most recent session that has a stored session record.</summary>
    /// <param name="session">The session's internal number.</param>
    /// <param name="nextIdleRecordMs">
    /// Rate-limits records of sessions that never held a lease: the earliest steady clock time at which the next one
    /// may be stored.
    /// </param>
    public void SetLastRecordedSession(uint session, long nextIdleRecordMs) =>
        (Row.LastRecordedSession, Row.NextIdleRecordMs) = (session, nextIdleRecordMs);

    /// <summary>The head of the linked list of skipped-run subqueues; 0 or less if the list is empty.</summary>
    public ref int FirstSkipped => ref Row.FirstSkipped;

    /// <summary>The time when the queue's rate limit allows the next lease; 0 if the queue is not throttled.</summary>
    public ref long ThrottledUntilMs => ref Row.ThrottledUntilMs;

    /// <summary>How many ready runs could be leased now, given enough workers.</summary>
    public long Grantable
    {
        get
        {
            ref readonly var row = ref ReadOnlyRow;
            if (IsPaused || row.ThrottledUntilMs > 0)
            {
                return 0;
            }

            var inFlightMax = Limits.All.MaxConcurrency;
            var capacity = inFlightMax == 0 ? long.MaxValue : Math.Max(0, inFlightMax - row.Leased);
            return Math.Min(row.Ready - row.Throttled, capacity);
        }
    }

    /// <summary>Sequence number of this queue's newest outcome.</summary>
    public ref long LastOutcome => ref Row.LastOutcome;

    /// <summary>Outcomes up to this sequence number have been evicted.</summary>
    public ref long OutcomeFloor => ref Row.OutcomeFloor;

    /// <summary>
    /// Dead runs that still have their payload, grouped by retention period; null until the first one is added.
    /// </summary>
    public List<DeadRuns>? DeadRuns { get; private set; }

    /// <summary>
    /// The number of runs that one fairness key may lease in its round-robin turn, chosen so that they add up to about
    /// <see cref="Engine.Limits.TurnMs"/> of run time.
    /// </summary>
    public int RunsPerTurn => (int)Math.Clamp(
        Engine.Limits.TurnMs * 1_000L / Math.Max(1, ReadOnlyRow.MeanRunUs), 1, Engine.Limits.Quantum);

    public ref PriorityBand this[int priority] => ref Row.Bands[priority];

    // Queue IDs are 1-based and slots are 0-based. Rows are never removed, so the mapping is fixed.
    private ref QueueRow Row => ref rows[(int)Number - 1];

    public ref PriorityBand BandOf(int priority, PagedTable<SubqueueRow> subqueues)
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
    public DeadRuns DeadRunsOf(int hours, ChunkPool pool)
    {
        DeadRuns ??= [];
        var dead = DeadRuns.Find(each => each.Hours == hours);
        if (dead is null)
        {
            dead = new DeadRuns(pool, hours);
            DeadRuns.Add(dead);
        }

        return dead;
    }

    /// <summary>Adjusts the run count for a state. The change may be negative.</summary>
    public void Count(RunState state, int change)
    {
        ref var row = ref Row;
        switch (state)
        {
            case RunState.Scheduled:
                row.Scheduled += change;
                break;
            case RunState.Ready:
                row.Ready += change;
                break;
            case RunState.Leased:
                row.Leased += change;
                break;
            case RunState.Succeeded:
                row.Succeeded += change;
                break;
            case RunState.Dead:
                row.Dead += change;
                break;
            case RunState.Cancelled:
                row.Cancelled += change;
                break;
            case RunState.Expired:
                row.Expired += change;
                break;
            case RunState.Unknown:
                row.Unknown += change;
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(state), state, "Queues do not count this state.");
        }

        Invariant.Holds(row.Scheduled >= 0);
        Invariant.Holds(row.Ready >= 0);
        Invariant.Holds(row.Leased >= 0);
    }

    /// <summary>
    /// Adds the duration of successful runs to the queue's moving average, in which recent samples weigh more.
    /// </summary>
    public void RecordRunTime(long us, int runs)
    {
        ref var row = ref Row;
        for (; runs > 0 && row.MeanRunUs != us; runs--)
        {
            row.MeanRunUs += (us - row.MeanRunUs) / 16;
        }
    }

    /// <summary>
    /// Frees all tickets of a queue that has no ready runs. Any tickets still in such a queue are stale, left behind by
    /// runs that finished or moved.
    /// </summary>
    public void DropTickets(PagedTable<SubqueueRow> subqueues, ChunkPool pool)
    {
        Invariant.Holds(Ready == 0);
        Invariant.Holds(Throttled == 0);
        foreach (ref var band in Row.Bands[..])
        {
            if (band.IsCreated)
            {
                band.Clear(subqueues, pool);
            }
        }
    }

    public QueueView ToView()
    {
        ref readonly var row = ref ReadOnlyRow;
        return new QueueView(
            Number, Namespace, Name, row.Scheduled, row.Ready, row.Leased, Defaults)
        {
            Succeeded = row.Succeeded,
            Dead = row.Dead,
            Cancelled = row.Cancelled,
            Expired = row.Expired,
            Unknown = row.Unknown,
            Throttled = row.Throttled,
            ConsecutiveFailures = row.ConsecutiveFailures,
            LastFailed = row.LastFailed,
            RecoveredMs = row.RecoveredMs,
            Failed = row.Failed,
            Limits = Limits,
            DeclaredLimits = Limits.With(~Declared, default),
            History = History,
            AgingMs = AgingMs,
            Ordering = Ordering,
            BlockedKeys = row.BlockedKeys,
            IsPaused = IsPaused,
            Note = Note,
            IsDeleted = PurgeAtMs != 0,
            Schedules = row.Schedules,
            FollowUps = row.FollowUps,
            Sessions = row.Sessions,
            LastSession = row.Sessions > 0 ? row.Openings.Latest : row.LastRecordedSession,
        };
    }
}
