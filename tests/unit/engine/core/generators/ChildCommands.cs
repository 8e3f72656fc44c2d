using System.Text;
using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>
/// Generates the commands of parents, their children, the leader and an operator, under small quotas and limits. It
/// prefers jobs that already belong to a family, so that families become deep, fail and are requeued.
/// </summary>
internal sealed class ChildCommands(Random random, ModelState state)
{
    private const string Namespace = "default";

    private readonly JobSpecGenerator _specs = new(random, ids: 1, maxBytes: 3_000) { KeyedOneIn = 3 };

    private readonly ResumeLimits _limits = new(
        random.Next(2) == 0 ? Limits.MaxSavedStates : random.Next(6, 40),
        random.Next(2) == 0 ? Limits.MaxWaitReferences : random.Next(60, 400));

    /// <summary>The leader's step for a group's next children.</summary>
    public static ChildStep Step(ModelGroup group, int maxCount) => new(
        group.Number, group.Stage, group.StepNumber,
        [.. group.Children.Skip(group.StepIndex).Take(maxCount).Select(static child => child.Seq)]);

    /// <summary>Returns the commands of one log entry, with a few more among them.</summary>
    public Command[] Vary(Command[] commands)
    {
        List<Command> varied = [.. commands.Select(Vary)];
        for (var left = random.Next(5); left > 0; left--)
        {
            varied.InsertRange(random.Next(varied.Count + 1), Next());
        }

        return [.. varied];
    }

    private static LeaseRef LeaseOf(ModelRun run) => new(run.Holder, run.Seq, run.Token);

    private static AckRuns Ack(ModelRun run, AckType type, int detailBytes) => new(
        run.Holder, default, 0, default,
        [new AckItem(run.Seq, run.Token, type, Encoding.UTF8.GetBytes(new string('e', detailBytes)))]);

    private static bool IsInFamily(ModelRun run) => run.Group is not null || run.Saved is not null;

    private Command Vary(Command command) => command is SaveState save
        ? save with { ResumeLimits = _limits, WithoutProgress = random.Next(4) == 0 }
        : command;

    private Command[] Next() => random.Next(100) switch
    {
        < 15 => PickLeased(static run => run.Saved?.Groups.Count > 0) is { } parent ? RunParent(parent) : [],
        < 30 => PickLeased(IsInFamily) is { } member ? RunParent(member) : [],
        < 35 => PickLeased(static _ => false) is { } root ? RunParent(root) : [],
        < 55 => Pick(static run => run is { State: RunState.Leased, Group: not null }) is { } child
            ? FinishChildren(child.Group!)
            : [],
        < 77 => Grant(),
        < 87 => Step(),
        < 92 => Pick(static run => run.KeepsPayload && IsInFamily(run)) is { } dead ? [Requeue(dead)] : [],
        < 97 => Pick(IsInFamily) is { } changed ? [Change(changed)] : [],
        _ => [new PutNamespace(Namespace, null) { Limits = Quotas() }, .. ReportCaughtInterruptions()],
    };

    private IEnumerable<Command> ReportCaughtInterruptions() => state.Runs.Values.Where(_ => state.FeatureLevel >= 3)
        .SelectMany(static run => run.History).TakeLast(3).Select(static attempt => new RecordCaughtInterruption(
            new LeaseRef(attempt.Session, attempt.RunSeq, attempt.Token), "caught"u8.ToArray()));

    // Usually continues the parent's last group as a worker does, and sometimes stops halfway.
    private Command[] RunParent(ModelRun parent)
    {
        var last = parent.Saved?.Groups.LastOrDefault();
        var group = last is { IsFinished: false } || random.Next(3) > 0 ? last : null;
        var count = (int)(state.Claims.GetValueOrDefault(parent)?.Need.Jobs ?? random.Next(5));
        var request = group?.Request ?? new(LeaseOf(parent), $"g{random.Next(4)}", count, new byte[1], default)
        {
            QuotaBytes = count * (random.Next(9) == 0 ? 2_500 : 6_000),
        };
        request = request with { Lease = LeaseOf(parent), Action = ChildrenAction.Start, ResumeLimits = _limits };
        if (group is { IsFinished: true } && group.Outcomes.Any(static child => child.State == RunState.Dead))
        {
            Command[] failure = [request with { Action = ChildrenAction.ReportUncaught }, Ack(parent, AckType.Fail, 0)];
            failure = parent.Seq % 3 == 0 ? failure[1..] : failure;
            return random.Next(3) == 0 ? failure : [.. failure, Requeue(parent)];
        }

        var firstIndex = Math.Max(0, (group?.Children.Count ?? 0) + (random.Next(9) == 0 ? random.Next(-1, 2) : 0));
        var children = Children(parent, request, firstIndex);
        return random.Next(12) switch
        {
            0 => [request with { Action = (ChildrenAction)random.Next(2, 5) }],
            1 => [request with { Count = random.Next(-1, 4) }, children],
            2 => [request, children with { Jobs = children.Jobs[..random.Next(children.Jobs.Length + 1)] }],
            3 => [request with { Action = ChildrenAction.RetryLater }],
            _ => [request, children, request with { Action = ChildrenAction.Resume }],
        };
    }

