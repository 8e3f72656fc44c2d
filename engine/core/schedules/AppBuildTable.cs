namespace Sched.Engine;

/// <summary>
/// Tracks which application builds declare each schedule set in code, in order of first appearance. Only the newest
/// running build may change the set's schedules. As a result, an old instance that restarts during an upgrade changes
/// nothing, and after a rollback the old build regains control.
/// </summary>
internal sealed class AppBuildTable(ApplyContext entry, QueueTable queues) : ISnapshotPart
{
    private const long Gone = -1;

    // By namespace and name.
    private readonly SortedDictionary<string, SortedDictionary<string, Set>> _sets = new(StringComparer.Ordinal);

    /// <summary>Whether an application has claimed the schedule set, with or without becoming its owner.</summary>
    public bool Contains(string space, string set) => Find(space, set) is not null;

    /// <summary>The owner of a schedule set; 0 if it has none.</summary>
    public long OwnerOf(string space, string set) => Find(space, set)?.Owner ?? 0;

    /// <summary>The opaque state that the server stored with a schedule set.</summary>
    public long[] StateOf(string space, string set) => Find(space, set)?.State ?? [];

    /// <summary>
    /// Records that a process is running an application build or is shutting down. The result value is 1 if that build
    /// owns the schedule set.
    /// </summary>
    public Result Claim(ClaimScheduleSet claim)
    {
        if (!queues.TryFindNamespace(claim.Namespace, out var space))
        {
            return Result.Of(ResultCode.NamespaceNotFound);
        }

        if (!CommandBounds.IsValid(claim))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        var set = Find(claim.Namespace, claim.Set) ?? new Set(claim.Owner, [], []);
        if (claim.Owner != 0 && set.Owner != 0 && claim.Owner != set.Owner)
        {
            return Result.Of(ResultCode.NotYourSet);
        }

        if (set.Builds.Length == 0 && claim.IsStopping)
        {
            return Result.Of(ResultCode.Done);
        }

        if (set.Builds.Length == 0 && MakeRoom(space, claim.Owner) is not ResultCode.Done and var full)
        {
            return Result.Of(full);
        }

        var builds = claim.IsStopping
            ? Array.ConvertAll(set.Builds, build => build.Id == claim.Build ? build.Without(claim.Process) : build)
            : AddOrUpdate(set.Builds, claim);
        var newest = Array.FindLastIndex(builds, IsRunning);
        for (var i = newest + 1; i < builds.Length; i++)
        {
            // Mark the timed-out build as gone, so that a new leader term does not restart its timeout.
            builds[i] = builds[i] with { SeenMs = Gone };
        }

        Store(claim.Namespace, claim.Set, new Set(
            set.Owner == 0 ? claim.Owner : set.Owner,
            builds,
            claim.State.Length > 0 ? claim.State : set.State));
        return Result.Of(ResultCode.Done, newest >= 0 && builds[newest].Id == claim.Build ? 1 : 0);
    }

    /// <summary>Removes a namespace's sets, so that a recreated namespace does not inherit them.</summary>
    public void RemoveAll(string space) => _sets.Remove(space);

    public void SerializeFields(ref SnapshotFields fields) =>
        fields.SerializeList<(string Space, string Name, Set Value)>(
            [.. _sets.SelectMany(static space => space.Value.Select(set => (space.Key, set.Key, set.Value)))],
            ("", "", new Set(0, [], [])),
            SerializeSet,
            set => Store(set.Space, set.Name, set.Value));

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
                    fields.Serialize(build.SeenMs),
                    fields.SerializeList(
                        build.Processes,
                        default,
                        static (ref fields, process) => new Process(
                            fields.Serialize(process.Id), fields.Serialize(process.SeenMs))))),
            fields.SerializeList(set.Value.State, 0L, static (ref fields, number) => fields.Serialize(number))));

    private Set? Find(string space, string name) =>
        _sets.TryGetValue(space, out var sets) && sets.TryGetValue(name, out var set) ? set : null;

    private void Store(string space, string name, Set set)
    {
        if (!_sets.TryGetValue(space, out var sets))
        {
            _sets[space] = sets = new(StringComparer.Ordinal);
        }

        sets[name] = set;
    }

    // Counts a new set. In a full namespace, it replaces the first set of the same owner that no running build claims.
    // Another owner's set is never evicted, because the caller could then claim it.
    private ResultCode MakeRoom(NamespaceState space, long owner)
    {
        var capacity = !space.HasCapacityForSchedules(1) ? ResultCode.ScheduleQuota
            : space.ScheduleSets >= Limits.SetsPerNamespace ? ResultCode.TooManySets
            : ResultCode.Done;
        if (capacity == ResultCode.Done)
        {
            space.ScheduleSets++;
            return capacity;
        }

        var sets = _sets.GetValueOrDefault(space.Name);
        var idle = sets?.FirstOrDefault(set => set.Value.Owner == owner && !set.Value.Builds.Any(IsRunning)).Key;
        return idle is not null && sets!.Remove(idle) ? ResultCode.Done : capacity;
    }

    // Adds the build that made the claim, or updates it in place if it is already listed. If the list is full, the
    // least recently seen build is evicted.
    private AppBuild[] AddOrUpdate(AppBuild[] builds, ClaimScheduleSet claim)
    {
        var known = Array.FindIndex(builds, build => build.Id == claim.Build);
        var processes = known < 0 ? [] : builds[known].Processes
            .Where(process => process.Id != claim.Process && IsRecent(process.SeenMs));
        var seen = new AppBuild(
            claim.Build,
            entry.SteadyMs,
            [.. processes.TakeLast(Limits.ProcessesPerBuild - 1), new Process(claim.Process, entry.SteadyMs)]);
        if (known >= 0)
        {
            return [.. builds[..known], seen, .. builds[(known + 1)..]];
        }

        return builds.Length == Limits.BuildsPerSet
            ? [.. builds.Except([builds.MinBy(static build => build.SeenMs)]), seen]
            : [.. builds, seen];
    }

    private bool IsRunning(AppBuild build) => build.SeenMs != Gone && IsRecent(build.SeenMs);

    // Whether a build or process reported recently enough to count as running. The timeout restarts with each leader
    // term, because nothing can report during a cluster outage.
    private bool IsRecent(long seenMs) =>
        entry.SteadyMs - Math.Max(seenMs, entry.TermStartMs) <= Limits.BuildTimeoutMs;

    private readonly record struct Set(long Owner, AppBuild[] Builds, long[] State);

    /// <param name="Id">The application's identifier for the build.</param>
    /// <param name="SeenMs">
    /// The time of the build's last report, measured by <see cref="ApplyContext.SteadyMs"/>; <see cref="Gone"/> after a
    /// rollback to an older build.
    /// </param>
    /// <param name="Processes">The processes known to run the build.</param>
    private readonly record struct AppBuild(string Id, long SeenMs, Process[] Processes)
    {
        /// <summary>
        /// Returns a copy of this build without a process that has shut down. A killed process cannot report its
        /// shutdown, so its build counts as running until it times out.
        /// </summary>
        public AppBuild Without(long process)
        {
            Process[] others = [.. Processes.Where(known => known.Id != process)];
            return new AppBuild(Id, others.Length == 0 ? Gone : SeenMs, others);
        }
    }

    private readonly record struct Process(long Id, long SeenMs);
}
