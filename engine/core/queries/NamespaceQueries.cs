using System.Numerics;

namespace Sched.Engine;

/// <summary>Queries namespaces and their limits.</summary>
public sealed class NamespaceQueries
{
    private readonly ApplyContext _entry;
    private readonly QueueTable _queues;

    internal NamespaceQueries(ApplyContext entry, QueueTable queues) => (_entry, _queues) = (entry, queues);

    /// <summary>The names of all namespaces, in order.</summary>
    public IReadOnlyList<string> Names => [.. _queues.Namespaces.Select(static space => space.Name)];

    /// <summary>Namespaces that are at their job limit, or have no capacity for a large payload.</summary>
    public IReadOnlyList<string> Full =>
    [
        .. _queues.Namespaces
            .Where(static space => space.CapacityForJob(BitOperations.Log2(Limits.PayloadBytesMax)) != ResultCode.Done)
            .Select(static space => space.Name),
    ];

    /// <summary>Lists the namespaces in which a quota has skipped a schedule's run, each with that quota.</summary>
    /// <param name="withinMs">How long ago the last skip may have been.</param>
    public IReadOnlyList<(string Name, ResultCode Quota)> WithSkippedRuns(long withinMs) =>
    [
        .. _queues.Namespaces
            .Where(space => space.LastSkip.Quota != ResultCode.Done && _entry.SteadyMs - space.LastSkip.AtMs < withinMs)
            .Select(static space => (space.Name, space.LastSkip.Quota)),
    ];

    public bool TryGet(string name, out uint number)
    {
        var isKnown = _queues.TryFindNamespace(name, out var space);
        number = space?.Number ?? 0;
        return isKnown;
    }

    /// <summary>Whether an owner's version of a unique key is retained.</summary>
    public bool HasKeyVersion(string space, ReadOnlySpan<byte> key, long owner) =>
        _queues.TryFindNamespace(space, out var known)
        && !_queues.Versions.IsNew(_queues.Versions.StampForKey(known, key, version: 1, owner));

    /// <summary>Whether an owner's version of a schedule name is retained.</summary>
    public bool HasScheduleVersion(string space, ReadOnlySpan<byte> name, long owner) =>
        _queues.TryFindNamespace(space, out var known)
        && !_queues.Versions.IsNew(_queues.Versions.StampForSchedule(known, name, version: 1, owner));

    public string NameOf(uint number) => _queues.Namespace(number).Name;

    public NamespaceView? Find(string name)
    {
        if (!_queues.TryFindNamespace(name, out var space))
        {
            return null;
        }

        var (scheduled, ready, leased, failed, dead, unknown) = (0L, 0L, 0L, 0L, 0L, 0L);
        foreach (var number in space.Queues.Values)
        {
            ref readonly var queue = ref _queues[number].ReadOnlyRow;
            scheduled += queue.Scheduled;
            ready += queue.Ready;
            leased += queue.Leased;
            failed += queue.Failed;
            dead += queue.Dead;
            unknown += queue.Unknown;
        }

        return new NamespaceView(space.Name, space.Quotas)
        {
            Queues = space.Queues.Count,
            KeptQueues = space.KeptQueues,
            Schedules = space.Schedules,
            LiveJobs = space.LiveJobs,
            FollowUps = space.FollowUps,
            PayloadBytes = space.UsedBytes,
            Sessions = space.Sessions,
            Scheduled = scheduled,
            Ready = ready,
            Leased = leased,
            Failed = failed,
            Dead = dead,
            Unknown = unknown,
            Stats = _queues.StatsOf(PeriodOwner.Namespace).ViewOf(space.Number),
        };
    }

    /// <summary>A namespace's limits, or the defaults if it does not exist.</summary>
    public NamespaceLimits LimitsOf(string space) =>
        _queues.TryFindNamespace(space, out var known) ? known.Quotas : NamespaceLimits.Default;

    /// <summary>
    /// Returns a namespace's minimum interval between schedule occurrences in ms, or the default if the namespace does
    /// not exist.
    /// </summary>
    public long ScheduleIntervalMs(string space) => _queues.TryFindNamespace(space, out var known)
        ? known.ScheduleIntervalMs
        : Limits.ScheduleIntervalMsDefault;
}
