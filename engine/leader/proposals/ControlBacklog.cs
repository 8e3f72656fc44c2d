using System.Collections;
using Sched.Wire.Format;

namespace Sched.Leader;

/// <summary>
/// The commands other than submits that wait to be proposed. Their owners are served round-robin, and each is
/// guaranteed an equal share of the backlog. One owner's commands stay in order.
/// </summary>
internal sealed class ControlBacklog(LeaderOptions options) : IEnumerable<Proposal>
{
    private const int TurnsPerFullEntry = 4;

    private readonly RoundRobinQueue<string, Proposal> _queuedProposals = new();
    private readonly Dictionary<string, (int Count, long Bytes)> _sizesByOwner = [];
    private long _totalBytes;

    public int Count => _queuedProposals.Count;

    /// <exception cref="OverloadedException">The backlog is full and the owner has used up its share of it.</exception>
    public void Add(Proposal proposal)
    {
        var isNew = !_sizesByOwner.TryGetValue(proposal.Owner, out var own);
        var owners = _sizesByOwner.Count + (isNew ? 1 : 0);
        var (maxCount, maxBytes) = (options.MaxQueuedControlCommands, options.MaxQueuedControlBytes);
        if ((Count >= maxCount && own.Count >= maxCount / owners)
            || (proposal.EstimatedBytes > 0 && _totalBytes >= maxBytes && own.Bytes >= maxBytes / owners))
        {
            throw new OverloadedException();
        }

        AddRemainder(proposal);
    }

    /// <summary>Adds a command whose earlier parts were applied, and which therefore must not be rejected.</summary>
    public void AddRemainder(Proposal proposal)
    {
        var own = _sizesByOwner.GetValueOrDefault(proposal.Owner);
        _sizesByOwner[proposal.Owner] = (own.Count + 1, own.Bytes + proposal.EstimatedBytes);
        _totalBytes += proposal.EstimatedBytes;
        _queuedProposals.Enqueue(proposal.Owner, proposal);
    }

    /// <summary>
    /// Adds commands to a log entry until one does not fit. An owner's turn ends after a quarter of the entry, or with
    /// the entry. An owner that has added nothing keeps its turn, so that a large command is not overtaken for ever.
    /// </summary>
    public void FillEntry(PendingEntry entry)
    {
        var (items, turnItems, turnBytes) = (0, 0, 0L);
        while (Count > 0)
        {
            var next = _queuedProposals.Peek();
            if ((items > 0 && items + next.ItemCount > options.ControlItemsPerEntry)
                || !entry.TryAddClientProposal(next))
            {
                break;
            }

            items += Math.Max(next.ItemCount, 1);
            (turnItems, turnBytes) = (turnItems + Math.Max(next.ItemCount, 1), turnBytes + next.EstimatedBytes);
            if (DequeueAndCheckIfLast())
            {
                (turnItems, turnBytes) = (0, 0);
            }
            else if (turnItems * TurnsPerFullEntry >= options.ControlItemsPerEntry
                || turnBytes * TurnsPerFullEntry >= EntryWriter.MaxBytes)
            {
                (turnItems, turnBytes) = (0, 0);
                _queuedProposals.MoveToNextOwner();
            }
        }

        if (turnItems > 0)
        {
            _queuedProposals.MoveToNextOwner();
        }
    }

    public void Clear()
    {
        _queuedProposals.Clear();
        _sizesByOwner.Clear();
        _totalBytes = 0;
    }

    public IEnumerator<Proposal> GetEnumerator() => _queuedProposals.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    // Returns true if the command was its owner's last.
    private bool DequeueAndCheckIfLast()
    {
        var proposal = _queuedProposals.DequeueKeepingTurn(out var isLast);
        _totalBytes -= proposal.EstimatedBytes;
        Invariant.Holds(_totalBytes >= 0);
        Invariant.Holds(Count > 0 || _totalBytes == 0);
        if (isLast)
        {
            _sizesByOwner.Remove(proposal.Owner);
        }
        else
        {
            var own = _sizesByOwner[proposal.Owner];
            _sizesByOwner[proposal.Owner] = (own.Count - 1, own.Bytes - proposal.EstimatedBytes);
        }

        return isLast;
    }
}
