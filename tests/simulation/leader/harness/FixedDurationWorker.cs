using Sched.Engine;
using Sched.Leader;
using Sched.Tests.Simulation.Fakes;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>A worker whose handlers all take the same time. Jobs without a free slot wait.</summary>
/// <param name="ackOf">
/// Returns the ack type for a run. If null, all runs succeed, so no run should be delivered twice.
/// </param>
internal sealed class FixedDurationWorker(
    VirtualTime time, int slots, TimeSpan handlerTime, Func<long, AckType>? ackOf = null) : IWorkerSink
{
    private readonly Queue<DeliveredRun> _waiting = new();
    private int _running;

    public SessionConnection Session { get; private set; } = null!;

    /// <summary>Each handler's start time, by run sequence number.</summary>
    public Dictionary<long, TimeSpan> Started { get; } = [];

    /// <summary>All handler starts, in order.</summary>
    public List<(long Seq, TimeSpan At)> Starts { get; } = [];

    public void Begin(SessionConnection session) => Session = session;

    public void SendLeases(DeliveredBlock block)
    {
        foreach (var run in block.Runs)
        {
            _waiting.Enqueue(run);
        }

        StartNext();
    }

    public void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices) => Assert.Fail("No job was cancelled.");

    public void SendDrain() => Assert.Fail("No worker is drained.");

    public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens) =>
        Assert.Fail("Nothing was paused.");

    public void OnClosed(string reason) =>
        Assert.Contains(reason, new[] { DisconnectReason.NotLeader, DisconnectReason.SessionExpired });

    private void StartNext()
    {
        while (_running < slots && _waiting.TryDequeue(out var run))
        {
            _running++;
            Assert.True(Started.TryAdd(run.Lease.Run.Seq, time.Elapsed) || ackOf is not null);
            Starts.Add((run.Lease.Run.Seq, time.Elapsed));
            _ = HandleAsync(run.Lease);
        }
    }

    private async Task HandleAsync(LeaseView lease)
    {
        await Task.Delay(handlerTime, time);
        _running--;
        StartNext();
        var ackType = ackOf?.Invoke(lease.Run.Seq) ?? AckType.Success;
        await Session.AckAsync(
            FencingToken.None, 0, default, [new AckItem(lease.Run.Seq, lease.Token, ackType, default)]);
    }
}
