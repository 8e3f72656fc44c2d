using System.Text;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Who may read a manual schedule's payload and override it, and what the audit log records.</summary>
[Collection(nameof(AuthNamespace))]
public sealed class TriggerAccessTests(AuthCluster cluster, AuthNamespace space)
{
    private static readonly byte[] Secret = Encoding.UTF8.GetBytes("top-secret");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_reader_sees_no_payload_and_cannot_trigger()
    {
        using var owner = await ConnectAsync("read-owner", V1.Role.Operate);
        using var reader = await ConnectAsync("reader", V1.Role.Read);
        await PutAsync(owner, "read", "t");
        var run = await OverrideAsync(owner, "read");

        Assert.False((await owner.Schedules.GetAsync("read", Stop)).Request.Job.Payload.IsEmpty);
        Assert.True((await reader.Schedules.GetAsync("read", Stop)).Request.Job.Payload.IsEmpty);
        Assert.True((await reader.GetAsync(run.Id, Stop)).Payload.IsEmpty);
        await RejectedAsync(ErrorReasons.PermissionDenied, reader.Schedules.TriggerAsync("read", null, Stop));
        await RejectedAsync(ErrorReasons.PermissionDenied, OverrideAsync(reader, "read"));
    }

    [Fact]
    public async Task Overriding_a_command_requires_the_command_role()
    {
        using var shell = await ConnectAsync("shell", V1.Role.Operate, V1.Role.Command);
        using var operate = await ConnectAsync("no-shell", V1.Role.Operate);
        await PutAsync(shell, "shell", "command");

        await RejectedAsync(ErrorReasons.PermissionDenied, OverrideAsync(operate, "shell"));

        var run = await OverrideAsync(shell, "shell");
        Assert.Equal(Secret, (await shell.GetAsync(run.Id, Stop)).Payload.ToArray());
    }

    [Fact]
    public async Task An_application_overrides_only_its_own_schedule_and_is_audited_without_the_payload()
    {
        using var own = await ConnectAsync("own-app", V1.Role.App);
        using var other = await ConnectAsync("other-app", V1.Role.App);
        await PutAsync(own, "own", "t");

        await RejectedAsync(ErrorReasons.ScheduleNotFound, OverrideAsync(other, "own"));
        var run = await OverrideAsync(own, "own");

        Assert.Equal(Secret, (await own.GetAsync(run.Id, Stop)).Payload.ToArray());
        var audit = await cluster.Admin.Cluster().ListAuditAsync(new() { PageSize = 1_000 }, cancellationToken: Stop);
        var change = Assert.Single(audit.Events, each => each.Names.Contains(run.Id));
        Assert.Equal((V1.AuditAction.TriggerSchedule, "overridden"), (change.Action, change.After["payload"]));
        Assert.Contains("own-app", change.By, StringComparison.Ordinal);
        Assert.DoesNotContain("top-secret", audit.ToString(), StringComparison.Ordinal);
    }

    private static Task<ScheduleResult> PutAsync(SchedClient client, string name, string type) =>
        client.Schedules.PutAsync(
            new ScheduleRequest
            {
                Name = name,
                Times = new ScheduleTimes { Manual = true },
                Job = new JobRequest { Type = type, Payload = "stored"u8.ToArray() },
            },
            Stop);

    private static Task<SubmittedJob> OverrideAsync(SchedClient client, string name) =>
        client.Schedules.TriggerWithPayloadAsync(name, Secret, cancellationToken: Stop);

    private static async Task RejectedAsync(string reason, Task call) =>
        Assert.Equal(reason, (await Assert.ThrowsAsync<SchedException>(() => call)).Reason);

    private async Task<SchedClient> ConnectAsync(string name, params V1.Role[] roles) =>
        space.Connect(await space.TokenAsync(name, roles));
}
