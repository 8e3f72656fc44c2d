using System.Text;

namespace Sched.Engine;

/// <summary>
/// The overrides and pauses of all queues. It only stores and counts them: change them through
/// <see cref="LimitUpdater"/>, which applies them to the runs that wait.
/// </summary>
internal sealed class KeySettingsTable(ApplyContext entry, QueueTable queues) : ISnapshotPart
{
    // Every queue that has settings, by the end of its first pause.
    private readonly SortedSet<(long AtMs, uint Queue)> _queuesByPauseEnd = [];

    private long _quotaKeyCount;
    private long _handlerPausedKeyCount;

    /// <summary>When the first pause ends; <see cref="long.MaxValue"/> for never.</summary>
    public long NextPauseEndMs => _queuesByPauseEnd.Count > 0 ? _queuesByPauseEnd.Min.AtMs : long.MaxValue;

    /// <summary>The queue whose pause ends at <see cref="NextPauseEndMs"/>.</summary>
    public QueueState NextResumingQueue => queues[_queuesByPauseEnd.Min.Queue];

    /// <summary>
    /// Whether another key may get an override, or a pause by an operator or an application. An operator's pause has
    /// its own limit, so that an application cannot prevent it by using up the quota. Only the keys beyond the quota
    /// count toward the namespace's share of that limit.
    /// </summary>
    public bool HasQuotaForKey(NamespaceState ns, bool isOperatorPause) => isOperatorPause
        ? SharedCapacity.Allows(
            entry.Rules, Limits.MaxKeySettingsForOperatorPause, _quotaKeyCount, CountKeysBeyondQuota(ns))
        : ns.KeyOverrideCount < ns.Quotas.KeyOverrides && SharedCapacity.AllowsWithReserve(
            entry.Rules, Limits.MaxKeySettings, _quotaKeyCount, ns.KeyOverrideCount);

    public bool HasCapacityForHandlerPause(NamespaceState ns) =>
        ns.HandlerPausedKeyCount < Limits.MaxHandlerPausedKeysPerNamespace
        && SharedCapacity.Allows(
            entry.Rules, Limits.MaxHandlerPausedKeys, _handlerPausedKeyCount, ns.HandlerPausedKeyCount);

    /// <summary>A key's row, which is empty if the key has no settings. An empty key means the whole queue.</summary>
    public KeySettingsRow Get(QueueState queue, ReadOnlySpan<byte> key)
    {
        var keyHash = key.IsEmpty ? 0 : JobIds.ComputeKeyHash(entry.HashKey, queue.Number, key);
        return queue.KeySettings?.Find(keyHash) ?? new KeySettingsRow(keyHash, Encoding.UTF8.GetString(key));
    }

    public KeySettingsRow Get(QueueState queue, string key) => Get(queue, Encoding.UTF8.GetBytes(key));

    public void Put(QueueState queue, KeySettingsRow row)
    {
        entry.XorIntoStateHash(ComputeStateHash(queue));
        Store(queue, row);
        entry.XorIntoStateHash(ComputeStateHash(queue));
    }

    public void RemoveAll(QueueState queue)
    {
        entry.XorIntoStateHash(ComputeStateHash(queue));
        Detach(queue);
    }

    /// <summary>After a clock rewind, shortens the handlers' pauses that now exceed their queue's maximum.</summary>
    public void CapHandlerPauses()
    {
        foreach (var queue in _queuesByPauseEnd.Select(each => queues[each.Queue]).ToArray())
        {
            var latest = new PauseView(PauseSource.Handler, entry.ClockMs + queue.EffectiveMaxHandlerPauseMs, "");
            foreach (var row in queue.KeySettings!.RowsByPauseEnd
                .Where(each => each.GetPause(PauseSource.Handler).UntilMs > latest.UntilMs).ToArray())
            {
                Put(queue, row.WithPause(latest));
            }
        }
    }

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.SerializeList(_queuesByPauseEnd.Select(static each => each.Queue).ToArray(), 0U, SerializeQueue);

    private static long CountKeysBeyondQuota(NamespaceState ns) =>
        Math.Max(0, ns.KeyOverrideCount - ns.Quotas.KeyOverrides);

    private uint SerializeQueue(ref SnapshotFields fields, uint queue)
    {
        var number = fields.Serialize(queue);
        fields.SerializeImmutable(
            fields.IsReading ? null : queues[number].KeySettings!.Rows, KeySettingsRow.Empty, KeySettingsRow.Serialize,
            row => Store(queues[number], row));
        return number;
    }

    private void Store(QueueState queue, KeySettingsRow row)
    {
        var settings = Detach(queue) ?? new QueueKeySettings();
        settings.Put(row);
        if (settings.Rows.Count > 0)
        {
            queue.KeySettings = settings;
            _queuesByPauseEnd.Add((settings.NextPauseEndMs, queue.Number));
            AdjustCounts(queue, settings, 1);
        }
    }

    // Takes a queue's settings out of the queue, the counts and the timers.
    private QueueKeySettings? Detach(QueueState queue)
    {
        var settings = queue.KeySettings;
        if (settings is not null)
        {
            queue.KeySettings = null;
            _queuesByPauseEnd.Remove((settings.NextPauseEndMs, queue.Number));
            AdjustCounts(queue, settings, -1);
        }

        return settings;
    }

    private void AdjustCounts(QueueState queue, QueueKeySettings settings, int sign)
    {
        var ns = queues.GetNamespace(queue.NamespaceNumber);
        ns.KeyOverrideCount += sign * settings.QuotaKeyCount;
        _quotaKeyCount += sign * settings.QuotaKeyCount;
        ns.HandlerPausedKeyCount += sign * settings.HandlerPausedKeyCount;
        _handlerPausedKeyCount += sign * settings.HandlerPausedKeyCount;
    }

    private static ulong ComputeStateHash(QueueState queue) =>
        queue.KeySettings is { } settings ? HashMixer.Combine(queue.Number, settings.StateHash) : 0;
}
