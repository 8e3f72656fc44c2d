using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>
/// The final phase of a randomized test. Expires all sessions, lets new workers run everything, and advances time until
/// all jobs finish, which proves that no run is stuck or lost.
/// </summary>
internal sealed class Drain(ModelCheckedEngine engine, Func<long, Command[], Result[]> apply)
{
    private const int MaxSteps = 50_000;
    private const long LastOccurrenceMs = (1L << 40) - 2;

    private int _steps;

    private long ClockMs => engine.Engine.Clock.NowMs;

    public void Run()
    {
        ExpireSessions();
        EndIndefinitePauses();
        FinishBulkOperations();
        var sessions = OpenSessions();
        while (engine.State.Runs.Values.Any(run => run.IsLive))
        {
            Serve(sessions);
        }

        while (engine.Engine.DueRunQueries.NextDueMs != long.MaxValue)
        {
            Serve(sessions);
        }
    }

    private void ExpireSessions()
    {
        while (engine.State.Sessions.Count > 0)
        {
            Step(ClockMs, new ExpireSession(engine.State.Sessions.Keys.First(), []));
        }
    }

    // Their marks hold jobs until the leader has swept them.
    private void FinishBulkOperations()
    {
        while (engine.Model.Bulk.Running.FirstOrDefault(static each => each.Start.Change.Kind != BulkKind.Undo)
            is { Number: > 0 } operation)
        {
            var marked = engine.Model.Bulk.ListUnswept(operation.Number) ?? [];
            Step(ClockMs, new BulkStep(operation.Number, operation.NextStep, [.. marked.Take(100)], default));
        }
    }

    // The other pauses must end by themselves.
    private void EndIndefinitePauses()
    {
        var resumes =
            from queue in engine.State.Queues
            from settings in queue.Settings
            from pause in settings.Value.Pauses.Values
            where pause.UntilMs == long.MaxValue
            select new SetPause(queue.Namespace, queue.Name, settings.Key, pause.Source, UntilMs: 0);
        foreach (var resume in resumes.ToList())
        {
            Step(ClockMs, resume);
        }

        if (engine.State.MaintenanceNote is not null)
        {
            Step(ClockMs, new SetMaintenancePause(false));
        }
    }

    // Removes all limits, because once the cluster time reaches its maximum, a rate limit would never refill.
    private void LiftLimits()
    {
        foreach (var queue in engine.State.Queues.Where(queue => queue.Limits != default).ToList())
        {
            Step(ClockMs, new PutQueue(queue.Namespace, queue.Name, queue.Defaults)
            {
                ResetsDeclared = true,
                Ordering = queue.Order.Ordering,
            });
        }

        var removals =
            from queue in engine.State.Queues
            from settings in queue.Settings
            where settings.Value.Override.Limit != default
            select new SetKeyOverride(queue.Namespace, queue.Name, settings.Key, default);
        foreach (var removal in removals.ToList())
        {
            Step(ClockMs, removal);
        }
    }

    private List<uint> OpenSessions() =>
        [.. engine.State.Namespaces.Values
            .Where(space => space.Queues.Count > 0)
            .Select(space => new OpenSession(
                new SessionId(1, 1), space.Name, [.. space.Queues.Keys], Limits.DefaultSessionTtlMs, "last"))
            .ToList()
            .Select(open => (uint)Step(ClockMs, open)[0].ReturnValue)];

