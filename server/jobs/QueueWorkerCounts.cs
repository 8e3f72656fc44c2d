using Sched.Engine;
using Sched.Leader;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Summary counts for a queue's workers.</summary>
/// <param name="WorkerCount">The total number of workers.</param>
/// <param name="AcceptingWorkerCount">
/// The number of workers that currently accept jobs. The rest are unresponsive or shutting down.
/// </param>
/// <param name="AcceptingSlotCount">The total concurrency of the workers that accept jobs.</param>
/// <param name="HasQuarantinedWorker">
/// Whether any worker is quarantined because it fails jobs while other workers succeed.
/// </param>
/// <param name="HasFreeSlot">Whether any worker could start a job now.</param>
internal readonly record struct QueueWorkerCounts(
    int WorkerCount, int AcceptingWorkerCount, long AcceptingSlotCount, bool HasQuarantinedWorker, bool HasFreeSlot)
{
    /// <summary>The number of handlers that the workers are running, for this queue or any other.</summary>
    public long RunningHandlerCount { get; private init; }

    /// <param name="worker">The leader's in-memory state for the worker; null if the leader is not tracking it.</param>
    /// <param name="session">The worker's session; null if it has ended.</param>
    public QueueWorkerCounts WithWorkerAdded(WorkerView? worker, SessionView? session)
    {
        var counts = this with
        {
            WorkerCount = WorkerCount + (worker is { IsAbandoned: true } ? 0 : 1),
            RunningHandlerCount = RunningHandlerCount + (worker?.CountRunningJobs(session?.LeasedCount ?? 0) ?? 0),
        };
        return worker is not { Slots: > 0, UnresponsiveSinceMs: null } ? counts : counts with
        {
            AcceptingWorkerCount = AcceptingWorkerCount + 1,
            AcceptingSlotCount = AcceptingSlotCount + worker.Slots,
            HasQuarantinedWorker = HasQuarantinedWorker || session?.QuarantinedUntilMs is not null,
            HasFreeSlot = HasFreeSlot || session?.LeasedCount < worker.Slots,
        };
    }

    /// <summary>Counts the workers of all queues in one pass over the sessions.</summary>
    public static Dictionary<uint, QueueWorkerCounts> CountForAllQueues(Replica node)
    {
        var countsByQueue = new Dictionary<uint, QueueWorkerCounts>();
        foreach (var session in node.Host.Read(static engine => engine.Sessions.List(0, Limits.MaxSessions)))
        {
            var worker = node.Runtime.Workers.FindWorker(session.Number);
            foreach (var queue in session.QueueNumbers.Distinct())
            {
                countsByQueue[queue] = countsByQueue.GetValueOrDefault(queue).WithWorkerAdded(worker, session);
            }
        }

        return countsByQueue;
    }
}
