using Sched.Leader;

namespace Sched.Server.Requests;

/// <summary>
/// One lock for each name in a namespace, for requests that read the state and then change it. Requests get a lock in
/// the order of their arrival. The locks are local to the leader. Use this only on the node's scheduler.
/// </summary>
internal sealed class RequestLocks
{
    /// <summary>The requests that may hold or await a lock. Admission does not count those that wait.</summary>
    public const int MaxRequestsPerNamespace = 1_024;

    private readonly KeyedSemaphore<(string Namespace, string Name)> _locks = new(permits: 1);
    private readonly UsageCounts _requestCounts = new();

    /// <summary>Runs an action once no other action holds the name's lock. The token cancels only the wait.</summary>
    /// <exception cref="ThrottledException">The namespace has too many requests here.</exception>
    public async Task<T> RunLockedAsync<T>(
        Caller caller, string ns, string name, Func<Task<T>> action, CancellationToken token)
    {
        if (_requestCounts[ns] == MaxRequestsPerNamespace)
        {
            throw new ThrottledException(ns, caller.Seat.Class);
        }

        _requestCounts.Add(ns, 1);
        try
        {
            // The holder of the lock needs a seat to continue.
            return await _locks.RunAsync(
                (ns, name), action, turn => caller.Seat.WaitWithoutSeatAsync(turn.WaitAsync(token)));
        }
        finally
        {
            _requestCounts.Add(ns, -1);
        }
    }
}
