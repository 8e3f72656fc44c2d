using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>A worker that keeps its leases without starting them, and records the notices and recalls.</summary>
internal sealed class HoldingWorker(FaultFreeLeader leader, string queue) : IWorkerSink
{
    public SessionConnection Session { get; private set; } = null!;

    /// <summary>Whether the test expects the session to end.</summary>
    public bool MayBeClosed { get; init; }

    public bool MayBeDrained { get; init; }

    public bool IsDrained { get; private set; }

    public string Namespace { get; init; } = JobEngine.DefaultNamespace;

    /// <summary>Completes when the worker reads its connection.</summary>
    public Task Reading { get; init; } = Task.CompletedTask;

    public List<LeaseView> Leases { get; } = [];

    public List<LeaseNotice> Notices { get; } = [];

    public List<string> RecalledQueues { get; } = [];

    public List<long> RecalledTokens { get; } = [];

    /// <summary>Opens the worker's session, or resumes it, and waits for the leases.</summary>
    public async Task ConnectAsync(int slots, long bytes = 1 << 20)
    {
        var hello = new WorkerHello(
            Namespace, [queue], "holding", "1", Limits.MaxSessionTtlMs, Session?.SessionIdText ?? "",
            [.. Leases.Select(static lease => lease.Token.Value)], []);
        Session = await leader.Runtime.Workers.OpenWorkerSessionAsync("test", hello, this);
        Session.SetCredit(slots, prefetch: 0, bytes);
        await leader.PauseAsync(TimeSpan.FromSeconds(2));
    }

    public void SendLeases(DeliveredBlock block) => Leases.AddRange(block.Runs.Select(static run => run.Lease));

    public Task WhenLeasesWrittenAsync() => Reading;

    public void SendRecall(IReadOnlyList<string> queues, IReadOnlyList<long> tokens)
    {
        RecalledQueues.AddRange(queues);
        RecalledTokens.AddRange(tokens);
    }

    public void SendLeaseNotices(IReadOnlyList<LeaseNotice> notices) => Notices.AddRange(notices);

    public void SendDrain()
    {
        Assert.True(MayBeDrained, "No worker is drained.");
        IsDrained = true;
    }

    public void OnClosed(string reason) =>
        Assert.True(MayBeClosed || reason is DisconnectReason.NotLeader or DisconnectReason.WorkerShutdown, reason);
}
