using System.Collections;
using Sched.Engine;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// The submit commands waiting to be proposed. Namespaces are served round-robin, and each is guaranteed an equal share
/// of the backlog, so one busy namespace cannot starve the others.
/// </summary>
internal sealed class SubmitBacklog(LeaderOptions options) : IEnumerable<Proposal>
{
    private const int TurnsPerEntry = 4;

    private readonly RoundRobinQueue<string, Proposal> _waiting = new();
    private readonly Dictionary<string, BacklogSize> _sizes = [];
    private BacklogSize _backlogSize;

    /// <exception cref="OverloadedException">
    /// The backlog is full and the namespace has used up its share of it.
    /// </exception>
    public void Add(Proposal proposal)
    {
        var owner = OwnerOf(proposal);
        var isNew = !_sizes.TryGetValue(owner, out var size);
        if (IsFull(_backlogSize, parts: 1) && IsFull(size, parts: _sizes.Count + (isNew ? 1 : 0)))
        {
            throw new OverloadedException();
        }

        _sizes[owner] = size.With(proposal);
        _backlogSize = _backlogSize.With(proposal);
        _waiting.Add(owner, proposal);
    }

    /// <summary>
    /// Fills a log entry with submits, round-robin across namespaces. Each namespace's turn is limited to a quarter of
    /// the entry.
    /// </summary>
    /// <returns>A submit that was dequeued but does not fit into this entry; otherwise null.</returns>
    public Proposal? Fill(PendingEntry entry)
    {
        var (all, turn) = (default(BacklogSize), default(BacklogSize));
        while (_waiting.Count > 0)
        {
            var next = _waiting.Peek();
            var filled = all.With(next);
            if (all.Jobs > 0 && filled.Jobs > options.JobsPerEntry)
            {
                return null;
            }

            (all, turn) = (filled, turn.With(next));
            Take(out var isLast);
            if (isLast || turn.Jobs * TurnsPerEntry >= options.JobsPerEntry
                || turn.Bytes * TurnsPerEntry >= EntryWriter.BytesMax)
            {
                turn = default;
                if (!isLast)
                {
                    _waiting.EndTurn();
                }
            }

            if (!entry.TryAdd(next))
            {
                return next;
            }
        }

        return null;
    }

    public void Clear()
    {
        _waiting.Clear();
        _sizes.Clear();
        _backlogSize = default;
    }

    public IEnumerator<Proposal> GetEnumerator() => _waiting.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static string OwnerOf(Proposal proposal) =>
        proposal.Command is SubmitBlock block ? block.Namespace : ((SubmitJobs)proposal.Command).Namespace;

    private void Take(out bool isLast)
    {
        var proposal = _waiting.TakeKeepingTurn(out isLast);
        var owner = OwnerOf(proposal);
        _backlogSize = _backlogSize.Without(proposal);

        // An accounting error here would make the backlog reject submits while empty, or accept them without limit.
        Invariant.Holds(_backlogSize.Jobs >= 0);
        Invariant.Holds(_backlogSize.Bytes >= 0);
        if (isLast)
        {
            _sizes.Remove(owner);
        }
        else
        {
            _sizes[owner] = _sizes[owner].Without(proposal);
        }
    }

    private bool IsFull(BacklogSize backlogSize, int parts) =>
        backlogSize.Jobs >= options.JobsWaitingMax / parts || backlogSize.Bytes >= options.BytesWaitingMax / parts;

    private readonly record struct BacklogSize(int Jobs, long Bytes)
    {
        public BacklogSize With(Proposal proposal) => new(Jobs + proposal.Items, Bytes + proposal.Bytes);

        public BacklogSize Without(Proposal proposal) => new(Jobs - proposal.Items, Bytes - proposal.Bytes);
    }
}
