namespace Sched.Engine;

/// <summary>Queries namespaces and their limits.</summary>
public sealed class NamespaceQueries
{
    private const int LargePayloadBytesLog2 = 16;

    private readonly ApplyContext _applyContext;
    private readonly QueueTable _queues;
    private readonly VersionTable _keyVersions;
    private readonly AnswerTable _answers;

    internal NamespaceQueries(ApplyContext entry, QueueTable queues, VersionTable keyVersions, AnswerTable answers) =>
        (_applyContext, _queues, _keyVersions, _answers) = (entry, queues, keyVersions, answers);

    /// <summary>The names of all namespaces, in order.</summary>
    public IReadOnlyList<string> Names => [.. _queues.Namespaces.Select(static ns => ns.Name)];

    /// <summary>Namespaces that are at their job limit, or have no capacity for a payload of 64 KiB.</summary>
    public IReadOnlyList<string> NamesAtQuota =>
    [
        .. _queues.Namespaces
            .Where(static ns => ns.CheckJobQuota(LargePayloadBytesLog2) != ResultCode.Done)
            .Select(static ns => ns.Name),
    ];

    /// <summary>Lists the namespaces in which a quota has skipped a schedule's run, each with that quota.</summary>
    /// <param name="withinMs">How long ago the last skip may have been.</param>
    public IReadOnlyList<(string Name, ResultCode Quota)> ListWithQuotaSkippedRuns(long withinMs) =>
    [
        .. _queues.Namespaces
            .Where(ns => ns.LastRunSkippedByQuota.Quota != ResultCode.Done
                && _applyContext.SteadyMs - ns.LastRunSkippedByQuota.AtMs < withinMs)
            .Select(static ns => (ns.Name, ns.LastRunSkippedByQuota.Quota)),
    ];

    /// <summary>What each namespace occupies on every node.</summary>
    public NamespaceAccount[] ListAccounts() =>
        [.. _queues.Namespaces.Select(ns => ns.GetAccount(_applyContext.SteadyMs))];

    /// <summary>The quota that has no room for a job of this size; Done for none.</summary>
    public ResultCode CheckJobQuota(string name, int sizeBytesLog2) =>
        _queues.TryFindNamespace(name, out var ns) ? ns.CheckJobQuota(sizeBytesLog2) : ResultCode.Done;

    /// <summary>Whether an earlier try of a call has got a final answer for a job that was not created.</summary>
    public bool HasAnswer(uint ns, long call, in NewJob job) => _answers.Find(ns, call, in job) is not null;

    public bool TryGetNumber(string name, out uint number)
    {
        var isKnown = _queues.TryFindNamespace(name, out var ns);
        number = ns?.Number ?? 0;
        return isKnown;
    }

    /// <summary>Whether an owner's version of a unique key is retained.</summary>
    public bool HasKeyVersion(string ns, ReadOnlySpan<byte> key, long owner) =>
        _queues.TryFindNamespace(ns, out var namespaceState)
        && !_keyVersions.NeedsNewRow(_keyVersions.CreateKeyStamp(namespaceState, key, version: 1, owner));

    /// <summary>Whether an owner's version of a schedule name is retained.</summary>
    public bool HasScheduleVersion(string ns, ReadOnlySpan<byte> name, long owner) =>
        _queues.TryFindNamespace(ns, out var namespaceState)
        && !_keyVersions.NeedsNewRow(_keyVersions.CreateScheduleStamp(namespaceState, name, version: 1, owner));

    public string GetName(uint number) => _queues.GetNamespace(number).Name;

    /// <summary>The name under which the audit log shows a namespace, which may have been deleted.</summary>
    public string GetAuditName(uint number) =>
        GetName(number) + (_queues.GetNamespace(number).IsDeleted ? AuditRow.DeletedSuffix : "");

    public NamespaceView? Find(string name)
    {
        if (!_queues.TryFindNamespace(name, out var ns))
        {
            return null;
        }

        var (scheduled, ready, leased, failed, dead, unknown) = (0L, 0L, 0L, 0L, 0L, 0L);
        foreach (var number in ns.QueueNumbersByName.Values)
        {
            ref readonly var queue = ref _queues[number].ReadOnlyRow;
            scheduled += queue.ScheduledCount;
            ready += queue.ReadyCount;
            leased += queue.LeasedCount;
            failed += queue.FailedCount;
            dead += queue.DeadCount;
            unknown += queue.UnknownOutcomeCount;
        }

        return new NamespaceView(ns.Name, ns.Quotas)
        {
            QueueCount = ns.QueueNumbersByName.Count,
            DeletedQueueCount = ns.DeletedQueueCount,
            ScheduleCount = ns.ScheduleCount,
            LiveJobCount = ns.LiveJobCount,
            PendingFollowUpCount = ns.PendingFollowUpCount,
            UsedQuotaBytes = ns.UsedQuotaBytes,
            SessionCount = ns.SessionCount,
            ScheduledCount = scheduled,
            ReadyCount = ready,
            LeasedCount = leased,
            FailedCount = failed,
            DeadCount = dead,
            UnknownOutcomeCount = unknown,
            Stats = _queues.GetStatsTable(PeriodOwner.Namespace).GetView(ns.Number),
        };
    }

    /// <summary>The mean size of a namespace's unfinished jobs in bytes, each rounded up to a power of two.</summary>
    public long GetMeanJobBytes(uint ns) =>
        _queues.GetNamespace(ns) is { LiveJobCount: > 0 } state ? state.PayloadBytes / state.LiveJobCount : 0;

    /// <summary>A namespace's limits, or the defaults if it does not exist.</summary>
    public NamespaceLimits GetLimits(string ns) =>
        _queues.TryFindNamespace(ns, out var namespaceState) ? namespaceState.Quotas : NamespaceLimits.Default;

    /// <summary>
    /// Returns a namespace's minimum interval between schedule occurrences in ms, or the default if the namespace does
    /// not exist.
    /// </summary>
    public long GetMinScheduleIntervalMs(string ns) => _queues.TryFindNamespace(ns, out var namespaceState)
        ? namespaceState.MinScheduleIntervalMs
        : Limits.DefaultMinScheduleIntervalMs;
}
