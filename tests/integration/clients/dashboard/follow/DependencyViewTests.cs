using Google.Protobuf;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>How the job view shows saved state and dependencies.</summary>
public sealed class DependencyViewTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_dependency_shows_its_step_and_it_and_its_dependent_link_to_each_other()
    {
        await using var node = await VirtualTimeDashboard.StartAsync();
        await node.Client.SubmitAsync(new JobRequest { Id = "render", Type = "t", Queue = "q" }, Stop);
        await node.Client.SubmitAsync(
            new JobRequest { Id = "publish", Type = "t", After = WaitTargets.ForJobs("render") }, Stop);
        var save = new V1.SaveStateRequest
        {
            Lease = (await node.LeaseAsync("q")).Lease,
            Number = 1,
            State = ByteString.CopyFromUtf8("page-17"),
            Step = "images",
        };
        await new V1.WorkerService.WorkerServiceClient(node.Node.Connect()).SaveStateAsync(
            save, cancellationToken: Stop);

        var page = await node.ReadAsync("/jobs/render");

        Assert.Matches(@"Step images .*Saved state page-17", DashboardNode.TextOf(page));
        Assert.Contains("href=\"/jobs/publish\"", page, StringComparison.Ordinal);
        Assert.Contains("href=\"/jobs/render\"", await node.ReadAsync("/jobs/publish"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_blocked_dependent_is_not_listed_as_due_and_cannot_be_run_now()
    {
        await using var node = await VirtualTimeDashboard.StartAsync();
        await node.Client.SubmitAsync(new JobRequest { Id = "render", Type = "t" }, Stop);
        await node.Client.SubmitAsync(new JobRequest { Type = "t", After = WaitTargets.ForJobs("render") }, Stop);

        var list = DashboardNode.TextOf(await node.ReadAsync("/jobs?state=scheduled"));

        Assert.Contains("Waiting for dependencies", list, StringComparison.Ordinal);
        Assert.DoesNotMatch("Due now|Run now", list);
    }
}
