namespace Sched.Engine;

/// <summary>
/// State shared by all engine components: the cluster's identity and time, the digest, and the current log entry's
/// position, effects and work budget.
/// </summary>
internal sealed class ApplyContext : ISnapshotPart
{
    /// <summary>See <see cref="JobEngine.IsBootstrapped"/>.</summary>
    public bool IsBootstrapped { get; set; }

    public long EpochUnixMs { get; set; }

    public Guid ClusterId { get; set; }

    /// <summary>See <see cref="JobEngine.RequiresApiTokens"/>.</summary>
    public bool RequiresApiTokens { get; set; }

    public long LastAppliedIndex { get; private set; }

    public long LastAppliedTerm { get; private set; }

    /// <summary>The key for all hashes, generated at cluster bootstrap.</summary>
    public HashKey HashKey { get; set; }

    /// <summary>The feature level in effect: see <see cref="FeatureLevels"/>.</summary>
    public int FeatureLevel
    {
        get;
        set => (field, Rules) = (value, RuleTable.Of(value, _isLevel2Rc1));
    }

    /// <summary>The rules of the feature level.</summary>
    public Rules Rules { get; private set; }

    /// <summary>Set during the entry whose migration ends jobs, which its callers cannot have seen finished.</summary>
    public long? LastOutcomeBeforeMigration { get; set; }

    // A forward clock step larger than this starts a new era (see Era).
    private const long NewEraClockStepMs = 600_000;

    // The current log entry's timestamp.
    private long _entryTimestampMs;

    // See EntryHeader.IsLevel2Rc1.
    private bool _isLevel2Rc1;

    /// <summary>
    /// The highest log entry timestamp since the clock was last rewound, in ms since the cluster epoch.
    /// </summary>
    public long ClockMs { get; set; }

    /// <summary>
    /// The time of the current request, from which new work counts its delay, start deadline and maximum age. It is
    /// ahead of <see cref="ClockMs"/> only while the cluster is paused, when that clock stands at the backup's time.
    /// </summary>
    public long RequestTimeMs => IsClusterPaused ? Math.Clamp(_entryTimestampMs, ClockMs, Limits.MaxDueMs) : ClockMs;

    /// <summary>The net clock correction in ms: the sum of all forward steps minus the sum of all rewinds.</summary>
    public long ClockCorrectionMs { get; set; }

    /// <summary>
    /// A monotonic clock that excludes clock corrections. Leases, rate limits and retention use it, so that a
    /// correction cannot make them expire.
    /// </summary>
    public long SteadyMs => ClockMs - ClockCorrectionMs;

    /// <summary>When the current leader's term started, on <see cref="SteadyMs"/>.</summary>
    public long TermStartMs { get; set; }

    /// <summary>
    /// The number of times the clock was rewound. If a log entry carries a different count, its timestamp is ignored,
    /// so that entries proposed before a rewind cannot undo it.
    /// </summary>
    public int ClockRewindCount { get; set; }

    /// <summary>See <see cref="JobEngine.IsPaused"/>.</summary>
    public bool IsClusterPaused { get; set; }

    /// <summary>See <see cref="JobEngine.MaintenancePause"/>.</summary>
    public MaintenancePause? MaintenancePause { get; set; }

    /// <summary>
    /// The current era number. Each large clock correction starts a new era, so times computed within one era are
    /// consistent with each other.
    /// </summary>
    public int ClockEra { get; set; } = 1;

    /// <summary>The lowest run sequence number in this era.</summary>
    public long EraFirstRunSeq { get; set; }

    /// <summary>Sequence number of the last outcome before the current clock era.</summary>
    public long LastOutcomeBeforeEra { get; set; }

    /// <summary>The current entry's effects on workers, clients and the leader.</summary>
    public Effects Effects { get; private set; } = new();

    /// <summary>The caller of the command that is being applied.</summary>
    public string CallerName { get; set; } = "";

    /// <summary>The restrictions of the command that is being applied.</summary>
    public Restrictions CommandRestrictions { get; set; }

    /// <summary>Work units left for the current entry: see <see cref="Limits.MaxWorkUnitsPerEntry"/>.</summary>
    public int WorkUnitsLeft { get; private set; }

    /// <summary>
    /// The remaining byte budget for schedule runs in this log entry. A small command can write a lot, because each
    /// occurrence stores its own copy of the job. The last schedule processed may overshoot the budget.
    /// </summary>
    public long ScheduleRunBytesLeft { get; set; }

    /// <summary>Hash of all results, in order.</summary>
    public ulong ResultsHash { get; set; }

    /// <summary>An order-independent hash of the stored state: the XOR of each item's hash.</summary>
    public ulong StateHash { get; set; }

