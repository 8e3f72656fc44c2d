using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for which application build may update a set of schedules: the set belongs to the newest build that has
/// claimed it within the last ten minutes.
/// </summary>
internal sealed class BuildRules(ModelState state)
{
    // For each build, its position in the order of first claims, and when it was last seen (on a clock that ignores
    // corrections).
    private readonly Dictionary<(string Space, string Set, string Build), (int Order, long SeenMs)> _builds = [];

    private readonly Dictionary<(string Space, string Set, string Build, long Process), long> _processes = [];

    private int _lastOrder;

    /// <summary>
    /// Forgets a namespace's schedule sets when the namespace is deleted, because its name may be reused.
    /// </summary>
    public void Note(Command command, Result result)
    {
        if (command is DeleteNamespace { Name: var space } && result.Code == ResultCode.Done)
        {
            Forget(space, set: null);
        }
    }

    public void Check(ClaimScheduleSet claim, Result result)
    {
        if (!state.Namespaces.TryGetValue(claim.Namespace, out var space))
        {
            Expect.Code(result, ResultCode.NamespaceNotFound);
            return;
        }

        var isNew = !space.SetOwners.TryGetValue(claim.Set, out var owner);
        if (owner != 0 && claim.Owner != 0 && owner != claim.Owner)
        {
            Expect.Code(result, ResultCode.NotYourSet);
            return;
        }

        var code = isNew && !claim.IsStopping ? MakeRoom(space, claim.Owner) : ResultCode.Done;
        Expect.Code(result, code);
        if (code != ResultCode.Done || (isNew && claim.IsStopping))
        {
            return;
        }

        space.SetOwners[claim.Set] = owner == 0 ? claim.Owner : owner;
        var nowMs = state.SteadyMs;
        var known = (claim.Namespace, claim.Set, claim.Build);
        var process = (claim.Namespace, claim.Set, claim.Build, claim.Process);
        if (!claim.IsStopping)
        {
            var order = _builds.TryGetValue(known, out var before) ? before.Order : ++_lastOrder;
            _builds[known] = (order, nowMs);
            _processes[process] = nowMs;

            // Forget processes that have not been seen for a long time.
            var startMs = state.TermStartMs - state.SteppedMs;
            Array.ForEach(
                [.. _processes.Where(each => (each.Key.Space, each.Key.Set, each.Key.Build) == known
                    && nowMs - Math.Max(each.Value, startMs) > 600_000)],
                each => _processes.Remove(each.Key));
        }
        else if (_builds.TryGetValue(known, out var leaving))
        {
            _processes.Remove(process);
            var runs = _processes.Keys.Any(each => (each.Space, each.Set, each.Build) == known);
            _builds[known] = (leaving.Order, runs ? leaving.SeenMs : -1);
        }

        var builds = _builds.Where(build => (build.Key.Space, build.Key.Set) == (claim.Namespace, claim.Set)).ToList();
        var newest = builds
            .Where(build => IsRunning(build.Value.SeenMs))
            .OrderByDescending(static build => build.Value.Order).FirstOrDefault();
        foreach (var gone in builds.Where(build => build.Value.Order > newest.Value.Order))
        {
            _builds[gone.Key] = (gone.Value.Order, -1);
        }

        Expect.Number(result.ReturnValue, newest.Key == known ? 1 : 0, "Whether the build decides");
    }

    private bool IsRunning(long seenMs) =>
        seenMs >= 0 && state.SteadyMs - Math.Max(seenMs, state.TermStartMs - state.SteppedMs) <= 600_000;

    // In a full namespace, a new set replaces the owner's first set that has no running build.
    private ResultCode MakeRoom(ModelNamespace space, long owner)
    {
        if (space.HasCapacityForSchedule(state))
        {
            return ResultCode.Done;
        }

        var idle = space.SetOwners.FirstOrDefault(set => set.Value == owner && !_builds.Any(
            build => (build.Key.Space, build.Key.Set) == (space.Name, set.Key) && IsRunning(build.Value.SeenMs))).Key;
        if (idle is null)
        {
            return ResultCode.ScheduleQuota;
        }

        space.SetOwners.Remove(idle);
        Forget(space.Name, idle);
        return ResultCode.Done;
    }

    private void Forget(string space, string? set)
    {
        Array.ForEach(
            [.. _builds.Keys.Where(build => build.Space == space && build.Set == (set ?? build.Set))],
            build => _builds.Remove(build));
        Array.ForEach(
            [.. _processes.Keys.Where(process => process.Space == space && process.Set == (set ?? process.Set))],
            process => _processes.Remove(process));
    }
}
