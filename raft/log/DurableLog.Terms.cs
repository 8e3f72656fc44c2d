using DotNext.Net.Cluster;

namespace Sched.Raft;

/// <summary>
/// Persists the term and the vote before either is visible to another node. A higher term makes the leader step down.
/// </summary>
internal abstract partial class DurableLog
{
    /// <summary>
    /// The maximum plausible term increase. Each election raises the term by one, so a larger jump means corruption or
    /// a forged message. Such jumps are rejected because a term near long.MaxValue would prevent all further elections.
    /// </summary>
    public const long MaxTermJump = 1_000_000;

    // Serializes changes to the term and vote, including the disk write. Acquire before _termLock.
    private readonly Lock _votingLock = new();
    private long _term;

    /// <summary>The highest term that this node has seen.</summary>
    public virtual long Term => Volatile.Read(ref _term);

    public virtual bool IsVotedFor(in ClusterMemberId id) => _voteFile.VotedFor is not { } vote || vote == id;

    public virtual ValueTask<long> IncrementTermAsync(ClusterMemberId member, CancellationToken token = default)
    {
        lock (_votingLock)
        {
            PersistTermAndVote(Term + 1, member);
            return ValueTask.FromResult(Term);
        }
    }

    public virtual async ValueTask UpdateTermAsync(long term, bool resetLastVote, CancellationToken token = default)
    {
        // The exception makes the library reject the message that contained the term.
        if (IsImplausibleTerm(term))
        {
            throw new InvalidDataException(ImplausibleTermMessage(term));
        }

        var wasLeader = LeaderTerm >= 0;
        lock (_votingLock)
        {
            PersistTermAndVote(term, resetLastVote ? null : _voteFile.VotedFor);
        }

        if (wasLeader && _hooks.OnTermRaised is { } hook)
        {
            await hook().ConfigureAwait(false);
        }
    }

    public virtual ValueTask UpdateVotedForAsync(ClusterMemberId member, CancellationToken token = default)
    {
        lock (_votingLock)
        {
            PersistTermAndVote(Term, member);
        }

        return ValueTask.CompletedTask;
    }

    private bool IsImplausibleTerm(long term) => term - Term > MaxTermJump;

    private string ImplausibleTermMessage(long term) =>
        $"Another node reported an implausible term {term}; this node is at term {Term}.";

    private void PersistTermAndVote(long term, ClusterMemberId? vote)
    {
        Invariant.Holds(_votingLock.IsHeldByCurrentThread);
        if (term != Term)
        {
            lock (_termLock)
            {
                Volatile.Write(ref _leaderTerm, -1);
            }
        }

        try
        {
            _voteFile.WriteTermAndVote(term, vote);
        }
        catch (Exception e)
        {
            Failed?.Invoke(e);
            throw;
        }

        lock (_termLock)
        {
            Volatile.Write(ref _term, term);
        }
    }
}
