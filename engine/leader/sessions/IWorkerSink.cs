using Sched.Engine;

namespace Sched.Leader;

/// <summary>The leader's side of a worker connection. Methods are called on the scheduler and must not block.</summary>
public interface IWorkerSink
{
    /// <summary>Whether the worker has a payload codec. Only then does it get encoded jobs.</summary>
    bool HasCodec => false;

    /// <summary>Reports the acks with which the leader returns encoded jobs instead of sending them.</summary>
    void OnLeasesWithheld(AckItem[] acks)
    {
    }

    /// <summary>Sends new leases, or resends leases that the worker did not list when it resumed its session.</summary>
    void SendLeases(DeliveredBlock block);

    /// <summary>Completes when the sink no longer holds any of the leases that it was given so far.</summary>
    Task WhenLeasesWrittenAsync() => Task.CompletedTask;

    void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices);

    /// <summary>
    /// Tells the worker to release its unstarted jobs from these queues: those with the given fencing tokens, or all if
    /// there are no tokens.
    /// </summary>
    void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens);

    /// <summary>Tells the worker to finish its jobs and exit.</summary>
    void SendDrain();

    /// <summary>
    /// Nothing more will be sent over this connection. The reason is one of <see cref="DisconnectReason"/>; only
    /// <see cref="DisconnectReason.SessionExpired"/> and <see cref="DisconnectReason.WorkerShutdown"/> mean that the
    /// session is closed too.
    /// </summary>
    void OnClosed(string reason);
}
