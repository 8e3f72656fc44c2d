using Sched.Tests.Simulator.Actors;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator;

/// <content>Disk loss and membership changes, which an operator performs one at a time.</content>
internal sealed partial class World
{
    private const int MinMembers = 3;

    private readonly HashSet<int> _retired = [];
    private bool _isMembershipChanging;
    private bool _hasMembershipChanged;

    /// <summary>The numbers of the leader's members; empty if there is no leader.</summary>
    public int[] Members =>
        Raft.Leader < 0 ? [] : [.. Raft.Disks[Raft.Leader].Members.Nodes.Select(static it => it.Number + 1)];

    /// <summary>Retires a removed node, which never uses its data directory again.</summary>
    public void Dismiss(SchedNode node)
    {
        Tell($"{node.Process.Name} is dismissed");
        _retired.Add(node.Number);
        Timeline.After(0, () =>
        {
            if (_nodes[node.Number - 1] == node && node.Process.IsAlive)
            {
                CrashNode(node.Number);
            }
        });
    }

    // Starts a membership change. Changes are made one at a time, so that at most one member has an empty disk.
    private void ChangeGroup(Fault fault)
    {
        var members = Members;
        var spare = Enumerable.Range(1, Options.AllNodes).FirstOrDefault(number => !Raft.Disks[number - 1].IsAdmitted);
        var isMember = members.Contains(fault.Target);
        if (_isMembershipChanging || members.Length == 0)
        {
            return;
        }

        switch (fault.Kind)
        {
            case FaultKind.LoseDisk when isMember && members.Length >= MinMembers:
                Wipe(fault.Target);
                Timeline.After(fault.ForMs * Clock.Timeline.Millisecond, () => StartNodeAgain(fault.Target));
                Operate(steward => steward.ReplaceAsync(fault.Target));
                break;
            case FaultKind.GrowCluster when spare > 0:
                Operate(steward => steward.AddAsync(spare));
                break;
            case FaultKind.ShrinkCluster when isMember && members.Length > MinMembers:
                Operate(async steward =>
                {
                    await steward.RemoveAsync(fault.Target);
                    Timeline.After(0, () =>
                    {
                        Wipe(fault.Target);
                        StartNodeAgain(fault.Target);
                    });
                });
                break;
        }
    }

    private void Operate(Func<ClientActor, Task> work)
    {
        (_isMembershipChanging, _hasMembershipChanged) = (true, true);
        Counts.MembershipChanges++;
        var steward = new ClientActor(this, NewProcess("steward", 0));
        steward.Do(async () =>
        {
            await work(steward);
            _isMembershipChanging = false;
        });
    }

    private void Wipe(int number)
    {
        if (_nodes[number - 1] is { Process.IsAlive: true })
        {
            CrashNode(number);
        }

        Raft.Wipe(number - 1);
        _retired.Remove(number);
    }
}
