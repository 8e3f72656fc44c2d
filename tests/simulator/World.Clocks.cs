using Sched.Tests.Checker.History;
using Sched.Tests.Simulator.Clock;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator;

/// <content>
/// The machines' wall clocks, which keep running while a node is down. Depending on the run, a minority or a majority
/// of clocks can be wrong.
/// </content>
internal sealed partial class World
{
    private const long MaxRightClock = 250 * Timeline.Millisecond;

    // The maximum number of nodes whose clocks may be wrong at a time. It is lower if members can be removed, so that
    // the wrong clocks remain a minority in the smaller cluster.
    private int WrongClocksMax => _plan.Faults.Any(static fault => fault.Kind == FaultKind.ShrinkCluster)
        ? (Math.Min(Options.Nodes, MinMembers) - 1) / 2
        : (Options.Nodes - 1) / 2;

    private long RightClock(int number) =>
        new SeededRandom(Options.Seed, $"n{number}/wall").Between(-MaxRightClock, MaxRightClock + 1);

    // Sets the initial clocks of all nodes. For some seeds, the clocks are already wrong when the cluster is created.
    private void SetClocks()
    {
        var random = new SeededRandom(Options.Seed, "clocks");
        for (var number = 1; number <= Options.AllNodes; number++)
        {
            SetClock(number, RightClock(number));
        }

        if (random.Happens(1, 3))
        {
            TrySetWrong(random.Below(Options.Nodes) + 1, CaseGenerator.ClockStep(random));
        }
    }

    private void StepClock(Fault fault)
    {
        var number = fault.Target > 0 ? fault.Target : Raft.Leader + 1;
        if (number > 0 && TrySetWrong(number, fault.Amount))
        {
            After(fault, () => SetClock(number, RightClock(number)));
        }
    }

    private void StepClocks(Fault fault)
    {
        Counts.WrongTimes++;
        Saw(new ClocksSet(Timeline.Now, Math.Max(0, fault.Amount) * Timeline.Millisecond));
        SetClocks(fault.Target, fault.Amount * Timeline.Millisecond);
        After(fault, () => SetClocks(Options.AllNodes, 0));
    }

    private void SetClocks(int nodes, long error)
    {
        for (var number = 1; number <= nodes; number++)
        {
            SetClock(number, RightClock(number) + error);
        }
    }

    private bool TrySetWrong(int number, int offsetMs)
    {
        var wrong = _clocks.Where((offset, i) => i != number - 1 && Math.Abs(offset) > MaxRightClock).Count();
        if (wrong >= WrongClocksMax)
        {
            return false;
        }

        Counts.WrongClocks++;
        SetClock(number, offsetMs * Timeline.Millisecond);
        return true;
    }

    private void SetClock(int number, long offset)
    {
        _clocks[number - 1] = offset;
        if (_nodes[number - 1] is { } node)
        {
            node.Process.Clock.WallOffset = offset;
        }
    }
}
