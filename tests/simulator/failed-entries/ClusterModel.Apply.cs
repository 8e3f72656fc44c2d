using Sched.Raft;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.FailedEntries;

/// <content>Applying entries, responding to clients, and failing on or skipping entries.</content>
internal sealed partial class ClusterModel
{
    private const int AllOldBuilds = 0b011;

    private void ProposeAny(ModelNode leader)
    {
        if (!leader.IsServing || leader.LastIndex - leader.State.Index >= Window)
        {
            return;
        }

        var kind = _isCalm ? 0 : _random.Below(_isPlain ? 10 : 20);
        var isOwn = kind > 9 && _random.Happens(1, 4);
        var failsLate = kind > 9 && _random.Happens(1, 3);
        var added = Append(leader, EntryKind.Command, entry => entry with
        {
            FailsOn = kind switch
            {
                9 when !_isPlain || _failing is null || _failing == (entry.Term, entry.Life) => AllOldBuilds,
                10 or 11 => 0b001,
                12 or 13 => 0b010,
                _ => 0,
            },
            Corrupts = kind is 14 or 15,
            CorruptsAll = kind == 15,
            IsOwn = isOwn,
            FailsLate = failsLate,
        });
        _failing = added.FailsOn > 0 ? (added.Term, added.Life) : _failing;
    }

    private void ApplyNext(ModelNode node)
    {
        if (!node.IsUp || GoesBack(node) || node.State.Index >= node.Commit)
        {
            return;
        }

        var entry = node.At(node.State.Index + 1);
        if (entry.Kind != EntryKind.Command)
        {
            node.State = node.State with { Index = entry.Index };
            if (entry.Kind == EntryKind.NoOp && entry.Term == node.Leads && entry.Life == node.Life)
            {
                Append(node, EntryKind.Command, static first => first with { IsOwn = true, IsFirstOfTerm = true });
            }
        }
        else if (node.Log.Find(later => later.LeftOut == entry) is { } record)
        {
            // Skip the entry only once its skip record is committed, because an uncommitted record may still be
            // truncated from the log.
            if (record.Index <= node.Commit || _dropped == Condition.Committed)
            {
                SkipEntry(node, entry, record);
            }
        }
        else if (node.Failed?.Index != entry.Index || node.IsTryingAgain)
        {
            Apply(node, entry);
        }
    }

    private void Apply(ModelNode node, ModelEntry entry)
    {
        if (Fails(node, entry))
        {
            Fail(node, entry, entry.Node == node.Id
                && (entry.Life == node.Life || _dropped == Condition.SameLife));
            return;
        }

        var state = node.State;
        node.State = state with
        {
            Index = entry.Index,
            Commands = state.Commands + 1,
            LastTerm = entry.Term,
            Hash = SeededRandom.Mix(state.Hash ^ (ulong)((entry.Term * 1000) + entry.Index)),
            IsCorrupt = state.IsCorrupt || entry.Corrupts,
            IsAllCorrupt = state.IsAllCorrupt || entry.CorruptsAll,
        };
        node.Failed = node.Failed?.Index <= entry.Index ? null : node.Failed;
        if (entry.Node != node.Id || entry.Life != node.Life)
        {
            return;
        }

        See(entry);
        node.IsServing |= entry.IsFirstOfTerm && entry.Term == node.Leads;
        if (entry.FailsLate)
        {
            Say($"{node.Name} fails after it has answered {entry.Index}");
            if (_dropped == Condition.EngineOnly)
            {
                Fail(node, entry, isUnacknowledged: true);
            }

            node.End();
        }
    }

    private static bool Fails(ModelNode node, ModelEntry entry) =>
        (entry.FailsOn & (1 << node.Build)) != 0
        || (node.Build != Fixed && (entry.IsOwn ? node.State.IsAllCorrupt : node.State.IsCorrupt))
        || (node.IsBroken && SeededRandom.Mix((ulong)((entry.Index * 1000) + node.Life)) % 3 == 0);

    private void Fail(ModelNode node, ModelEntry entry, bool isUnacknowledged)
    {
        Counts.Failures++;
        entry.FailedOn.Add(node.Id);
        node.Failed = new FailedEntry
        {
            Index = entry.Index,
            Term = entry.Term,
            Checksum = 0,
            CommandKind = "",
            Caller = "",
            ErrorText = "",
            LastFailedBuild = node.Status.Build,
            ClusterTimeMs = MsAt(entry.At),
            IsUnacknowledged = isUnacknowledged,
            IsInternalCommand = entry.IsOwn && _dropped != Condition.OwnCommand,
        }.MergeWith(node.Failed);
        node.End();
        Say($"{node.Name} fails on {entry.Index}{(isUnacknowledged ? ", which it proposed in this life" : "")}");
    }