    private void Serve(List<uint> sessions)
    {
        if (engine.State.Groups.FindAll(static group => group.NeedsSteps) is [_, ..] groups)
        {
            Step(ClockMs, [.. groups.Select(static group => ChildCommands.Step(group, Limits.MaxChildrenPerStep))]);
        }

        var blocking = engine.State.Queues.SelectMany(static queue => queue.Order.Blocking);
        var stuck = engine.State.Waits.Unended.Where(IsStuck).Select(static wait => wait.Run);
        foreach (var run in blocking.Concat(stuck).Concat(ListObstaclesOfFamilies()).ToList())
        {
            JobRef[] job = [new(System.Text.Encoding.UTF8.GetBytes(run.Id))];
            Step(ClockMs, new CancelJobs(run.Queue.Namespace, job, false));
        }

        var nextMs = engine.Engine.DueRunQueries.NextDueMs;
        var clockMs = nextMs == long.MaxValue ? ClockMs : Math.Max(ClockMs, nextMs);
        if (clockMs >= LastOccurrenceMs || nextMs == long.MaxValue)
        {
            LiftLimits();
        }

        var grants = sessions.Select(session => engine.Engine.FeatureLevel switch
        {
            FeatureLevels.Initial => new GrantLeases(session, 500, 500, 1L << 30),
            FeatureLevels.Version1 => new GrantResumableLeases(session, 500, 500, 1L << 30),
            _ => new GrantCapableLeases(session, 500, 500, 1L << 30, ResumeCommands.AllCapabilities),
        });
        Step(clockMs, [new AdvanceTime(clockMs), .. grants]);
        var acks = engine.Effects.GrantedLeases.Select(AckAll).ToArray<Command>();
        if (acks.Length > 0)
        {
            Step(clockMs, acks);
        }
    }

    // Nothing here requeues a failed dependency, closes a batch or submits its follow-ups. All other waits must end.
    private bool IsStuck(ModelWait wait) => wait.Kind != WaitKind.Suspension
        && ((wait.Kind == WaitKind.WaitOnFailure && wait.HasFailedTarget) || engine.State.Batches.Exists(batch =>
            batch.Status == TargetStatus.Pending && wait.Targets.Contains(batch.AsTarget)
            && !batch.Members.Any(static run => run.IsLive)));

    // What an operator must cancel: a parent whose children lead back to it, because only the server rejects such a
    // cycle, and dead jobs that keep the capacity for which other jobs wait.
    private IEnumerable<ModelRun> ListObstaclesOfFamilies()
    {
        var isBlocked = engine.Engine.DueRunQueries.NextDueMs == long.MaxValue
            && engine.State.Claims.Values.Any(static claim => claim.IsWaiting);
        return engine.State.Waits.Holders.Where(run => run.IsLive
            ? run.Saved?.AwaitedGroup is not null && WaitsFor(run, run, [])
            : isBlocked && engine.State.Exists(run));
    }

    private bool WaitsFor(ModelRun run, ModelRun target, HashSet<ModelRun> visited) =>
        ListPrerequisites(run).Any(next => next.IsLive
            && (next == target || (visited.Add(next) && WaitsFor(next, target, visited))));

    private IEnumerable<ModelRun> ListPrerequisites(ModelRun run)
    {
        var targets = run.IsWaitingForDependencies ? run.Dependencies!.Targets : [];
        return (run.Saved?.AwaitedGroup?.Children ?? []).Concat(engine.State.Runs.Values.Where(other => other != run
            && (targets.Any(target => target == other.AsTarget || target == other.Batch?.AsTarget)
                || (other.Queue == run.Queue && other.Key == run.Key && other.Queue.Order.HasStarted(other)))))
            .Concat(engine.State.Keys.AwaitedBy(run) is { } holder ? [holder] : []);
    }

    private static AckRuns AckAll(LeaseBlock block)
    {
        var bits = new byte[(block.Runs.Length + 7) / 8];
        for (var i = 0; i < block.Runs.Length; i++)
        {
            bits[i / 8] |= (byte)(1 << (i % 8));
        }

        return new AckRuns(block.Session, block.FirstToken, block.Runs.Length, bits, []);
    }

    private Result[] Step(long clockMs, params Command[] commands)
    {
        if (++_steps > MaxSteps)
        {
            throw new ModelMismatchException($"After {MaxSteps} steps there are still runs that have not ended.");
        }

        return apply(clockMs, commands);
    }
}
