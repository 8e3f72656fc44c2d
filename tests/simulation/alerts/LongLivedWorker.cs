using System.Text;
using Sched.Engine;
using Sched.Leader;
using Sched.Tests.Simulation.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Alerts;

/// <summary>A worker that runs for days. It keeps its session alive, and opens a new one if it ends.</summary>
/// <param name="errorOf">Returns the error for a handler that starts now; null if it succeeds.</param>
internal sealed class LongLivedWorker(
    FaultFreeLeader group, string queue, TimeSpan handlerTime, Func<string?> errorOf) : IWorkerSink
{
    private const int Slots = 4;
    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(10);
    private SessionConnection? _session;

    /// <summary>The ack type sent when a handler fails.</summary>
    public AckType Failure { get; init; } = AckType.Retry;

    /// <summary>Observes the worker's acks, as the leader's server does.</summary>
    public Action<AckItem[]> Acked { get; init; } = static _ => { };

    /// <summary>Whether the worker's machine is on.</summary>
    public bool IsOn { get; set; } = true;

    public async Task RunAsync()
    {
        while (true)
        {
            if (!IsOn)
            {
                _session = null;
            }
            else if (_session is { } session)
            {
                await session.KeepAliveAsync();
            }
            else if (group.Runtime.IsLeading)
            {
                var hello = new WorkerHello("default", [queue], "steady", "1", 30_000, "", [], []);
                _session = await group.Runtime.Workers.OpenWorkerSessionAsync("test", hello, this);
                _session.SetCredit(Slots, Slots, 16 << 20);
            }

            await group.PauseAsync(Beat);
        }
    }

    public void SendLeases(DeliveredBlock block)
    {
        foreach (var run in block.Runs)
        {
            _ = HandleAsync(run.Lease, _session!);
        }
    }

    public void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices)
    {
    }

    public void SendDrain() => Assert.Fail("No worker is drained.");

    public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens) =>
        Assert.Fail("Nothing was paused.");

    public void OnClosed(string reason) => _session = null;

    private async Task HandleAsync(LeaseView lease, SessionConnection session)
    {
        session.ReportStarted([lease.Token.Value]);
        var error = errorOf();
        await group.PauseAsync(handlerTime);
        if (_session == session)
        {
            var ackType = error is null ? AckType.Success : Failure;
            AckItem[] items =
            [
                new(lease.Run.Seq, lease.Token, ackType, Encoding.UTF8.GetBytes(error ?? ""))
                {
                    DelayMs = ackType == AckType.Snooze ? 60_000 : 0,
                },
            ];
            await session.AckAsync(FencingToken.None, 0, default, items);
            Acked(items);
        }
    }
}
