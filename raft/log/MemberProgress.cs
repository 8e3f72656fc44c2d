using System.Net;

namespace Sched.Raft;

/// <summary>
/// Tracks how much of the leader's log each member has on disk. The leader's own disk counts like any other: a majority
/// can commit an entry before the leader has flushed it.
/// </summary>
internal sealed class MemberProgress
{
    // Guards the fields below. Responses arrive concurrently.
    private readonly Lock _lock = new();
    private readonly Dictionary<EndPoint, AppendResponse> _lastResponseByMember = [];
    private long _term = -1;

    private readonly record struct AppendResponse(long MatchIndex, long SentAt);

    /// <summary>Starts a new term as leader and discards earlier responses.</summary>
    public void BeginTerm(long term)
    {
        lock (_lock)
        {
            _lastResponseByMember.Clear();
            _term = term;
        }
    }

    /// <summary>Discards all responses after a membership change.</summary>
    public void ClearResponses()
    {
        lock (_lock)
        {
            _lastResponseByMember.Clear();
        }
    }

    /// <summary>Records the index that a member has reported as persisted.</summary>
    /// <param name="member">The member's address.</param>
    /// <param name="term">The term in which the request was sent.</param>
    /// <param name="matchIndex">
    /// The member's match index: the last entry that matches the leader's log and is on the member's disk.
    /// </param>
    /// <param name="sentAt">When the request was sent.</param>
    public void RecordResponse(EndPoint member, long term, long matchIndex, long sentAt)
    {
        lock (_lock)
        {
            if (term == _term)
            {
                _lastResponseByMember[member] = new AppendResponse(matchIndex, sentAt);
            }
        }
    }

    /// <summary>The highest index that a member has persisted; 0 if it has not responded in this term.</summary>
    public long GetMatchIndex(EndPoint member)
    {
        lock (_lock)
        {
            return _lastResponseByMember.GetValueOrDefault(member).MatchIndex;
        }
    }

    /// <summary>The highest index that a majority of the members has persisted; 0 if there is none.</summary>
    public long GetMajorityMatchIndex(IReadOnlyCollection<EndPoint> members) =>
        Math.Max(GetMajorityValue(members, static response => response.MatchIndex), 0);

    /// <summary>The send time of the last heartbeat that a majority acknowledged.</summary>
    public long GetQuorumContactTimestamp(IReadOnlyCollection<EndPoint> members) =>
        GetMajorityValue(members, static response => response.SentAt);

    private long GetMajorityValue(IReadOnlyCollection<EndPoint> members, Func<AppendResponse, long> value)
    {
        if (members.Count == 0)
        {
            return long.MinValue;
        }

        var values = new long[members.Count];
        var count = 0;
        lock (_lock)
        {
            foreach (var member in members)
            {
                values[count++] =
                    _lastResponseByMember.TryGetValue(member, out var response) ? value(response) : long.MinValue;
            }
        }

        // After sorting in ascending order, the lower median is the highest value that a majority has reached.
        Array.Sort(values);
        return values[(values.Length - 1) / 2];
    }
}
