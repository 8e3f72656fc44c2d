using Sched.Raft;
using Sched.Tests.Checker.Rules;

namespace Sched.Tests.Simulator.FailedEntries;

/// <content>Exchanges reports between nodes, runs the production skip policy, and ends the simulation.</content>
internal sealed partial class ClusterModel
{
    private const int MaxRounds = 300;
    private const int LastCommands = 5;
    private const long LongAgo = -TimeSpan.MillisecondsPerDay;

    private static void Report(ModelNode from, ModelNode to)
    {
        if (from.IsUp && to.IsUp && from != to)
        {
            to.Heard[from.Id] = from.Status;
        }
    }

    private FailedEntryDecision DecisionOf(ModelNode node) => FailedEntryPolicy.DecideNextStep(FactsOf(node));

    private FailedEntryInfo FactsOf(ModelNode node)
    {
        var failed = node.Failed!;
        var leftOut = node.Log.FindLast(static entry => entry.LeftOut is not null);
        return new FailedEntryInfo
        {
            OwnStatus = node.Status,
            OtherMembers = [.. Living.Select(other => node.Heard[other.Id]).OfType<MemberStatus>()
                .Select(other => _dropped == Condition.FromServing ? other with { IsServingLeader = true } : other)],
            MemberCount = _dropped == Condition.Majority ? 1 : _nodes.Length,
            HasLaterCommand = _dropped != Condition.NoLaterCommand && HasLaterCommand(node, failed),
            LastAutoSkippedEntry = leftOut?.LeftOut is { } gone
                ? new SkippedEntry(
                    gone.Index,
                    gone.Term,
                    _dropped == Condition.BeforeRecord ? long.MaxValue : leftOut.Index,
                    _dropped == Condition.TenMinutes ? LongAgo : MsAt(leftOut.At))
                : null,
        };
    }

    private static bool HasLaterCommand(ModelNode node, FailedEntry failed) => node.Log
        .Skip((int)failed.Index)
        .SkipWhile(entry => entry.Term == failed.Term && entry.Kind != EntryKind.SkipEntry)
        .Any(static entry => entry.Kind == EntryKind.Command);

    private void Decide(ModelNode node)
    {
        if (!node.IsStopped || node.State.Index + 1 != node.Failed!.Index)
        {
            return;
        }

        var decision = DecisionOf(node);
        var holder = _nodes.FirstOrDefault(other => other.Name == decision.MemberName);
        switch (decision.NextStep)
        {
            case FailedEntryStep.SkipEntry when node.Leads > 0:
                AppendSkipEntry(node, node.At((int)node.Failed.Index));
                break;
            case FailedEntryStep.LetLead when holder!.IsUp && node.Leads > 0 && node.Match[holder.Id] == node.LastIndex:
                Elect(holder);
                break;
            case FailedEntryStep.TakeCheckpoint:
                TakeCheckpoint(node, holder!);
                break;
            case FailedEntryStep.TryAgain:
                Counts.TriedAgain++;
                node.IsTryingAgain = true;
                break;
        }
    }

    private void AppendSkipEntry(ModelNode leader, ModelEntry entry)
    {
        if (leader.Log.Exists(record => record.LeftOut == entry))
        {
            return;
        }

        var last = leader.Log.FindLast(static record => record.LeftOut is not null);
        Append(leader, EntryKind.SkipEntry, record => record with { LeftOut = entry });
        Rule.Hold("blame", last is null || entry.Index < last.Index || MsAt(_now - last.At) >= 600_000,
            $"Entry {entry.Index} goes within ten minutes of entry {last?.LeftOut!.Index}.");
    }

    // Copies a checkpoint to a failed node. The source must be a leader that has applied a command from its own term,
    // because only then can no entry in its checkpoint be skipped later.
    private void TakeCheckpoint(ModelNode node, ModelNode from)
    {
        var isServing = from.Leads > 0 && from.State.LastTerm == from.Leads;
        if (from.IsUp && from.State.Index >= node.Failed!.Index && (isServing || _dropped == Condition.FromServing))
        {
            Counts.Taken++;
            Install(node, from, from.State);
        }
    }

    // Starts and connects all surviving nodes. Returns whether the cluster converges.
    private bool ComesToRest()
    {
        var first = _nodes.Max(static node => node.LastIndex);
        for (var round = 0; round < MaxRounds; round++)
        {
            _now++;
            foreach (var node in Living.Where(static node => !node.IsUp))
            {
                Start(node);
            }

            var leader = Living.MaxBy(static node => node.Leads)!;
            if (leader.Leads == 0 || (!leader.IsServing && round % 10 == 9))
            {
                Elect(Living.ElementAt(_random.Below(Living.Count())));
            }

            if (leader.IsServing && leader.State.Index > first + LastCommands && AreAllAt(leader))
            {
                return true;
            }

            PlayRound(leader, isFull: leader.State.Index > first + LastCommands);
        }

        return false;
    }

    private void PlayRound(ModelNode leader, bool isFull)
    {
        if (!isFull)
        {
            ProposeAny(leader);
        }

        foreach (var node in Living)
        {
            Copy(leader, node);
            foreach (var other in Living)
            {
                Report(other, node);
            }

            Decide(node);
            for (var i = 0; i < 5; i++)
            {
                ApplyNext(node);
            }
        }
    }

    private bool AreAllAt(ModelNode leader)
    {
        if (Living.Any(node => node.State.Index != leader.LastIndex))
        {
            return false;
        }

        Rule.Hold("state", Living.All(node => node.State.Hash == leader.State.Hash),
            $"Nodes end in different states.");
        return true;
    }

    private bool IsReadOnly(ModelNode node) => node.IsStopped && DecisionOf(node).NextStep switch
    {
        FailedEntryStep.StayReadOnly => true,
        FailedEntryStep.Wait => _nodes.Any(static other => other.IsLost),
        _ => false,
    };
}
