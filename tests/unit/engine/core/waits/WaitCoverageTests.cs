using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Checks that the random commands reach the rules of saved state and waits.</summary>
public sealed class WaitCoverageTests
{
    private readonly HashSet<Situation> _missing = [.. Enum.GetValues<Situation>()];
    private readonly HashSet<long> _blockJobs = [];

    // The waits that had not ended before the current log entry.
    private ModelWait[] _waits = [];

    private enum Situation
    {
        DependentReleased,
        DependentCancelled,
        DependentBlocked,
        BatchAwaited,
        Woken,
        TimedOut,
        CycleRejected,
        StaleSaveRejected,
        JobOfBlockSaved,
        StartedOver,
        SignalAccepted,
        SignalRepeated,
        SignalOvertaken,
        SignalTimedOut,
        EarlySignalUsed,
        Deferred,
    }

    [Fact]
    public void Random_commands_reach_each_rule_of_saved_state_and_waits()
    {
        var seeds = Enumerable.Range(0, RandomCommandTests.Lists).Where(CommandGenerator.IsAboutWaits);
        foreach (var seed in seeds.TakeWhile(_ => _missing.Count > 0))
        {
            _waits = [];
            _blockJobs.Clear();
            RandomList.RunWithoutDrain(seed, Observe);
        }

        Assert.Empty(_missing);
    }

    private void Observe(ModelCheckedEngine engine)
    {
        foreach (var (command, result) in engine.Commands.Zip(engine.Results))
        {
            _blockJobs.UnionWith(result.Items.Where(_ => command is SubmitBlock).Select(static item => item.RunSeq));
            Note(Situation.StaleSaveRejected, command is SaveState && result.Code == ResultCode.LeaseLost);
            Note(Situation.SignalAccepted, command is SendSignal && result.Code == ResultCode.Done);
            Note(Situation.SignalRepeated, command is SendSignal && result.Code == ResultCode.Duplicate);
            Note(Situation.SignalOvertaken, result.Code == ResultCode.AlreadySignalled);
            Note(Situation.SignalTimedOut, result.Code == ResultCode.SignalTimedOut);
            Note(
                Situation.EarlySignalUsed,
                command is SaveStep { Status: StepStatus.AwaitsSignal } && result.Code == ResultCode.Done);
            Note(Situation.Deferred, command is DeferRun && result.Code == ResultCode.WaitsForCapacity);
            Note(
                Situation.CycleRejected,
                result.Code == ResultCode.WaitCycle || result.Items.Any(item => item.Code == ResultCode.WaitCycle));
        }

        foreach (var wait in _waits)
        {
            var hasGoneOn = wait is { HasEnded: true, Run.IsLive: true };
            Note(Situation.DependentReleased, hasGoneOn && wait.Kind != WaitKind.Suspension);
            Note(Situation.DependentCancelled, wait.MustCancel);
            Note(Situation.DependentBlocked, wait is { Kind: WaitKind.WaitOnFailure, HasFailedTarget: true });
            Note(Situation.BatchAwaited, wait.Targets.Any(static target => target.IsBatch));
            var end = wait.IsSatisfied ? Situation.Woken : Situation.TimedOut;
            Note(end, hasGoneOn && wait.Kind == WaitKind.Suspension);
        }

        foreach (var run in engine.State.Waits.Holders)
        {
            Note(Situation.JobOfBlockSaved, run.HasSavedState && _blockJobs.Contains(run.Seq));
            Note(Situation.StartedOver, run.Saved?.Generation > 0);
        }

        _waits = [.. engine.State.Waits.Unended];
    }

    private void Note(Situation reached, bool isReached)
    {
        if (isReached)
        {
            _missing.Remove(reached);
        }
    }
}
