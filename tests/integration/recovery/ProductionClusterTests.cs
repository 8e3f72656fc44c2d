using Sched.Tests.Production;
using Xunit;

namespace Sched.Tests.Integration.Recovery;

/// <summary>The fixture's check must notice each kind of loss, or the tests that rely on it prove nothing.</summary>
public sealed class ProductionClusterTests() : ProductionTest(nodes: 1)
{
    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_check_reports_each_lost_or_changed_object_and_an_undelivered_notification()
    {
        await CheckAsync();
        using var admin = Cluster.NewClient();
        using var app = Cluster.NewClient(Cluster.Tokens.Shop);
        var (shop, workload) = (SampleObjects.Namespace, WorkloadRunner.Namespace);

        // Nothing in the workload's history explains this cancellation.
        var foreign = new V1.JobSpec { Id = "foreign", Type = "t", Queue = "foreign" };
        await admin.JobCalls().SubmitJobAsync(new() { Namespace = workload, Job = foreign }, cancellationToken: Stop);
        await admin.JobCalls().CancelJobsAsync(
            new() { Namespace = workload, Ids = { foreign.Id } }, cancellationToken: Stop);

        await app.JobCalls().CancelJobsAsync(new() { Ids = { "at-most-once" } }, cancellationToken: Stop);
        await app.JobCalls().CloseBatchAsync(new() { Name = "open" }, cancellationToken: Stop);
        await app.ScheduleCalls().DeleteSchedulesAsync(new() { Names = { "declared" } }, cancellationToken: Stop);
        await admin.ScheduleCalls().PutCalendarAsync(
            new() { Namespace = shop, Calendar = new() { Name = "holidays" } }, cancellationToken: Stop);
        await admin.PutNamespaceAsync(shop, new() { Jobs = 1_000 }, Stop);
        await new V1.AccessService.AccessServiceClient(admin.Invoker)
            .RevokeTokensAsync(new() { Name = "backups" }, cancellationToken: Stop);

        // The channel is listed as before, but its notifications go elsewhere.
        using var other = new NotificationReceiver();
        await other.SubscribeAsync(admin, Checklist.Channel);

        var findings = await Cluster.CheckAsync(Stop);
        Assert.All(
            [
                foreign.Id, "job shop/at-most-once", "batch shop/open", "schedule shop/declared",
                "calendar shop/holidays", "quotas of shop", "token backups", "test notification",
            ],
            subject => Assert.Contains(findings, finding => finding.Contains(subject, StringComparison.Ordinal)));
    }
}
