using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>What cluster-scoped RPCs let a namespace's token learn about other namespaces, or take from them.</summary>
public sealed class ForeignNamespaceTests(AuthCluster cluster) : IClassFixture<AuthCluster>
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(AuthCluster.Bank)]
    [InlineData("missing")]
    public async Task The_audit_log_of_a_foreign_namespace_is_not_found(string ns)
    {
        using var reader = cluster.Connect(await cluster.TokenAsync($"audit-{ns}", V1.Role.Read));

        var error = await Assert.ThrowsAsync<SchedException>(
            () => reader.Cluster().ListAuditAsync(new() { Namespace = ns }, cancellationToken: Stop).ResponseAsync);

        Assert.Equal(ErrorReasons.NamespaceNotFound, error.Reason);
    }

    [Fact]
    public async Task Errors_about_a_foreign_session_name_neither_its_queue_nor_its_namespace()
    {
        using var client = cluster.Connect(await cluster.TokenAsync("curious", V1.Role.Work));
        var (worker, session) = (new V1.WorkerService.WorkerServiceClient(client.Invoker), Guid.NewGuid().ToString());
        await new V1.WorkerService.WorkerServiceClient(cluster.Admin.Invoker).PollJobsAsync(
            new() { Namespace = AuthCluster.Bank, Queue = "mergers", Session = session, Wait = new() },
            cancellationToken: Stop);

        SchedException[] errors =
        [
            await Assert.ThrowsAsync<SchedException>(() =>
                worker.PollJobsAsync(new() { Queue = "q", Session = session }, cancellationToken: Stop).ResponseAsync),
            await Assert.ThrowsAsync<SchedException>(() =>
                worker.RenewSessionAsync(new() { Session = session }, cancellationToken: Stop).ResponseAsync),
        ];

        Assert.Equal([ErrorReasons.InvalidField, ErrorReasons.PermissionDenied], errors.Select(static e => e.Reason));
        Assert.All(errors, static error => Assert.DoesNotMatch($"mergers|{AuthCluster.Bank}", error.Message));
    }

    [Fact]
    public async Task Operators_leave_the_last_notification_channels_to_administrators()
    {
        using var operate = cluster.Connect(await cluster.TokenAsync("channels", V1.Role.Operate));
        for (var i = 0; i < 39; i++)
        {
            await PutChannelAsync(cluster.Admin, new() { Name = $"hook-{i}", Webhook = "http://127.0.0.1:1" });
        }

        var channel = new V1.NotificationChannel { Name = "first", Queue = "q", Namespaces = { AuthCluster.Shop } };
        await PutChannelAsync(operate, channel);
        var error = await Assert.ThrowsAsync<SchedException>(
            () => PutChannelAsync(operate, new(channel) { Name = "second" }));
        await PutChannelAsync(cluster.Admin, new(channel) { Name = "second" });
        await PutChannelAsync(operate, new(channel) { Queue = "changed" });

        Assert.Equal(ErrorReasons.InvalidField, error.Reason);
    }

    private static async Task PutChannelAsync(SchedClient client, V1.NotificationChannel channel) =>
        await new V1.AlertService.AlertServiceClient(client.Invoker)
            .PutNotificationChannelAsync(new() { Channel = channel }, cancellationToken: Stop);
}
