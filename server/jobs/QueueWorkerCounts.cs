using Sched.Engine;
using Sched.Leader;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Summary counts for a queue's workers.</summary>
/// <param name="Workers">The total number of workers.</param>
/// <param name="Able">
/// The number of workers that currently accept jobs. The rest are unresponsive or shutting down.
/// </param>
/// <param name="Slots">The total concurrency of the workers that accept jobs.</param>
/// <param name="HasQuarantined">
/// Whether any worker is quarantined because it fails jobs while other workers succeed.
/// </param>
/// <param name="HasFreeSlot">Whether any worker could start a job now.</param>
internal readonly record struct QueueWorkerCounts(
    int Workers, int Able, long Slots, bool HasQuarantined, bool HasFreeSlot)
{
    /// <summary>The number of handlers that the workers are running, for this queue or any other.</summary>
    public long Running { get; private init; }

    /// <param name="worker">The leader's in-memory state for the worker; null if the leader is not tracking it.</param>
    /// <param name="session">The worker's session; null if it has ended.</param>
    public QueueWorkerCounts With(WorkerView? worker, SessionView? session)
    {
        var counts = this with
        {
            Workers = Workers + (worker is { IsAbandoned: true } ? 0 : 1),
            Running = Running + (worker?.RunningOf(session?.Leased ?? 0) ?? 0),
        };
        return worker is not { Slots: > 0, UnresponsiveSinceMs: null } ? counts : counts with
        {
            Able = Able + 1,
            Slots = Slots + worker.Slots,
            HasQuarantined = HasQuarantined || session?.QuarantinedUntilMs is not null,
            HasFreeSlot = HasFreeSlot || session?.Leased < worker.Slots,
        };
    }

    /// <summary>Counts the workers of all queues in one pass over the sessions.</summary>
    public static Dictionary<uint, QueueWorkerCounts> OfAll(Replica node)
    {
        var crowds = new Dictionary<uint, QueueWorkerCounts>();
        foreach (var session in node.Host.Read(static engine => engine.Sessions.List(0, Limits.SessionsMax)))
        {
            var worker = node.Runtime.FindWorker(session.Number);
            foreach (var queue in session.Queues.Distinct())
            {
                crowds[queue] = crowds.GetValueOrDefault(queue).With(worker, session);
            }
        }

        return crowds;
    }
}