    private void SkipEntry(ModelNode node, ModelEntry entry, ModelEntry record)
    {
        Say($"{node.Name} leaves {entry.Index} out");
        if (!entry.IsLeftOut)
        {
            Counts.LeftOut++;
            entry.IsLeftOut = true;
            Rule.Hold("answers", !entry.IsSeen, $"Entry {entry.Index} was seen, and is left out.");
            Rule.Hold("blame", IsMajority(entry.FailedOn.Count), $"Entry {entry.Index} fails on a minority only.");
            Rule.Hold("blame", !entry.IsOwn, $"Entry {entry.Index} is the leader's own: the next leader repeats it.");
        }

        node.LeftOut.Add(entry, record.Index);
        node.State = node.State with { Index = entry.Index, LeftOut = [.. node.State.LeftOut, entry] };
        node.Failed = node.Failed?.Index <= entry.Index ? null : node.Failed;
    }

    // Rolls a node back if it has already applied an entry that is now skipped. The rollback happens as soon as the
    // skip record commits, because the node may be stuck on an earlier entry and never apply the record.
    private bool GoesBack(ModelNode node)
    {
        var gone = node.Log.Take(node.Commit).Skip(node.Loaded).Select(static record => record.LeftOut).FirstOrDefault(
            entry => entry is not null && entry.Index <= node.State.Index && !node.LeftOut.ContainsKey(entry));
        if (gone is null || _dropped == Condition.GoBack)
        {
            return false;
        }

        Counts.GoneBack++;
        Say($"{node.Name} goes back to before {gone.Index}");
        Rule.Hold("go back", !node.State.LeftOut.Contains(gone), $"The state of {node.Name} is without {gone.Index}.");
        if (node.Newest.Index >= gone.Index)
        {
            node.Newest = node.Shown;
            Rule.Hold("go back", node.Shown.Index < gone.Index, $"No checkpoint is left from before {gone.Index}.");
        }

        node.Failed = null;
        node.End();
        return true;
    }

    private void MakeCheckpoint(ModelNode node)
    {
        var distance = _dropped == Condition.Distance ? 1 : Window;

        // Checkpoints must normally be a minimum number of commands apart. An active leader is exempt, because entries
        // that it has applied are never skipped.
        var isServed = node.Leads > 0 && node.State.LastTerm == node.Leads;
        var isPastRecords = node.LeftOut.Values.All(record => record <= node.State.Index);
        if ((node.State.Commands - node.Newest.Commands >= distance || isServed)
            && node.State.Index > node.Newest.Index
            && node.State.Index <= node.Flushed
            && (isPastRecords || _dropped == Condition.PastRecord))
        {
            (node.Shown, node.Newest) = (node.Newest, node.State);
        }
    }

    private void Read(ModelNode node)
    {
        var mayAnswer = node.IsServing || _dropped == Condition.ReadFromServing;
        if (!IsStandingStill(node)
            && (!mayAnswer || !IsMajority(_nodes.Count(other => other.IsUp && IsHeard() && other.Term <= node.Term))))
        {
            return;
        }

        foreach (var entry in node.Log.Take(node.State.Index).Except(node.State.LeftOut))
        {
            See(entry);
        }

        if (node.IsServing && !_served.TryAdd(node.State.Index, node.State.Hash))
        {
            Rule.Hold("state", _served[node.State.Index] == node.State.Hash,
                $"Two leaders served different states at {node.State.Index}.");
        }
    }

    // True if the node is stopped at a failed entry. It then serves reads from the state before that entry, without a
    // leadership check.
    private bool IsStandingStill(ModelNode node) =>
        node.IsStopped && node.State.Index + 1 == node.Failed!.Index
        && DecisionOf(node).NextStep == FailedEntryStep.StayReadOnly
        && FactsOf(node).IsPriorStateSafeToRead;

    private static long MsAt(int step) => step * 5_000L;

    private static void See(ModelEntry entry)
    {
        entry.IsSeen = true;
        Rule.Hold("answers", !entry.IsLeftOut, $"Entry {entry.Index} was left out, and is seen.");
    }
}
