namespace Sched.Engine;

/// <summary>
/// Tracks which application builds declare each schedule set in code, in order of first appearance. Only the newest
/// running build may change the set's schedules. As a result, an old instance that restarts during an upgrade changes
/// nothing, and after a rollback the old build regains control.
/// </summary>
internal sealed class AppBuildTable(ApplyContext entry, QueueTable queues) : ISnapshotPart
{
    private const long StoppedSentinelMs = -1;

    // By namespace and name.
    private readonly SortedDictionary<string, SortedDictionary<string, Set>> _setsByNamespace =
        new(StringComparer.Ordinal);

    /// <summary>Whether an application has claimed the schedule set, with or without becoming its owner.</summary>
    public bool ContainsSet(string ns, string set) => FindSet(ns, set) is not null;

    /// <summary>The owner of a schedule set; 0 if it has none.</summary>
    public long GetSetOwner(string ns, string set) => FindSet(ns, set)?.Owner ?? 0;

    /// <summary>The opaque state that the server stored with a schedule set.</summary>
    public long[] GetSetState(string ns, string set) => FindSet(ns, set)?.State ?? [];

    /// <summary>
    /// Records that a process is running an application build or is shutting down. The result value is 1 if that build
    /// owns the schedule set.
    /// </summary>
    public Result ClaimSet(ClaimScheduleSet claim)
    {
        if (!queues.TryFindNamespace(claim.Namespace, out var ns))
        {
            return Result.FromCode(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(claim))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        var set = FindSet(claim.Namespace, claim.Set) ?? new Set(claim.Owner, [], []);
        if (claim.Owner != 0 && set.Owner != 0 && claim.Owner != set.Owner)
        {
            return Result.FromCode(ResultCode.NotYourSet);
        }

        if (set.Builds.Length == 0 && claim.IsStopping)
        {
            return Result.FromCode(ResultCode.Done);
        }

        if (set.Builds.Length == 0 && ReserveSetCapacity(ns, claim.Owner) is not ResultCode.Done and var rejection)
        {
            return Result.FromCode(rejection);
        }

        var builds = claim.IsStopping
            ? Array.ConvertAll(
                set.Builds, build => build.Id == claim.Build ? build.WithoutProcess(claim.Process) : build)
            : AddOrUpdateBuild(set.Builds, claim);
        var newest = Array.FindLastIndex(builds, IsBuildRunning);
        for (var i = newest + 1; i < builds.Length; i++)
        {
            // Mark the timed-out build as gone, so that a new leader term does not restart its timeout.
            builds[i] = builds[i] with { LastSeenMs = StoppedSentinelMs };
        }

        StoreSet(claim.Namespace, claim.Set, new Set(
            set.Owner == 0 ? claim.Owner : set.Owner,
            builds,
            claim.State.Length > 0 ? claim.State : set.State));
        return Result.FromCode(ResultCode.Done, newest >= 0 && builds[newest].Id == claim.Build ? 1 : 0);
    }

    /// <summary>Removes a namespace's sets, so that a recreated namespace does not inherit them.</summary>
    public void RemoveNamespaceSets(string ns) => _setsByNamespace.Remove(ns);

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.SerializeList<(string Space, string Name, Set Value)>(
            [.. _setsByNamespace.SelectMany(static ns => ns.Value.Select(set => (ns.Key, set.Key, set.Value)))],
            ("", "", new Set(0, [], [])),
            SerializeSet,
            set => StoreSet(set.Space, set.Name, set.Value));

    private static (string Space, string Name, Set Value) SerializeSet(
        ref SnapshotFields fields, (string Space, string Name, Set Value) set) => (
        fields.Serialize(set.Space),
        fields.Serialize(set.Name),
        new Set(
            fields.Serialize(set.Value.Owner),
            fields.SerializeList(
                set.Value.Builds,
                new AppBuild("", 0, []),
                static (ref fields, build) => new(
                    fields.Serialize(build.Id),
                    fields.Serialize(build.LastSeenMs),
                    fields.SerializeList(
                        build.Processes,
                        default,
                        static (ref fields, process) => new Process(
                            fields.Serialize(process.Id), fields.Serialize(process.SeenMs))))),
            fields.SerializeList(set.Value.State, 0L, static (ref fields, number) => fields.Serialize(number))));

    private Set? FindSet(string ns, string name) =>
        _setsByNamespace.TryGetValue(ns, out var sets) && sets.TryGetValue(name, out var set) ? set : null;

    private void StoreSet(string ns, string name, Set set)
    {
        if (!_setsByNamespace.TryGetValue(ns, out var sets))
        {
            _setsByNamespace[ns] = sets = new(StringComparer.Ordinal);
        }

        sets[name] = set;
    }

    // Counts a new set. In a full namespace, it replaces the first set of the same owner that no running build claims.
    // Another owner's set is never evicted, because the caller could then claim it.
    private ResultCode ReserveSetCapacity(NamespaceState ns, long owner)
    {
        var code = !ns.HasCapacityForSchedules(1) ? ResultCode.ScheduleQuota
            : ns.ScheduleSetCount >= Limits.MaxScheduleSetsPerNamespace ? ResultCode.TooManySets
            : ResultCode.Done;
        if (code == ResultCode.Done)
        {
            ns.ScheduleSetCount++;
            return code;
        }

        var sets = _setsByNamespace.GetValueOrDefault(ns.Name);
        var idleSetName =
            sets?.FirstOrDefault(set => set.Value.Owner == owner && !set.Value.Builds.Any(IsBuildRunning)).Key;
        return idleSetName is not null && sets!.Remove(idleSetName) ? ResultCode.Done : code;
    }

    // Adds the build that made the claim, or updates it in place if it is already listed. If the list is full, the
    // least recently seen build is evicted.
    private AppBuild[] AddOrUpdateBuild(AppBuild[] builds, ClaimScheduleSet claim)
    {
        var index = Array.FindIndex(builds, build => build.Id == claim.Build);
        var processes = index < 0 ? [] : builds[index].Processes
            .Where(process => process.Id != claim.Process && WasSeenRecently(process.SeenMs));
        var updated = new AppBuild(
            claim.Build,
            entry.SteadyMs,
            [.. processes.TakeLast(Limits.MaxProcessesPerAppBuild - 1), new Process(claim.Process, entry.SteadyMs)]);
        if (index >= 0)
        {
            return [.. builds[..index], updated, .. builds[(index + 1)..]];
        }

        return builds.Length == Limits.MaxBuildsPerScheduleSet
            ? [.. builds.Except([builds.MinBy(static build => build.LastSeenMs)]), updated]
            : [.. builds, updated];
    }

    private bool IsBuildRunning(AppBuild build) =>
        build.LastSeenMs != StoppedSentinelMs && WasSeenRecently(build.LastSeenMs);

    // Whether a build or process reported recently enough to count as running. The timeout restarts with each leader
    // term, because nothing can report during a cluster outage.
    private bool WasSeenRecently(long seenMs) =>
        entry.SteadyMs - Math.Max(seenMs, entry.TermStartMs) <= Limits.AppBuildClaimTimeoutMs;

    private readonly record struct Set(long Owner, AppBuild[] Builds, long[] State);

    /// <param name="Id">The application's identifier for the build.</param>
    /// <param name="LastSeenMs">
    /// The time of the build's last report, measured by <see cref="ApplyContext.SteadyMs"/>;
    /// <see cref="StoppedSentinelMs"/> after a rollback to an older build.
    /// </param>
    /// <param name="Processes">The processes known to run the build.</param>
    private readonly record struct AppBuild(string Id, long LastSeenMs, Process[] Processes)
    {
        /// <summary>
        /// Returns a copy of this build without a process that has shut down. A killed process cannot report its
        /// shutdown, so its build counts as running until it times out.
        /// </summary>
        public AppBuild WithoutProcess(long process)
        {
            Process[] others = [.. Processes.Where(known => known.Id != process)];
            return new AppBuild(Id, others.Length == 0 ? StoppedSentinelMs : LastSeenMs, others);
        }
    }

    private readonly record struct Process(long Id, long SeenMs);
}
