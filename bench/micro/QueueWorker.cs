using Sched.Engine;

namespace Sched.Bench;

/// <summary>A simulated worker for one or more queues.</summary>
internal sealed class QueueWorker
{
    private const int MaxLeases = 1_000;
    private const long MaxPayloadBytes = 1 << 30;

    private readonly EntryFeeder _feeder;
    private readonly uint _session;

    public QueueWorker(EntryFeeder feeder, params string[] queues)
    {
        _feeder = feeder;
        var id = new SessionId((ulong)feeder.Host.AppliedIndex, 1);
        _session = (uint)feeder.Do(
            new OpenSession(id, JobEngine.DefaultNamespace, queues, 15_000, "worker")).ReturnValue;
    }

    /// <summary>Leases ready jobs. Returns false if none is ready or the worker already holds 1,000 leases.</summary>
    public bool TryTake(long clockMs = 0) =>
        _feeder.Do(new GrantLeases(_session, MaxLeases, MaxLeases, MaxPayloadBytes), clockMs).ReturnValue > 0;

    /// <summary>
    /// Leases and acks all ready jobs. Jobs that are acked with a retry become due again after the given delay.
    /// </summary>
    public void WorkOff(Func<long, AckType> ackOf, long clockMs = 0, long delayMs = 0)
    {
        while (TryTake(clockMs))
        {
            var ended = _feeder.Last.Effects.GrantedLeases.SelectMany(block => block.Runs.Select((run, i) =>
                new AckItem(run.Seq, new FencingToken(block.FirstToken.Value + i), ackOf(run.Seq), default)
                {
                    DelayMs = delayMs,
                }));
            _feeder.Do(new AckRuns(_session, default, 0, default, [.. ended]), clockMs);
        }
    }
}
