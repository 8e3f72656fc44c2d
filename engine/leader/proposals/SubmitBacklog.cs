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
    private const int NamespaceTurnsPerFullEntry = 4;

    private readonly RoundRobinQueue<string, Proposal> _queuedProposals = new();
    private readonly Dictionary<string, BacklogSize> _sizesByNamespace = [];
    private BacklogSize _totalSize;

    public bool IsEmpty => _queuedProposals.Count == 0;

    /// <exception cref="OverloadedException">
    /// The backlog is full and the namespace has used up its share of it.
    /// </exception>
    public void Add(Proposal proposal)
    {
        var isNew = !_sizesByNamespace.TryGetValue(GetNamespace(proposal), out var size);
        if (IsBacklogShareFull(_totalSize, shareCount: 1)
            && IsBacklogShareFull(size, shareCount: _sizesByNamespace.Count + (isNew ? 1 : 0)))
        {
            throw new OverloadedException();
        }

        AddRemainder(proposal);
    }

    /// <summary>Adds a submit whose earlier parts were applied, and which therefore must not be rejected.</summary>
    public void AddRemainder(Proposal proposal)
    {
        var namespaceName = GetNamespace(proposal);
        _sizesByNamespace[namespaceName] = _sizesByNamespace.GetValueOrDefault(namespaceName).Plus(proposal);
        _totalSize = _totalSize.Plus(proposal);
        _queuedProposals.Enqueue(namespaceName, proposal);
    }

    /// <summary>
    /// Fills a log entry with submits, round-robin across namespaces. Each namespace's turn is limited to a quarter of
    /// the entry, and ends with a submit that does not fit.
    /// </summary>
    /// <param name="carriedOver">
    /// The proposals that already wait for the next entry. They count toward no limit, so a submit that does not fit
    /// stays here if its namespace has one among them.
    /// </param>
    /// <returns>A submit that was dequeued but does not fit into this entry; otherwise null.</returns>
    public Proposal? FillEntry(PendingEntry entry, IEnumerable<Proposal> carriedOver)
    {
        var (entrySize, turnSize) = (default(BacklogSize), default(BacklogSize));
        while (_queuedProposals.Count > 0)
        {
            var next = _queuedProposals.Peek();
            var newEntrySize = entrySize.Plus(next);
            if (entrySize.JobCount > 0 && newEntrySize.JobCount > options.JobsPerEntry)
            {
                return null;
            }

            var fits = entry.TryAddClientProposal(next);
            if (!fits && HasSubmitOf(GetNamespace(next), carriedOver))
            {
                _queuedProposals.MoveToNextOwner();
                return null;
            }

            (entrySize, turnSize) = (newEntrySize, turnSize.Plus(next));
            DequeueProposal(out var isLast);
            if (isLast || !fits || turnSize.JobCount * NamespaceTurnsPerFullEntry >= options.JobsPerEntry
                || turnSize.Bytes * NamespaceTurnsPerFullEntry >= EntryWriter.MaxBytes)
            {
                turnSize = default;
                if (!isLast)
                {
                    _queuedProposals.MoveToNextOwner();
                }
            }

            if (!fits)
            {
                return next;
            }
        }

        return null;
    }

    public void Clear()
    {
        _queuedProposals.Clear();
        _sizesByNamespace.Clear();
        _totalSize = default;
    }

    public IEnumerator<Proposal> GetEnumerator() => _queuedProposals.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    // Follow-ups have a turn of their own. The leader submits those of all namespaces together, so they must not wait
    // behind the requests of one.
    private static string GetNamespace(Proposal proposal) => proposal.Command switch
    {
        SubmitJobs { Jobs: [{ SourceFollowUp: not null }] } => "",
        SubmitJobs submit => submit.Namespace,
        var command => ((SubmitBlock)command).Namespace,
    };

    private static bool HasSubmitOf(string namespaceName, IEnumerable<Proposal> proposals) =>
        proposals.Any(each => each.Command is SubmitJobs or SubmitBlock && GetNamespace(each) == namespaceName);

    private void DequeueProposal(out bool isLast)
    {
        var proposal = _queuedProposals.DequeueKeepingTurn(out isLast);
        var namespaceName = GetNamespace(proposal);
        _totalSize = _totalSize.Minus(proposal);

        // An accounting error here would make the backlog reject submits while empty, or accept them without limit.
        Invariant.Holds(_totalSize.JobCount >= 0);
        Invariant.Holds(_totalSize.Bytes >= 0);
        Invariant.Holds(!IsEmpty || _totalSize == default);
        if (isLast)
        {
            _sizesByNamespace.Remove(namespaceName);
        }
        else
        {
            _sizesByNamespace[namespaceName] = _sizesByNamespace[namespaceName].Minus(proposal);
        }
    }

    private bool IsBacklogShareFull(BacklogSize backlogSize, int shareCount) =>
        backlogSize.JobCount >= options.MaxQueuedSubmitJobs / shareCount
        || backlogSize.Bytes >= options.MaxQueuedSubmitBytes / shareCount;

    private readonly record struct BacklogSize(int JobCount, long Bytes)
    {
        public BacklogSize Plus(Proposal proposal) =>
            new(JobCount + proposal.ItemCount, Bytes + proposal.EstimatedBytes);

        public BacklogSize Minus(Proposal proposal) =>
            new(JobCount - proposal.ItemCount, Bytes - proposal.EstimatedBytes);
    }
}