    public void BeginEntry(in EntryHeader header, Effects effects)
    {
        (LastAppliedIndex, LastAppliedTerm) = (header.Index, header.Term);
        LastOutcomeBeforeMigration = null;

        // A new leader's first entries may still carry the previous feature level.
        _isLevel2Rc1 = FeatureLevel < FeatureLevels.Version1 ? header.IsLevel2Rc1 : _isLevel2Rc1;
        FeatureLevel = Math.Max(FeatureLevel, header.FeatureLevel);
        ClockMs = header.ClockRewindCount == (byte)ClockRewindCount && !IsClusterPaused
            ? Math.Clamp(header.ClockMs, ClockMs, Limits.MaxDueMs)
            : ClockMs;
        _entryTimestampMs = header.ClockMs;
        WorkUnitsLeft = Limits.MaxWorkUnitsPerEntry;
        ScheduleRunBytesLeft = Limits.MaxSubmitBytes;
        Effects = effects;
        effects.Clear();
    }

    /// <param name="toMs">The new time, in the future.</param>
    /// <param name="lastSeq">Sequence number of the newest run.</param>
    /// <param name="lastOutcome">Sequence number of the newest outcome.</param>
    public void StepClockForward(long toMs, long lastSeq, long lastOutcome)
    {
        var byMs = toMs - ClockMs;
        Invariant.Holds(byMs >= 0);
        (ClockMs, ClockCorrectionMs) = (toMs, ClockCorrectionMs + byMs);
        if (byMs > NewEraClockStepMs)
        {
            BeginClockEra(lastSeq, lastOutcome);
        }
    }

    public void RewindClock(long byMs, long lastSeq, long lastOutcome)
    {
        Invariant.Holds(byMs > 0 && byMs <= ClockMs);
        (ClockMs, ClockCorrectionMs) = (ClockMs - byMs, ClockCorrectionMs - byMs);
        ClockRewindCount++;
        BeginClockEra(lastSeq, lastOutcome);
    }

    public void SpendWorkUnits(int units)
    {
        Invariant.Holds(units >= 0);
        WorkUnitsLeft = Math.Max(0, WorkUnitsLeft - units);
    }

    /// <summary>
    /// Spends work units, or returns false if the log entry has none left. Succeeds as long as at least one unit is
    /// left, even if more are requested.
    /// </summary>
    public bool TrySpendWorkUnits(int units)
    {
        var hasUnits = WorkUnitsLeft > 0;
        SpendWorkUnits(units);
        return hasUnits;
    }

    public void AddToResultsHash(ulong hash) => ResultsHash = HashMixer.Combine(ResultsHash, hash);

    /// <summary>Adds a state item's hash to the digest, or removes it if it was added before.</summary>
    public void XorIntoStateHash(ulong hash) => StateHash ^= hash;

    private void BeginClockEra(long lastSeq, long lastOutcome) =>
        (ClockEra, EraFirstRunSeq, LastOutcomeBeforeEra) = (ClockEra + 1, lastSeq + 1, lastOutcome);

    public void SerializeFields(ref SnapshotFields fields)
    {
        IsBootstrapped = fields.Serialize(IsBootstrapped);
        EpochUnixMs = fields.Serialize(EpochUnixMs);
        ClusterId = fields.Serialize(ClusterId);
        FeatureLevel = fields.Serialize(FeatureLevel);
        UnsupportedFormatException.ThrowIfUnsupported(FeatureLevel);
        RequiresApiTokens = fields.Serialize(RequiresApiTokens);
        LastAppliedIndex = fields.Serialize(LastAppliedIndex);
        LastAppliedTerm = fields.Serialize(LastAppliedTerm);
        HashKey = fields.Serialize(HashKey);
        IsClusterPaused = fields.Serialize(IsClusterPaused);
        ClockMs = fields.Serialize(ClockMs);
        ClockCorrectionMs = fields.Serialize(ClockCorrectionMs);
        ClockRewindCount = fields.Serialize(ClockRewindCount);
        ClockEra = fields.Serialize(ClockEra);
        EraFirstRunSeq = fields.Serialize(EraFirstRunSeq);
        LastOutcomeBeforeEra = fields.Serialize(LastOutcomeBeforeEra);
        TermStartMs = fields.Serialize(TermStartMs);
        ResultsHash = fields.Serialize(ResultsHash);
        StateHash = fields.Serialize(StateHash);

        // The section of 1.0.0-rc.1 ends here, and nothing else tells its snapshots from those of 1.0.0-rc.2.
        _isLevel2Rc1 = fields.IsReading ? fields.IsAtEnd : _isLevel2Rc1;
        Rules = RuleTable.Of(FeatureLevel, _isLevel2Rc1);
        if (Rules.HasMaintenancePause && fields.Serialize(MaintenancePause is not null))
        {
            var (sinceMs, note) = MaintenancePause ?? new(0, "");
            MaintenancePause = new(fields.Serialize(sinceMs), fields.Serialize(note));
        }
    }

    /// <summary>The due time that a client requested, given as an absolute time or a delay from now.</summary>
    public long ResolveDueMs(long dueMs, bool isDelay) =>
        isDelay && dueMs <= Limits.MaxDueMs ? RequestTimeMs + dueMs : dueMs;
}
