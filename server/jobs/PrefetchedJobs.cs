using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Finds leased jobs that are waiting in a worker for a free slot. Only the leader tracks this.</summary>
internal static class PrefetchedJobs
{
    public static bool IsPrefetched(Replica node, in RunView run) =>
        run.State == RunState.Leased
        && node.Runtime.Workers.FindWorker(run.SessionNumber)?.IsPrefetched(run.LeaseToken) == true;

    public static Dictionary<uint, IdleLeases> CountIdleLeasesByQueue(Replica node) =>
        CountIdleLeasesBy(node, static (_, lease) => lease.QueueNumber);

    /// <summary>Counts the leases without a running handler. Reads leases only for workers that have any.</summary>
    public static Dictionary<TGroup, IdleLeases> CountIdleLeasesBy<TGroup>(
        Replica node, Func<JobEngine, LeaseView, TGroup> groupOf)
        where TGroup : notnull
    {
        var counts = new Dictionary<TGroup, IdleLeases>();
        var leases = new List<LeaseView>();
        foreach (var session in node.Host.Read(static engine => engine.Sessions.List(0, Limits.MaxSessions)))
        {
            if (node.Runtime.Workers.FindWorker(session.Number) is not { } worker
                || worker.CountRunningJobs(session.LeasedCount) == session.LeasedCount)
            {
                continue;
            }

            leases.Clear();
            var groups = node.Host.Read(engine =>
            {
                engine.Sessions.ListLeases(session.Number, leases);
                return leases.ConvertAll(lease => groupOf(engine, lease));
            });

            // If more handlers have started than the worker has slots, the oldest are taken to have finished.
            var running = worker.CountRunningJobs(leases.Count);
            for (var i = leases.Count - 1; i >= 0; i--)
            {
                if (running > 0 && worker.StartedLeaseTokens.Contains(leases[i].Token.Value))
                {
                    running--;
                    continue;
                }

                var (total, prefetched) = counts.GetValueOrDefault(groups[i]);
                counts[groups[i]] =
                    new IdleLeases(total + 1, prefetched + (worker.IsPrefetched(leases[i].Token) ? 1 : 0));
            }
        }

        return counts;
    }
}

/// <summary>Leases whose handlers are not known to be running.</summary>
/// <param name="TotalCount">All such leases, including those whose results are being committed.</param>
/// <param name="PrefetchedCount">The leases that wait for a free slot.</param>
internal readonly record struct IdleLeases(int TotalCount, int PrefetchedCount);
