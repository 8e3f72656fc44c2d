using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Log;

/// <content>The leader: appends and replicates entries, counts responses and commits.</content>
internal sealed partial class ModelLog
{
    private const int EntriesPerMessage = 64;

    private readonly Dictionary<int, Follower> _followers = [];
    private long _firstOfTerm;
    private long _quorumAt;
    private long _beliefFor;
    private int _unheardBeats;
    private bool _isSyncPlanned;

    /// <summary>Called when this node wins an election.</summary>
    public void Lead(long term)
    {
        LeaderTerm = term;
        _quorumAt = Now;
        _unheardBeats = 0;
        _beliefFor = _random.Between(Options.BeliefMin, Options.BeliefMax);
        LastQuorumTimestamp = Process.Clock.GetTimestamp();
        _followers.Clear();
        FollowList();

        _firstOfTerm = Append(null).Index;
        Beat(term);
    }

    /// <summary>Steps down because there is another leader or no quorum.</summary>
    public void StepDown()
    {
        if (LeaderTerm < 0)
        {
            return;
        }

        var term = LeaderTerm;
        LeaderTerm = -1;
        _leaderHeard = null;
        LeaveProposals(term);
        FailBarriers();
        Process.After(_random.Between(0, Options.EventMax), () => LeadershipLost?.Invoke(term));
    }

    private LogEntry Append(byte[]? bytes, NodeList? members = null)
    {
        var index = _disk.LastIndex + 1;
        var entry = new LogEntry(
            index, LeaderTerm, bytes, Now, members is null ? null : members with { Version = index });
        _disk.Append(entry);
        Flush(entry.Index, entry.Term, AdvanceCommit);
        PlanSync();
        return entry;
    }

    private void Flush(long index, long term, Action then)
    {
        if (index <= _disk.Flushed)
        {
            then();
            return;
        }

        Process.After(FlushSlowness + _random.Between(0, Options.FlushMax), () => WhenDiskResponds(() =>
        {
            if (_disk.Flush(index, term))
            {
                then();
                PlanApply();
            }
        }));
    }

    // Schedules replication to the followers, so that all entries appended at the same instant are sent in one message.
    private void PlanSync()
    {
        if (!_isSyncPlanned)
        {
            _isSyncPlanned = true;
            Process.After(0, () =>
            {
                _isSyncPlanned = false;
                SyncAll(isForced: false);
            });
        }
    }

    private void Beat(long term)
    {
        if (LeaderTerm != term)
        {
            return;
        }

        if (_disk.Members.Count == 1)
        {
            NoteQuorum(Process.Clock.GetTimestamp());
        }

        // The quorum timeout counts heartbeats rather than elapsed time, so that a leader that was suspended still
        // believes it is the leader when it resumes.
        if (++_unheardBeats * Options.HeartbeatEvery > _beliefFor)
        {
            StepDown();
            return;
        }

        SyncAll(isForced: true);
        AskBarriers();
        Process.After(Options.HeartbeatEvery, () => Beat(term));
    }

    private void SyncAll(bool isForced)
    {
        if (LeaderTerm < 0)
        {
            return;
        }

        foreach (var (node, follower) in _followers)
        {
            Sync(node, follower, isForced);
        }
    }

    private void Sync(int node, Follower follower, bool isForced)
    {
        if (follower.IsAwaited && !isForced)
        {
            return;
        }

        follower.IsAwaited = true;
        var (term, sentAt, from) = (LeaderTerm, Process.Clock.GetTimestamp(), Node);
        if (follower.Next <= _disk.BaseIndex)
        {
            var shown = _disk.Shown!;
            _raft.Send(Node, node, log => log.OfferInstall(from, term, shown, sentAt));
            return;
        }

        var last = Math.Min(_disk.LastIndex, follower.Next + EntriesPerMessage - 1);
        var entries = new LogEntry[last - follower.Next + 1];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = _disk.EntryAt(follower.Next + i);
        }

        var message = new AppendMessage(
            from, term, follower.Next - 1, _disk.TermAt(follower.Next - 1), entries, Commit, sentAt);
        _raft.Send(Node, node, log => log.Receive(message));
    }

    /// <summary>Handles a follower's response, which reports the entries it has or lacks.</summary>
    public void Answered(int node, long term, long ledTerm, long match, bool isMatch, long sentAt)
    {
        if (term > _disk.Term)
        {
            TakeTerm(term);
        }

        if (LeaderTerm != ledTerm)
        {
            return;
        }

        if (!_followers.TryGetValue(node, out var follower))
        {
            return;
        }

        follower.IsAwaited = false;
        follower.SentAt = Math.Max(follower.SentAt, sentAt);
        if (isMatch)
        {
            follower.Match = Math.Max(follower.Match, match);
            follower.Next = follower.Match + 1;
            AdvanceCommit();
        }
        else
        {
            follower.Next = Math.Max(follower.Match + 1, Math.Min(follower.Next - 1, match + 1));
        }

        NoteQuorum(MajorityOf(static each => each.SentAt, Process.Clock.GetTimestamp()));
        if (follower.Next <= _disk.LastIndex)
        {
            Sync(node, follower, isForced: false);
        }
    }

    private void NoteQuorum(long sentAt)
    {
        if (sentAt > LastQuorumTimestamp || _disk.Members.Count == 1)
        {
            LastQuorumTimestamp = sentAt;
            _quorumAt = Now;
            _unheardBeats = 0;
        }
    }

    // Advances the commit index. As Raft requires, entries from older terms commit only together with an entry from the
    // current term.
    private void AdvanceCommit()
    {
        if (LeaderTerm < 0)
        {
            return;
        }

        var index = MajorityOf(static each => each.Match, _disk.Flushed);
        index = Math.Min(index, _disk.Flushed);
        if (index > Commit && _disk.TermAt(index) == LeaderTerm)
        {
            Commit = index;
            PlanApply();
        }
    }

    // The highest index that a majority of members has reached.
    private long MajorityOf(Func<Follower, long> of, long own)
    {
        Span<long> all = stackalloc long[_disk.Members.Count];
        all[0] = own;
        var count = 1;
        foreach (var follower in _followers.Values)
        {
            if (!follower.IsNewcomer)
            {
                all[count++] = of(follower);
            }
        }

        all.Sort();
        return all[^_disk.Members.Majority];
    }

    private sealed class Follower
    {
        public long Next { get; set; }
        public long Match { get; set; }

        /// <summary>When the last acknowledged message was sent, by this node's clock.</summary>
        public long SentAt { get; set; }

        public bool IsAwaited { get; set; }

        /// <summary>
        /// True for a joining node: it receives all entries but does not count toward the quorum yet.
        /// </summary>
        public bool IsNewcomer { get; set; }
    }
}

/// <summary>
/// A message that carries log entries to a follower, along with the index and term of the entry that precedes them.
/// </summary>
internal sealed record AppendMessage(
    int From, long Term, long PreviousIndex, long PreviousTerm, LogEntry[] Entries, long Commit, long SentAt);
