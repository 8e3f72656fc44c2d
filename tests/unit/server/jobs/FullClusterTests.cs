using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Health;
using Sched.Server.Requests;
using Sched.Testing;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A parent waits while the cluster cannot accept its children, and uses no attempt.</summary>
public sealed class FullClusterTests : IAsyncDisposable
{
    private readonly TestNode _node = new(
        new TestClock(new DateTimeOffset(2026, 3, 24, 20, 0, 0, TimeSpan.Zero)), NullLoggerFactory.Instance);

    private JobService.JobServiceClient Jobs => new(_node.Connect());

    private WorkerService.WorkerServiceClient Workers => new(_node.Connect());

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task On_a_full_disk_a_parent_can_save_and_read_a_finished_group_and_then_waits()
    {
        await RunAsync(await StartParentAsync(), "first");
        var child = await PollAsync();
        await Workers.AckLeaseAsync(new() { Lease = child.Lease, Success = ByteString.Empty }, cancellationToken: Stop);
        var (parent, full) = (await PollAsync(), ApiErrors.DiskFull("n1"));
        _node.Alerts.RaiseOrResolve(NodeAlerts.DiskFull, "full", full);

        Assert.Equal((ChildrenState.ChildrenFinished, 1), await RunAsync(parent, "first"));
        await Workers.SaveStateAsync(
            new() { Lease = parent.Lease, Number = 1, State = ByteString.CopyFromUtf8("a") }, cancellationToken: Stop);
        Assert.Equal((ChildrenState.ChildrenSuspended, 0), await RunAsync(parent, "second"));
        Assert.Equal((ChildrenState.ChildrenSuspended, 0), await RunAsync(parent, "second"));

        var waiting = await Jobs.GetJobAsync(new() { Id = "p" }, cancellationToken: Stop);
        Assert.Equal(_node.Now.AddSeconds(10), waiting.DueAt.ToDateTimeOffset());
        Assert.Contains(full.Message, waiting.WaitReason, StringComparison.Ordinal);
        _node.Alerts.RaiseOrResolve(NodeAlerts.DiskFull, null);
        _node.MoveTo(_node.Now.AddSeconds(10));
        parent = await PollAsync();
        Assert.Equal((1, "a"), (parent.Attempt, parent.SavedState.ToStringUtf8()));
        Assert.Equal((ChildrenState.ChildrenSuspended, 1), await RunAsync(parent, "second"));
    }

    [Fact]
    public async Task A_child_that_would_exceed_the_quota_of_queues_makes_its_parent_wait()
    {
        var parent = await StartParentAsync();
        await SetQueueQuotaAsync(1);

        Assert.Equal((ChildrenState.ChildrenSuspended, 0), await RunAsync(parent, "g", queue: "new"));

        await SetQueueQuotaAsync(2);
        _node.MoveTo(_node.Now.AddSeconds(10));
        parent = await PollAsync();
        Assert.Equal(1, parent.Attempt);
        Assert.Equal((ChildrenState.ChildrenSuspended, 1), await RunAsync(parent, "g", queue: "new"));
    }

    private async Task SetQueueQuotaAsync(int queues) => await new QueueService.QueueServiceClient(_node.Connect())
        .PutNamespaceAsync(new() { Name = "default", Limits = new() { Queues = queues } }, cancellationToken: Stop);

    private async Task<LeasedJob> StartParentAsync()
    {
        await _node.WhenAsync(static engine => engine.IsBootstrapped);
        await Jobs.SubmitJobAsync(new() { Job = new() { Id = "p", Type = "t" } }, cancellationToken: Stop);
        return await PollAsync();
    }

    private async Task<LeasedJob> PollAsync() => Assert.Single((await Workers.PollJobsAsync(
        new() { Queue = "default", Capabilities = { "saved_state" } }, cancellationToken: Stop)).Jobs);

    private async Task<(ChildrenState State, int NextIndex)> RunAsync(LeasedJob parent, string group, string queue = "")
    {
        var child = new JobSpec { Type = "t", Queue = queue };
        var response = await Workers.RunChildrenAsync(
            new() { Lease = parent.Lease, Name = group, Count = 1, Jobs = { child } }, cancellationToken: Stop);
        return (response.State, response.NextIndex);
    }
}
