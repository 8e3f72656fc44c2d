using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Health;
using Sched.Server.Requests;
using Sched.Testing;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Requests with dependents, which the leader proposes in several parts.</summary>
public sealed class SubmitPartTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_job_does_not_overtake_a_rejected_job_if_the_disk_is_freed_during_the_request()
    {
        await using var node = NewNode();
        var jobs = new JobService.JobServiceClient(node.Connect());
        var dependency = new JobSpec { Id = "dependency", Type = "t" };
        await node.WhenAsync(static engine => engine.IsBootstrapped);
        await jobs.SubmitJobAsync(new() { Job = dependency }, cancellationToken: Stop);
        await node.WhenIdleAsync(clockMoves: false);

        // The repeated dependency is proposed in the first part, and its dependent begins the second part.
        node.Alerts.RaiseOrResolve(NodeAlerts.DiskFull, "full", ApiErrors.DiskFull("n1"));
        node.Log.Delay = () =>
        {
            node.Alerts.RaiseOrResolve(NodeAlerts.DiskFull, null);
            return Task.CompletedTask;
        };
        JobSpec[] request =
        [
            dependency,
            new() { Id = "first", Type = "t", Key = "k" },
            new() { Id = "dependent", Type = "t", After = new() { Jobs = { dependency.Id } } },
            new() { Id = "second", Type = "t", Key = "k" },
        ];
        var response = await jobs.SubmitJobsAsync(new() { Jobs = { request } }, cancellationToken: Stop);

        Assert.False(node.Alerts.IsFiring(NodeAlerts.DiskFull));
        Assert.Equal(
            [null, "DISK_FULL", "DISK_FULL", "DISK_FULL"],
            response.Results.Select(static result => result.Error?.Reason));
    }

    [Fact]
    public async Task An_error_keeps_its_code_if_no_earlier_part_was_proposed()
    {
        await using var node = NewNode();
        await node.WhenAsync(static engine => engine.IsBootstrapped);
        JobSpec[] jobs = [new() { Id = "invalid" }, new() { Type = "t", After = new() { Jobs = { "invalid" } } }];

        var error = await Assert.ThrowsAsync<RpcException>(() => new JobService.JobServiceClient(node.Connect())
            .SubmitJobsAsync(new() { Namespace = "missing", Jobs = { jobs } }, cancellationToken: Stop).ResponseAsync);

        Assert.Equal(StatusCode.NotFound, error.StatusCode);
    }

    private static TestNode NewNode() => new(
        new TestClock(new DateTimeOffset(2026, 3, 24, 20, 0, 0, TimeSpan.Zero)), NullLoggerFactory.Instance);
}
