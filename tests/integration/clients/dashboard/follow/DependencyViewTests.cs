using Google.Protobuf;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>How the job view shows saved state and dependencies.</summary>
public sealed class DependencyViewTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_parent_shows_its_step_and_it_and_its_dependent_link_to_each_other()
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

        var parent = await node.ReadAsync("/jobs/render");

        Assert.Matches(@"Step images .*Saved state page-17", DashboardNode.TextOf(parent));
        Assert.Contains("href=\"/jobs/publish\"", parent, StringComparison.Ordinal);
        Assert.Contains("href=\"/jobs/render\"", await node.ReadAsync("/jobs/publish"), StringComparison.Ordinal);
    }
}
