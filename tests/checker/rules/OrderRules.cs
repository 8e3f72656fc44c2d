using Sched.Engine;
using Sched.Tests.Checker.Log;

namespace Sched.Tests.Checker.Rules;

/// <summary>
/// Checks strict order per key (P19). It sees the state only after each entry, so it accepts any order among the runs
/// that became ready in the same entry.
/// </summary>
internal sealed class OrderRules(Counts counts)
{
    // For each line, the run that was leased last, for as long as it keeps its place.
    private readonly Dictionary<string, long> _heads = new(StringComparer.Ordinal);
    private readonly Dictionary<long, Place> _places = [];

    public void Check(EntryApplied entry)
    {
        // A run can fail and be requeued in one entry. Unless it blocks, it has then lost its place.
        foreach (var requeued in entry.Facts.OfType<RunRequeued>())
        {
            if (_places.GetValueOrDefault(requeued.Seq) is { Run: { Blocks: false, State: RunState.Leased } run })
            {
                GiveUpHead(run);
            }
        }

        OrderedRunSeen[] changed = [.. entry.Facts.OfType<OrderedRunSeen>()];
        foreach (var run in changed)
        {
            Update(run, entry.Index);
        }

        foreach (var run in changed.Where(static run => run.State == RunState.Leased))
        {
            CheckLease(run);
        }
    }

    private void Update(OrderedRunSeen run, long index)
    {
        var old = _places.GetValueOrDefault(run.Seq);
        var isKept = RunFacts.IsLiveIn(run.State) || run is { Blocks: true, State: RunState.Dead or RunState.Unknown };
        if (old is not null && (!isKept || old.Run.Line != run.Line))
        {
            GiveUpHead(old.Run);
        }

        if (!isKept)
        {
            _places.Remove(run.Seq);
            return;
        }

        var mayHaveJoined = old is { Run: { State: RunState.Ready } or { IsInDoubt: true } };
        _places[run.Seq] = new Place(run, run.IsInDoubt ? 0 : mayHaveJoined ? old!.Earliest : index, index);
    }

    private void CheckLease(OrderedRunSeen run)
    {
        var passing = _places.Values.Where(other => other.Run.IsPassing && other.Run.Line == run.Line)
            .MinBy(static other => other.Run.Seq)?.Run;
        if (passing is not null)
        {
            Rule.Hold("P19", passing.Seq == run.Seq, $"{run} was leased before the follow-up {passing} had finished.");
            return;
        }

        if (!_heads.TryAdd(run.Line, run.Seq))
        {
            var head = _places[_heads[run.Line]].Run;
            Rule.Hold("P19", head.Seq == run.Seq, $"{run} was leased while {head} has its key.");
            return;
        }

        var earliest = _places[run.Seq].Earliest;
        var overtaken = _places.Values.FirstOrDefault(other => other.Latest < earliest
            && other.Run is { State: RunState.Ready, IsInDoubt: false } && other.Run.Line == run.Line);
        Rule.Hold("P19", overtaken is null, $"{run} was leased before {overtaken?.Run}.");
        counts.OrderedLeases++;
    }

    private void GiveUpHead(OrderedRunSeen run)
    {
        if (_heads.GetValueOrDefault(run.Line) == run.Seq)
        {
            _heads.Remove(run.Line);
        }
    }

    // A ready run joined its line in an entry whose index is from Earliest to Latest.
    private sealed record Place(OrderedRunSeen Run, long Earliest, long Latest);
}
