using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>A queue: its settings, its ready runs in eight priority bands, and its run count per state.</summary>
internal sealed class ModelQueue(ModelNamespace space, string name)
{
    private readonly ModelBand[] _bands =
        [.. Enumerable.Range(0, Engine.Limits.PriorityCount).Select(_ => new ModelBand())];

    private readonly Dictionary<RunState, long> _counts = [];

    // The mean handler run time, which determines how many runs a fairness key gets per turn. The initial value gives
    // each key one run per turn.
    private long _meanRunUs = 100_000;

    public ModelNamespace Space => space;
    public string Namespace { get; } = space.Name;
    public string Name { get; } = name;
    public RunPolicy Defaults { get; set; } = RunPolicy.Default;
    public QueueLimits Limits { get; private set; }
    public RetentionPolicy History { get; set; }

    /// <summary>
    /// True if this queue has ever had per-key limits, ordering, or a key with an override or a pause. The model then
    /// cannot predict its next run.
    /// </summary>
    public bool HasHeldKeys { get; private set; }

    /// <summary>A run that has waited this long is treated as one priority higher; 0 disables aging.</summary>
    public long AgingMs { get; set; }

    /// <summary>The application that has declared each limit, by the limit's number.</summary>
    public Dictionary<int, long> Declared { get; } = [];

    /// <summary>The settings of each fairness key that has ever had any. The empty key is the whole queue.</summary>
    public SortedDictionary<string, ModelKeySettings> Settings { get; } = new(StringComparer.Ordinal);

    /// <summary>0 for the default.</summary>
    public long MaxHandlerPauseMs { get; set; }

    public long EffectiveMaxHandlerPauseMs => MaxHandlerPauseMs > 0 ? MaxHandlerPauseMs : 3_600_000;

    public bool IsPaused => Settings.GetValueOrDefault("") is { IsPaused: true };

    /// <summary>The note of the operator's pause.</summary>
    public string Note => SettingsOf("").Pauses.TryGetValue(PauseSource.Operator, out var pause) ? pause.Note : "";

    public bool IsDeleted { get; set; }
    public bool IsNamespaceDeleted => space.IsDeleted;

    /// <summary>The history of the queue and its schedules is retained until this time.</summary>
    public long KeptMs { get; private set; }

    /// <summary>Number of failed attempts since the last success.</summary>
    public int ConsecutiveFailures { get; set; }

    /// <summary>
    /// The time of each session's last success in this queue, by session number. The times exclude clock corrections.
    /// </summary>
    public Dictionary<uint, long> SucceededMs { get; } = [];

    /// <summary>When each session that serves this queue was opened, by session number.</summary>
    public Dictionary<uint, long> OpenedMs { get; } = [];

    /// <summary>
    /// The token bucket for the queue's rate limit. The buckets for the per-key rate limit are in KeyRates.
    /// </summary>
    public ModelRate Rate { get; set; } = new(default, 0);

    public Dictionary<string, ModelRate> KeyRates { get; } = [];

    /// <summary>The engine's internal queue number, learned from the first record that contains it.</summary>
    public uint? Number { get; set; }

    public long LastOutcome { get; set; }

    public ModelWork Work { get; } = new(space.Work);

    public bool HasReady => _bands.Any(band => !band.IsEmpty);

    public ModelOrder Order => field ??= new ModelOrder(this);

    public void SetOrdering(KeyOrdering ordering)
    {
        Order.Ordering = ordering;
        HasHeldKeys |= ordering != KeyOrdering.None;
    }

    public void KeepUntil(long ms) => KeptMs = Math.Max(KeptMs, ms);

    public void SetLimits(QueueLimits limits)
    {
        if (limits.PerKey.Rate != Limits.PerKey.Rate)
        {
            KeyRates.Clear();
        }

        Limits = limits;
        HasHeldKeys |= limits.PerKey != default;
    }

    public ModelKeySettings SettingsOf(string key) => Settings.GetValueOrDefault(key) ?? new ModelKeySettings();

    /// <summary>Like <see cref="SettingsOf"/>, but for adding a setting.</summary>
    public ModelKeySettings EditSettings(string key)
    {
        HasHeldKeys |= key.Length > 0;
        return Settings[key] = SettingsOf(key);
    }

    public void SetOverride(string key, KeyOverride keyOverride)
    {
        var rate = LimitOf(key).Rate;
        EditSettings(key).Override = keyOverride;
        if (LimitOf(key).Rate != rate)
        {
            KeyRates.Remove(key);
        }
    }

