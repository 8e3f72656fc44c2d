using Sched.Engine.Applier;

namespace Sched.Raft;

/// <summary>
/// A proposal made by this node, kept in memory by log index until that index is applied. Another leader may overwrite
/// the entry at that index, so compare the proposal's term with the entry's term before using it.
/// </summary>
internal sealed class LogProposal(long term, object context)
{
    private volatile object? _outcome;
    private volatile bool _isAppended;

    public long Term => term;

    public object Context => context;

    /// <summary>False when the entry certainly never reached the log.</summary>
    public bool IsAppended => _isAppended;

    /// <summary>The proposal's outcome; null until known.</summary>
    public ProposalOutcome? Outcome => (ProposalOutcome?)_outcome;

    public void MarkAppended() => _isAppended = true;

    public void Complete(ProposalOutcome outcome) => _outcome = outcome;
}
