using Sched.Engine;
using Sched.Tests.Checker;

namespace Sched.Tests.Simulator.Checks;

/// <summary>Counts the rare events of families, which an application cannot tell from ordinary waits.</summary>
internal sealed class FamilyMonitor(Counts counts)
{
    private const int MaxWaiters = 100;

    private readonly HashSet<long> _waiters = [];
    private readonly HashSet<long> _holders = [];
    private readonly HashSet<(long Group, GroupStage Stage)> _steps = [];
    private long _index;

    /// <summary>Looks at the state after a log entry. Returns false if another node has applied it before.</summary>
    public bool Observe(long index, JobEngine engine)
    {
        if (index <= _index)
        {
            return false;
        }

        _index = index;
        foreach (var name in engine.Namespaces.Names)
        {
            engine.Namespaces.TryGetNumber(name, out var number);
            var holder = engine.Capacity.GetPrecedence(number).HolderSeq;
            var waiters = engine.Capacity.ListWaiters(number, MaxWaiters);
            counts.CapacityWaits += waiters.Count(waiter => _waiters.Add(waiter.RunSeq));
            counts.Precedences += holder != 0 && _holders.Add(holder) ? 1 : 0;
        }

        var lastNamespace = 0U;
        foreach (var step in engine.Families.ListSteps(ref lastNamespace))
        {
            var isNew = _steps.Add((step.Group, step.Stage));
            counts.ReopenedGroups += isNew && step.Stage == GroupStage.Requeuing ? 1 : 0;
            counts.CancelledGroups += isNew && step.Stage == GroupStage.Cancelling ? 1 : 0;
        }

        return true;
    }
}