    /// <summary>Each limit that a key's override sets replaces the queue's per-key limit.</summary>
    public RunLimit LimitOf(string key)
    {
        var own = SettingsOf(key).Override.Limit;
        return new RunLimit(
            own.MaxConcurrency > 0 ? own.MaxConcurrency : Limits.PerKey.MaxConcurrency,
            own.Rate.IsSet ? own.Rate : Limits.PerKey.Rate);
    }

    public long Count(RunState state) => _counts.GetValueOrDefault(state);

    public void AddCount(RunState state, int change) => _counts[state] = Count(state) + change;

    /// <summary>From feature level 2, returned runs with a key go first, in their original order.</summary>
    public void AddReady(ModelRun run, bool isReturned, int featureLevel = FeatureLevels.Initial)
    {
        if (isReturned && run.Key.Length > 0 && featureLevel >= FeatureLevels.Version1)
        {
            _bands[run.Priority].AddInOriginalOrder(run);
        }
        else
        {
            _bands[run.Priority].Add(run, isReturned);
        }
    }

    /// <summary>
    /// Adds a run that may already be ready, at an unknown position. This happens when the engine has processed only
    /// some of the runs with the same due time.
    /// </summary>
    public void AddLoose(ModelRun run) => _bands[run.Priority].Loose.Add(run);

    /// <summary>
    /// Marks a run's queue position as unknown, because the engine may have skipped it while granting leases.
    /// </summary>
    public void PassOver(ModelRun run)
    {
        if (!_bands[run.Priority].Passed.Contains(run))
        {
            RemoveReady(run);
            run.StandAnywhere();
            _bands[run.Priority].Passed.Add(run);
            _bands[run.Priority].Twins.Add(run);
        }
    }

    public void SettleLoose()
    {
        foreach (var band in _bands.Where(band => band.Loose.Count > 0))
        {
            band.SettleLoose();
        }
    }

    public void RemoveReady(ModelRun run)
    {
        if (!_bands[run.Priority].Remove(run))
        {
            throw new InvalidOperationException($"{run} is ready but in no line; the model is wrong.");
        }
    }

    /// <summary>
    /// Returns whether the engine may grant this run next. The run must be first in the highest non-empty priority
    /// level. With aging, the level with the longest wait wins instead, where each priority step counts as one aging
    /// interval. A run with an unknown position is allowed if no run is known to precede it. If the queue has had
    /// per-key limits, any run is allowed; scenario tests cover that order.
    /// </summary>
    public bool MayBeNext(ModelRun run)
    {
        if (HasHeldKeys || run.HasTwin)
        {
            return true;
        }

        var band = _bands[run.Priority];
        var isFirst = AgingMs == 0
            ? _bands.Index().Where(other => !other.Item.HasNoLine).All(other => run.Priority < other.Index
                || (run.Priority == other.Index
                    && (!band.Loose.Contains(run) || run.ReadyMs <= other.Item.LatestMs)))
            : band.OldestMs is not { } oldestMs || _bands.Index().Where(other => !other.Item.HasNoLine).All(
                other => oldestMs + (run.Priority * AgingMs) <= other.Item.OldestMs + (other.Index * AgingMs)
                    || other.Item.OldestMs is null);
        return isFirst && (band.Loose.Contains(run) ? band.Returned.IsEmpty : band.Heads.Contains(run));
    }

    /// <summary>
    /// Updates the mean run time with that of a successful handler. The mean is used to size each fairness key's turn
    /// at about 100 ms of work.
    /// </summary>
    public void NoteRunTime(long us) => _meanRunUs += (us - _meanRunUs) / 16;

    /// <summary>Records that a run was granted. Throws if another key should have been served first.</summary>
    public void Serve(ModelRun run)
    {
        if (HasHeldKeys)
        {
            return;
        }

        if (run.HasTwin)
        {
            _bands[run.Priority].Forget(run.Key);
        }
        else
        {
            var runsPerTurn = (int)Math.Clamp(100_000 / Math.Max(1, _meanRunUs), 1, 16);
            _bands[run.Priority].Serve(run, runsPerTurn);
        }
    }

    /// <summary>True if the engine must grant a run from this queue to a session that has credit.</summary>
    public bool HasToGive => HasReady
        && !IsPaused
        && !HasHeldKeys
        && !Limits.WholeQueue.Rate.IsSet
        && (Limits.WholeQueue.MaxConcurrency == 0 || Count(RunState.Leased) < Limits.WholeQueue.MaxConcurrency);

    /// <summary>The runs that may be granted next.</summary>
    public IEnumerable<ModelRun> NextOnes() =>
        _bands.SelectMany(band => band.HasNoLine ? band.Loose : band.Loose.Concat(band.Heads)).Where(MayBeNext)
            .Concat(_bands.SelectMany(band => band.Twins));

    public override string ToString() => $"{Namespace}/{Name}";
}
