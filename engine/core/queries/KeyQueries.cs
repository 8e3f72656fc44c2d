namespace Sched.Engine;

/// <summary>Queries the overrides and pauses of fairness keys, and the pauses of queues.</summary>
public sealed class KeyQueries
{
    private readonly RunTable _runs;
    private readonly QueueTable _queues;
    private readonly ReadyRuns _readyRuns;
    private readonly KeySettingsTable _keySettings;

    internal KeyQueries(RunTable runs, QueueTable queues, ReadyRuns ready, KeySettingsTable keySettings) =>
        (_runs, _queues, _readyRuns, _keySettings) = (runs, queues, ready, keySettings);

    /// <summary>Describes any key. The empty key stands for jobs without a key, which have no settings.</summary>
    public KeyView Get(uint queue, string key) => CreateView(
        _queues[queue], key.Length == 0 ? KeySettingsRow.Empty : _keySettings.Get(_queues[queue], key));

    /// <summary>Lists the keys that have an override or a pause, in ordinal order.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="afterKey">The key to start after; empty for the first page.</param>
    /// <param name="count">How many keys to list.</param>
    public List<KeyView> List(uint queue, string afterKey, int count) => _queues[queue].KeySettings is { } settings
        ? [.. settings.ListAfter(afterKey).Take(count).Select(row => CreateView(_queues[queue], row))]
        : [];

    /// <summary>The pauses of a whole queue, ordered by source.</summary>
    public PauseView[] GetQueuePauses(uint queue)
    {
        var state = _queues[queue];
        var row = _keySettings.Get(state, "");
        if (!state.IsPausedByOperator)
        {
            return row.Pauses;
        }

        var timed = row.GetPause(PauseSource.Operator);
        var untilMs = timed.IsNone ? long.MaxValue : timed.UntilMs;
        return row.WithPause(new PauseView(PauseSource.Operator, untilMs, state.PauseNote)).Pauses;
    }

    /// <summary>Whether a live run's queue or key is paused.</summary>
    public bool IsRunPaused(long seq, uint queue) =>
        _queues[queue].IsPaused || _queues[queue].GetKeySettings(_readyRuns.Keys.GetHash(seq)).IsPaused;

    /// <summary>Whether a key from <see cref="Effects.PausedKeys"/> has a leased run.</summary>
    public bool HasLeases(uint queue, long keyHash) =>
        _readyRuns.Keys.TryFind(_queues[queue], keyHash, out var key) && key.LeasedCount > 0;

    /// <summary>Whether a key has reached a limit that its override sets.</summary>
    public bool IsHeldByOverride(uint queue, string key) =>
        _keySettings.Get(_queues[queue], key) is var settings
        && _readyRuns.Keys.TryFind(_queues[queue], settings.KeyHash, out var row)
        && !_readyRuns.Throttles.IsKeyWithinLimit(settings.Override.Limit, in row);

    /// <summary>The number of keys that count toward <see cref="NamespaceLimits.KeyOverrides"/>.</summary>
    public long CountOverrides(string ns) => _queues.TryFindNamespace(ns, out var state) ? state.KeyOverrideCount : 0;

    /// <summary>
    /// Lists each queue's oldest live run with more than <see cref="Limits.MaxFreeRateLimitedReturns"/> rate-limited
    /// acks.
    /// </summary>
    public IEnumerable<(uint Queue, long Seq)> ListPersistentlyRateLimited() => _runs.RateLimitedRuns.ListPersistent();

    private static KeyView CreateView(QueueState queue, KeySettingsRow row) => new(
        row.Key, row.Override, row.Override.GetEffectiveLimit(queue.Limits.PerKey), row.Override.EffectiveWeight,
        row.Pauses);
}
