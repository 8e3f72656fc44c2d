using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Health;
using Sched.Server.Requests;
using Sched.Testing;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Submissions to a cluster that is out of capacity.</summary>
public sealed class SubmitCapacityTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_job_does_not_overtake_a_rejected_job_if_the_disk_is_freed_during_the_request()
    {
        await using var node = new TestNode(
            new TestClock(new DateTimeOffset(2026, 3, 24, 20, 0, 0, TimeSpan.Zero)), NullLoggerFactory.Instance);
        var jobs = new JobService.JobServiceClient(node.Connect());
        var parent = new JobSpec { Id = "parent", Type = "t" };
        await node.WhenAsync(static engine => engine.IsBootstrapped);
        await jobs.SubmitJobAsync(new() { Job = parent }, cancellationToken: Stop);
        await node.WhenIdleAsync(clockMoves: false);

        // The repeated parent is proposed in the first part, and its dependent begins the second part.
        node.Alerts.RaiseOrResolve(NodeAlerts.DiskFull, "full", ApiErrors.DiskFull("n1"));
        node.Log.Delay = () =>
        {
            node.Alerts.RaiseOrResolve(NodeAlerts.DiskFull, null);
            return Task.CompletedTask;
        };
        JobSpec[] request =
        [
            parent,
            new() { Id = "first", Type = "t", Key = "k" },
            new() { Id = "dependent", Type = "t", After = new() { Jobs = { parent.Id } } },
            new() { Id = "second", Type = "t", Key = "k" },
        ];
        var response = await jobs.SubmitJobsAsync(new() { Jobs = { request } }, cancellationToken: Stop);

        Assert.False(node.Alerts.IsFiring(NodeAlerts.DiskFull));
        Assert.Equal(
            [null, "DISK_FULL", "DISK_FULL", "DISK_FULL"],
            response.Results.Select(static result => result.Error?.Reason));
    }
}