    private SubmitJobs Children(ModelRun parent, RunChildren request, int firstIndex)
    {
        string[] queues = [parent.Queue.Name];
        var children = Enumerable.Range(firstIndex, Math.Max(1, request.Count - firstIndex)).Select(index =>
            Child(parent, queues) with
            {
                Id = Encoding.UTF8.GetBytes($"{parent.Seq}-{parent.Saved?.Generation ?? 0}-{request.Name}-{index}"),
                Child = new ChildRef(request.Lease, request.Name, index) { HasCommand = random.Next(4) == 0 },
            });
        return new SubmitJobs(Namespace, queues, [.. children]);
    }

    // Most children are due and urgent, so that they run soon.
    private NewJob Child(ModelRun parent, string[] queues)
    {
        var job = _specs.Next(state.ClockMs, queues);
        job = random.Next(6) == 0 ? job : job with { DueMs = 0, Spec = job.Spec with { Priority = 0 } };
        var ancestor = parent.Path[random.Next(parent.Path.Length)];
        var unique = random.Next(9) == 0 ? ancestor.Spec.Spec.Unique : job.Spec.Unique;
        unique = unique?.OnConflict == UniqueConflict.ReturnExisting ? null : unique;
        job = job with { Spec = job.Spec with { Unique = unique is null ? null : unique with { Version = 0 } } };
        var target = random.Next(4) == 0 ? ancestor : Pick(static run => run.IsLive)!;
        return random.Next(9) > 0 ? job : job with
        {
            Spec = job.Spec with { After = "after"u8.ToArray() },
            Dependencies = new Dependencies([target.AsTarget], (WaitKind)random.Next(1, 4)),
        };
    }

    private Command[] FinishChildren(ModelGroup group) =>
    [
        .. group.Children.Where(static child => child.State == RunState.Leased)
            .Select(child => Ack(child, random.Next(2) == 0 ? AckType.Fail : AckType.Success, random.Next(3) * 150)),
    ];

    private Command[] Grant()
    {
        if (Pick(static run => run.State == RunState.Ready && IsInFamily(run)) is not { } ready)
        {
            return [];
        }

        if (state.Sessions.Values.FirstOrDefault(each => each.Queues.Contains(ready.Queue)) is not { } session)
        {
            var id = new SessionId((ulong)random.NextInt64(), 1);
            return [new OpenSession(id, Namespace, [ready.Queue.Name], Limits.DefaultSessionTtlMs, "worker")];
        }

        var slots = session.Leased.Count + 4;
        return state.FeatureLevel >= 3
            ? [new GrantCapableLeases(session.Number, slots, slots, 1L << 30, ResumeCommands.AllCapabilities)]
            : [new GrantResumableLeases(session.Number, slots, slots, 1L << 30)];
    }

    // Sometimes the step is outdated, lists a wrong child, or skips a child.
    private Command[] Step()
    {
        if (state.Groups.FindAll(static group => group.NeedsSteps) is not [_, ..] groups)
        {
            return [];
        }

        var step = Step(groups[random.Next(groups.Count)], random.Next(1, 5));
        return random.Next(15) switch
        {
            0 => [step, step],
            1 => [step with { Runs = [.. step.Runs, 1] }],
            2 => [step with { Runs = new long[step.Runs.Length] }],
            _ => [step],
        };
    }

    private Command Requeue(ModelRun run)
    {
        JobRef[] job = [new(Encoding.UTF8.GetBytes(run.Id))];
        return random.Next(4) == 0
            ? new RescheduleJobs(Namespace, job, random.Next(2) * 2_000, DueIsDelay: true, AllowDuplicateRun: true)
            : new RequeueJobs(Namespace, job, AllowDuplicateRun: true)
            {
                Restrictions = new Restrictions { LacksCommandRole = random.Next(3) == 0 },
            };
    }

    private Command Change(ModelRun run)
    {
        JobRef[] job = [new(Encoding.UTF8.GetBytes(run.Id))];
        return random.Next(5) switch
        {
            0 => new DeleteJobs(Namespace, job),
            1 => new RequeueJobs(Namespace, job, AllowDuplicateRun: true) { StartsOver = true },
            2 => Requeue(run),
            _ => new CancelJobs(Namespace, job, Force: random.Next(3) == 0),
        };
    }

    // One of the quotas is tiny, or such that the namespace is near its margin, or neither is limited.
    private NamespaceLimits Quotas()
    {
        var (jobs, bytes) = state.Namespaces[Namespace].UsageOf(state);
        var none = new NamespaceLimits(Jobs: Limits.MaxLiveJobs, PayloadBytes: Limits.MaxPayloadBytesPerNamespace);
        return random.Next(8) switch
        {
            0 => none with { Jobs = random.Next(1, 9) },
            1 => none with { PayloadBytes = random.Next(1, 60_000) },
            < 4 => none with { Jobs = (jobs * 2 / 3) + random.Next(1, 5) },
            < 6 => none with { PayloadBytes = (bytes * 2 / 3) + random.Next(1, 20_000) },
            _ => none,
        };
    }

    private ModelRun? PickLeased(Func<ModelRun, bool> isPreferred) =>
        Pick(run => run.State == RunState.Leased && isPreferred(run))
        ?? Pick(static run => run.State == RunState.Leased);

    private ModelRun? Pick(Func<ModelRun, bool> isWanted)
    {
        ModelRun[] runs = [.. state.Runs.Values.Where(run => isWanted(run) && run.Queue.Namespace == Namespace)];
        return runs.Length == 0 ? null : runs[random.Next(runs.Length)];
    }
}
