namespace Sched.Engine;

/// <summary>
/// State shared by all engine components: cluster time, the digest, and the current log entry's effects and work
/// budget.
/// </summary>
internal sealed class ApplyContext
{
    /// <summary>The key for all hashes, generated at cluster bootstrap.</summary>
    public HashKey HashKey { get; set; }

    /// <summary>The feature level in effect: see <see cref="FeatureLevels"/>.</summary>
    public int Level { get; set; }

    // A forward clock step larger than this starts a new era (see Era).
    private const long EraStepThresholdMs = 600_000;

    // The current log entry's timestamp.
    private long _entryMs;

    /// <summary>
    /// The highest log entry timestamp since the clock was last rewound, in ms since the cluster epoch.
    /// </summary>
    public long ClockMs { get; set; }

    /// <summary>
    /// The time of the current request, from which new work counts its delay, start deadline and maximum age. It is
    /// ahead of <see cref="ClockMs"/> only while the cluster is paused, when that clock stands at the backup's time.
    /// </summary>
    public long RequestMs => IsPaused ? Math.Clamp(_entryMs, ClockMs, Limits.DueMsMax) : ClockMs;

    /// <summary>The net clock correction in ms: the sum of all forward steps minus the sum of all rewinds.</summary>
    public long SteppedMs { get; set; }

    /// <summary>
    /// A monotonic clock that excludes clock corrections. Leases, rate limits and retention use it, so that a
    /// correction cannot make them expire.
    /// </summary>
    public long SteadyMs => ClockMs - SteppedMs;

    /// <summary>When the current leader's term started, on <see cref="SteadyMs"/>.</summary>
    public long TermStartMs { get; set; }

    /// <summary>
    /// The number of times the clock was rewound. If a log entry carries a different count, its timestamp is ignored,
    /// so that entries proposed before a rewind cannot undo it.
    /// </summary>
    public int Rewinds { get; set; }

    /// <summary>See <see cref="JobEngine.IsPaused"/>.</summary>
    public bool IsPaused { get; set; }

    /// <summary>
    /// The current era number. Each large clock correction starts a new era, so times computed within one era are
    /// consistent with each other.
    /// </summary>
    public int Era { get; set; } = 1;

    /// <summary>The lowest run sequence number in this era.</summary>
    public long EraFirstSeq { get; set; }

    /// <summary>Sequence number of the last outcome before the current clock era.</summary>
    public long OutcomeBeforeEra { get; set; }

    /// <summary>The current entry's effects on workers, clients and the leader.</summary>
    public Effects Effects { get; private set; } = new();

    /// <summary>The caller of the command that is being applied.</summary>
    public string Caller { get; set; } = "";

    /// <summary>The restrictions of the command that is being applied.</summary>
    public Restrictions Restrictions { get; set; }

    /// <summary>Work units left for the current entry: see <see cref="Limits.UnitsPerEntry"/>.</summary>
    public int UnitsLeft { get; private set; }

    /// <summary>
    /// The remaining byte budget for schedule runs in this log entry. A small command can write a lot, because each
    /// occurrence stores its own copy of the job. The last schedule processed may overshoot the budget.
    /// </summary>
    public long ScheduleBytesLeft { get; set; }

    /// <summary>Hash of all results, in order.</summary>
    public ulong ResultsHash { get; set; }

    /// <summary>An order-independent hash of the stored state: the XOR of each item's hash.</summary>
    public ulong StateHash { get; set; }

    public void Begin(in EntryHeader header, Effects effects)
    {
        // A new leader's first entries may still carry the previous feature level.
        Level = Math.Max(Level, header.Level);
        ClockMs = header.Rewinds == (byte)Rewinds && !IsPaused
            ? Math.Clamp(header.ClockMs, ClockMs, Limits.DueMsMax)
            : ClockMs;
        _entryMs = header.ClockMs;
        UnitsLeft = Limits.UnitsPerEntry;
        ScheduleBytesLeft = Limits.SubmitBytesMax;
        Effects = effects;
        effects.Clear();
    }

    /// <param name="toMs">The new time, in the future.</param>
    /// <param name="lastSeq">Sequence number of the newest run.</param>
    /// <param name="lastOutcome">Sequence number of the newest outcome.</param>
    public void Step(long toMs, long lastSeq, long lastOutcome)
    {
        var byMs = toMs - ClockMs;
        Invariant.Holds(byMs >= 0);
        (ClockMs, SteppedMs) = (toMs, SteppedMs + byMs);
        if (byMs > EraStepThresholdMs)
        {
            BeginEra(lastSeq, lastOutcome);
        }
    }

    public void Rewind(long byMs, long lastSeq, long lastOutcome)
    {
        Invariant.Holds(byMs > 0 && byMs <= ClockMs);
        (ClockMs, SteppedMs) = (ClockMs - byMs, SteppedMs - byMs);
        Rewinds++;
        BeginEra(lastSeq, lastOutcome);
    }

    public void Spend(int units)
    {
        Invariant.Holds(units >= 0);
        UnitsLeft = Math.Max(0, UnitsLeft - units);
    }

    /// <summary>
    /// Spends work units, or returns false if the log entry has none left. Succeeds as long as at least one unit is
    /// left, even if more are requested.
    /// </summary>
    public bool TrySpend(int units)
    {
        var hasUnits = UnitsLeft > 0;
        Spend(units);
        return hasUnits;
    }

    public void AddResult(ulong hash) => ResultsHash = HashMixer.Chain(ResultsHash, hash);

    /// <summary>Adds a state item's hash to the digest, or removes it if it was added before.</summary>
    public void ToggleStateHash(ulong hash) => StateHash ^= hash;

    private void BeginEra(long lastSeq, long lastOutcome) =>
        (Era, EraFirstSeq, OutcomeBeforeEra) = (Era + 1, lastSeq + 1, lastOutcome);

    public void SerializeFields(ref SnapshotFields fields)
    {
        HashKey = fields.Serialize(HashKey);
        IsPaused = fields.Serialize(IsPaused);
        ClockMs = fields.Serialize(ClockMs);
        SteppedMs = fields.Serialize(SteppedMs);
        Rewinds = fields.Serialize(Rewinds);
        Era = fields.Serialize(Era);
        EraFirstSeq = fields.Serialize(EraFirstSeq);
        OutcomeBeforeEra = fields.Serialize(OutcomeBeforeEra);
        TermStartMs = fields.Serialize(TermStartMs);
        ResultsHash = fields.Serialize(ResultsHash);
        StateHash = fields.Serialize(StateHash);
    }

    /// <summary>The due time that a client requested, given as an absolute time or a delay from now.</summary>
    public long DueOf(long dueMs, bool isDelay) =>
        isDelay && dueMs <= Limits.DueMsMax ? RequestMs + dueMs : dueMs;
}
