using Sched.Engine.Applier;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Log;

/// <content>Proposals and barriers, and their results.</content>
internal sealed partial class ModelLog
{
    private readonly Dictionary<long, List<Pending>> _pending = [];
    private readonly List<Barrier> _barriers = [];
    private long _barrierCount;

    /// <summary>Proposal results are delayed until this time, unless leadership is lost.</summary>
    public long HangsUntil { get; set; }

    public Task<ProposalOutcome> ProposeAsync(ReadOnlyMemory<byte> entry, long term, object context)
    {
        if (term < 0 || term != LeaderTerm || _holds > 0 || _random.Happens(Options.Rejected, 1_000))
        {
            return Task.FromResult(ProposalOutcome.NotAppended);
        }

        // Concurrent proposals are appended in any order.
        var pending = new Pending(term, context);
        Process.After(_random.Between(0, 200 * Timeline.Microsecond), () => Append(pending, entry));
        return pending.Fate.Task;
    }

    public Task<long> ReadBarrierAsync(long term, CancellationToken token)
    {
        if (term < 0 || term != LeaderTerm)
        {
            return Task.FromException<long>(new NotLeaderException());
        }

        var barrier = new Barrier(++_barrierCount, term, Math.Max(Commit, _firstOfTerm));
        _barriers.Add(barrier);
        token.Register(() => barrier.Index.TrySetCanceled(token));
        Process.After(Process.Clock.ToTrue(Options.BarrierTimeout), () => Fail(barrier));
        Ask(barrier);
        Process.After(0, AnswerBarriers);
        return barrier.Index.Task;
    }

    /// <summary>Responds to another node's leadership probe.</summary>
    public void Probe(int from, long term, long number, long sentAt)
    {
        if (Heed(from, term, sentAt))
        {
            var node = Node;
            _raft.Send(Node, from, log => log.Confirm(node, term, number));
        }
    }

    private void Confirm(int node, long term, long number)
    {
        if (LeaderTerm == term && _barriers.Find(barrier => barrier.Number == number) is { } asked)
        {
            asked.Answers.Add(node);
            AnswerBarriers();
        }
    }

    private void Append(Pending pending, ReadOnlyMemory<byte> bytes)
    {
        if (LeaderTerm != pending.Term)
        {
            pending.Fate.TrySetResult(ProposalOutcome.NotAppended);
            return;
        }

        var entry = Append(bytes.ToArray());
        if (!_pending.TryGetValue(entry.Index, out var waiting))
        {
            _pending.Add(entry.Index, waiting = []);
        }

        waiting.Add(pending);
        if (_random.Happens(Options.Unknown, 1_000))
        {
            RespondLater(pending, ProposalOutcome.Unknown, 10 * Timeline.Millisecond);
        }
    }

    // Returns the context of the proposal that produced this entry, if this node proposed it. Any other proposal
    // pending at the same index has been overwritten by another leader.
    private object? Meet(LogEntry entry)
    {
        if (!_pending.Remove(entry.Index, out var waiting))
        {
            return null;
        }

        object? context = null;
        foreach (var pending in waiting)
        {
            var isOurs = pending.Term == entry.Term;
            context = isOurs ? pending.Context : context;
            _raft.Counts.Overwritten += isOurs ? 0 : 1;
            _raft.Counts.LateApplied += isOurs && LeaderTerm != pending.Term ? 1 : 0;
            RespondLater(
                pending, isOurs ? ProposalOutcome.Applied : ProposalOutcome.Overwritten, 500 * Timeline.Microsecond);
        }

        return context;
    }

    private void RespondLater(Pending pending, ProposalOutcome outcome, long within)
    {
        var hang = outcome == ProposalOutcome.Applied ? Math.Max(0, HangsUntil - Now) : 0;
        Process.After(hang + _random.Between(0, within), () => Answer(pending, outcome));
    }

    private void Answer(Pending pending, ProposalOutcome outcome)
    {
        if (pending.Fate.TrySetResult(outcome))
        {
            _raft.Counts.Unknowns += outcome == ProposalOutcome.Unknown ? 1 : 0;
        }
    }

    // Reports the outcome of a term's pending proposals as unknown, after a random delay. Proposals that are applied
    // before the delay ends still succeed.
    private void LeaveProposals(long term)
    {
        foreach (var pending in _pending.Values.SelectMany(static waiting => waiting).Where(each => each.Term == term))
        {
            RespondLater(
                pending, ProposalOutcome.Unknown, _random.Happens(1, 4) ? 3 * Timeline.Second : Options.EventMax);
        }
    }

    private void LeaveProposalsUpTo(long index)
    {
        foreach (var at in _pending.Keys.Where(each => each <= index).ToArray())
        {
            _pending.Remove(at, out var waiting);
            waiting!.ForEach(pending => RespondLater(pending, ProposalOutcome.Unknown, Options.EventMax));
        }
    }

    private void AskBarriers()
    {
        foreach (var barrier in _barriers)
        {
            Ask(barrier);
        }
    }

    private void Ask(Barrier barrier)
    {
        var (from, term, number, sentAt) = (Node, LeaderTerm, barrier.Number, Process.Clock.GetTimestamp());
        foreach (var node in Others().Where(node => !barrier.Answers.Contains(node)))
        {
            _raft.Send(Node, node, log => log.Probe(from, term, number, sentAt));
        }
    }

    private void AnswerBarriers()
    {
        for (var i = _barriers.Count - 1; i >= 0; i--)
        {
            var barrier = _barriers[i];
            var isConfirmed = barrier.Term == LeaderTerm
                && barrier.Answers.Count(_disk.Members.Has) + 1 >= _disk.Members.Majority;
            if (isConfirmed && Applied >= barrier.ReadIndex)
            {
                _barriers.RemoveAt(i);
                barrier.Index.TrySetResult(Applied);
            }
        }
    }

    private void FailBarriers()
    {
        foreach (var barrier in _barriers.ToArray())
        {
            Fail(barrier);
        }
    }

    private void Fail(Barrier barrier)
    {
        _barriers.Remove(barrier);
        barrier.Index.TrySetException(new NotLeaderException());
    }

    private sealed record Pending(long Term, object Context)
    {
        public TaskCompletionSource<ProposalOutcome> Fate { get; } = new();
    }

    private sealed record Barrier(long Number, long Term, long ReadIndex)
    {
        public TaskCompletionSource<long> Index { get; } = new();

        public HashSet<int> Answers { get; } = [];
    }
}
