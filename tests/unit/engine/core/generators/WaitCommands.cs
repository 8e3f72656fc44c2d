using System.Text;
using Sched.Engine;
using Sched.Tests.Model;

namespace Sched.Tests.Engine;

/// <summary>
/// Generates saves, suspensions and signals, and turns other generated jobs into dependents. Waits have few
/// targets, so that each log entry can settle all of them.
/// </summary>
internal sealed class WaitCommands(Random random, ModelState state)
{
    private const string Namespace = "default";
    private const int MaxVariedJobs = 12;

    private Command? _lastRequest;

    /// <summary>Returns the commands of one log entry, some of them changed, and often with one more.</summary>
    public Command[] Vary(Command[] commands)
    {
        List<Command> varied = [.. commands.Select(Vary)];
        if (random.Next(3) > 0 && Next() is { } added)
        {
            varied.Insert(random.Next(varied.Count + 1), added);
        }

        return [.. varied];
    }

    private Command Vary(Command command) => command switch
    {
        GrantLeases grant when state.FeatureLevel >= 3 && random.Next(3) > 0 => new GrantCapableLeases(
            grant.Session, grant.Slots, grant.WindowJobs, grant.WindowBytes, ResumeCommands.AllCapabilities),
        GrantLeases grant when random.Next(4) > 0 =>
            new GrantResumableLeases(grant.Session, grant.Slots, grant.WindowJobs, grant.WindowBytes),
        SubmitJobs { Namespace: Namespace, Jobs.Length: <= MaxVariedJobs } submit =>
            submit with { Jobs = Array.ConvertAll(submit.Jobs, VaryJob) },
        RequeueJobs requeue => requeue with { StartsOver = random.Next(3) == 0 },
        StartBulkOperation { Change.Kind: BulkKind.Requeue } start when random.Next(2) == 0 =>
            start with { Change = start.Change with { Kind = BulkKind.StartOver } },
        _ => command,
    };

    private NewJob VaryJob(NewJob job) =>
        job.SourceFollowUp is not null || !job.TriggeredScheduleName.IsEmpty || random.Next(4) > 0 ? job : job with
        {
            Spec = job.Spec with { After = "after"u8.ToArray() },
            Dependencies = new Dependencies(Targets(), (WaitKind)random.Next(1, 4)),
        };

    private Command? Next() => random.Next(state.FeatureLevel >= 3 ? 16 : 10) switch
    {
        < 6 => Lease() is { } lease ? _lastRequest = Save(lease) : null,
        6 => _lastRequest,
        < 10 => Change(),
        < 14 => Lease() is { } lease ? _lastRequest = SaveStep(lease) : null,
        _ => _lastRequest = Signal(),
    };

    private Command SaveStep(LeaseRef lease)
    {
        var step = new SaveStep(lease, random.Next(1, 6), $"step-{random.Next(3)}", default, new byte[random.Next(3)]);
        var pause = new Suspension([], random.Next(3) == 0 ? 3_600_000 : random.Next(900, 9_000));
        return random.Next(9) switch
        {
            0 => step with { Step = "", Value = default },
            1 => step with { Status = StepStatus.Started },
            2 => step with { Status = StepStatus.Finished },
            3 => step with { Status = StepStatus.Finished, Suspension = pause },
            4 => step with { Status = StepStatus.Waiting, Suspension = pause with { Targets = Targets() } },
            5 => new DeferRun(lease),
            _ => step with { Status = StepStatus.AwaitsSignal, Value = default, Suspension = pause },
        };
    }

    // Mostly for a job that has waited for a signal or received one.
    private SendSignal? Signal() =>
        (Pick(each => each.Saved?.Signals.Count > 0 && random.Next(4) > 0) ?? Pick(each => each.State != RunState.None))
            is { } run
            ? new SendSignal(
                Namespace, run.Seq,
                run.Saved?.WaitingStep is [_, ..] name && random.Next(3) > 0 ? name : $"step-{random.Next(3)}",
                new byte[random.Next(1, 3)])
            : null;

    private SaveState Save(LeaseRef lease) =>
        new(lease, random.Next(30) == 0 ? 0 : random.Next(1, 6), new byte[random.Next(9)], $"step-{random.Next(3)}")
        {
            Suspension = random.Next(2) == 0
                ? new Suspension(Targets(), random.Next(3) == 0 ? 3_600_000 : random.Next(900, 9_000))
                : null,
        };

    // Changes a job that waits, is waited for, or has saved state.
    private Command? Change()
    {
        if (Pick(each => state.Waits.Holders.Contains(each) || state.Waits.IsPinned(each)) is not { } run)
        {
            return null;
        }

        JobRef[] job = [new(Encoding.UTF8.GetBytes(run.Id))];
        return random.Next(8) switch
        {
            0 => new CancelJobs(Namespace, job, Force: false),
            1 => new DeleteJobs(Namespace, job),
            2 => new MoveJobs(Namespace, job, "queue-0"),
            3 => new RescheduleJobs(Namespace, job, random.Next(2) * 2_000, DueIsDelay: true, AllowDuplicateRun: true),
            _ => new RequeueJobs(Namespace, job, AllowDuplicateRun: true) { StartsOver = random.Next(2) == 0 },
        };
    }

    // Usually a current lease, and sometimes one that has ended or belongs to another session.
    private LeaseRef? Lease()
    {
        var mayHaveEnded = random.Next(8) == 0;
        return Pick(each => mayHaveEnded ? !each.Token.IsNone : each.State == RunState.Leased) is { } run
            ? new LeaseRef(run.Holder + (random.Next(30) == 0 ? 1u : 0u), run.Seq, run.Token)
            : null;
    }

    private WaitTarget[] Targets() =>
        [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Target()).Distinct().OrderBy(each => each.IsBatch)];

    // The number 0 is a target that the leader did not find.
    private WaitTarget Target()
    {
        var batches = state.Batches.FindAll(static batch => batch.Namespace == Namespace);
        var run = random.Next(30) switch
        {
            0 => null,
            < 12 => Pick(static each => each.State == RunState.Leased) ?? Pick(static each => each.IsLive),
            < 16 => Pick(static each => each.KeepsPayload) ?? Pick(static each => each.IsLive),
            _ => Pick(static each => each.State != RunState.None),
        };
        return batches.Count > 0 && random.Next(3) == 0
            ? batches[random.Next(batches.Count)].AsTarget
            : new WaitTarget(run?.Seq ?? 0, IsBatch: false);
    }

    // Picks a run of the namespace, biased toward recent runs.
    private ModelRun? Pick(Func<ModelRun, bool> isWanted)
    {
        ModelRun[] runs = [.. state.Runs.Values.Where(run => isWanted(run) && run.Queue.Namespace == Namespace)];
        return runs.Length == 0
            ? null
            : runs[^random.Next(1, 1 + (random.Next(3) == 0 ? runs.Length : Math.Min(runs.Length, 9)))];
    }
}
