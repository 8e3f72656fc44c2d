using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Who owns a schedule when an application and an operator share a namespace.</summary>
[Collection(nameof(AuthNamespace))]
public sealed class ScheduleOwnerTests(AuthCluster cluster, AuthNamespace space)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_application_cannot_claim_the_set_of_an_operators_file()
    {
        using var app = await ConnectAsync("claim", V1.Role.App);
        using var operate = await ConnectAsync("claim", V1.Role.Operate);
        await operate.Schedules.PutAsync(InSet(Schedule("vacuum"), "maintenance"), Stop);

        var error = await Assert.ThrowsAsync<SchedException>(() => ClaimAsync(app, "maintenance"));

        Assert.Equal(ErrorReasons.PermissionDenied, error.Reason);
        Assert.Empty(await ReadableAsync(app));
    }

    [Fact]
    public async Task An_application_cannot_take_over_or_prune_an_operators_schedule()
    {
        using var app = await ConnectAsync("prune", V1.Role.App);
        using var operate = await ConnectAsync("prune", V1.Role.Operate);
        var service = new V1.ScheduleService.ScheduleServiceClient(app.Invoker);
        await operate.Schedules.PutAsync(InSet(Schedule("guarded"), "guarded"), Stop);
        var spec = new V1.ScheduleSpec { Name = "guarded", Times = new() { Manual = true } };
        spec.Job = new() { Type = "t" };

        var taken = await service.ApplyScheduleSetAsync(
            new() { Set = "own", Build = "1", TakeOver = true, Schedules = { spec } }, cancellationToken: Stop);
        var pruned = await service.ApplyScheduleSetAsync(
            new() { Set = "guarded", Prune = { "guarded" } }, cancellationToken: Stop);

        Assert.Equal(ErrorReasons.ScheduleNotFound, Assert.Single(taken.Schedules).Error.Reason);
        Assert.Equal((0, 0), (pruned.Schedules.Count, pruned.PreviousSize));
        Assert.Equal("guarded", (await operate.Schedules.GetAsync("guarded", Stop)).Request.Set);
    }

    [Fact]
    public async Task A_dry_run_does_not_reveal_another_applications_deleted_schedule()
    {
        using var owner = await ConnectAsync("deleted", V1.Role.App);
        using var other = await ConnectAsync("guessing", V1.Role.App);
        var spec = new V1.ScheduleSpec { Name = "deleted", Times = new() { Manual = true } };
        spec.Job = new() { Type = "t" };
        var request = new V1.ApplyScheduleSetRequest { Set = "deleted", Build = "1", Schedules = { spec } };
        await ApplyAsync(owner);
        await new V1.ScheduleService.ScheduleServiceClient(owner.Invoker)
            .DeleteSchedulesAsync(new() { Names = { "deleted" } }, cancellationToken: Stop);

        request.ValidateOnly = true;

        Assert.Equal(V1.ApplyOutcome.StaysDeleted, await ApplyAsync(owner));
        Assert.Equal(V1.ApplyOutcome.Rejected, await ApplyAsync(other));

        async Task<V1.ApplyOutcome> ApplyAsync(SchedClient client) =>
            (await new V1.ScheduleService.ScheduleServiceClient(client.Invoker)
                .ApplyScheduleSetAsync(request, cancellationToken: Stop)).Schedules[0].Outcome;
    }

    [Fact]
    public async Task An_application_keeps_its_set_when_its_role_is_reduced()
    {
        using var before = await ConnectAsync("reduced", V1.Role.Operate);
        using var after = await ConnectAsync("reduced", V1.Role.App);
        await ClaimAsync(before, "reduced");
        await before.Schedules.PutAsync(InSet(Schedule("declared"), "reduced"), Stop);

        await ClaimAsync(after, "reduced");

        Assert.Equal(["declared"], await ReadableAsync(after));
    }

    [Fact]
    public async Task An_operators_edit_revert_and_undo_keep_the_owner()
    {
        using var app = await ConnectAsync("edit", V1.Role.App);
        using var operate = await ConnectAsync("edit", V1.Role.Operate);
        var service = new V1.ScheduleService.ScheduleServiceClient(operate.Invoker);
        var first = await app.Schedules.PutAsync(Schedule("edited"), Stop);

        await operate.Schedules.UpdateAsync("edited", static old => old with { Runbook = "changed" }, Stop);
        Assert.Equal(["edited"], await ReadableAsync(app));

        var deleted = await operate.Schedules.DeleteManyAsync(["edited"], cancellationToken: Stop);
        await service.UndoScheduleChangesAsync(new() { Changes = { deleted[0].Change } }, cancellationToken: Stop);
        Assert.Equal(["edited"], await ReadableAsync(app));

        await operate.Schedules.DeleteAsync("edited", cancellationToken: Stop);
        await service.RevertSchedulesAsync(
            new() { Schedules = { new V1.RevertSchedule { Name = "edited", Revision = first.Etag } } },
            cancellationToken: Stop);
        Assert.Equal(["edited"], await ReadableAsync(app));
    }

    [Fact]
    public async Task An_operator_takes_a_schedule_over_by_replacing_it_or_changing_its_set()
    {
        using var app = await ConnectAsync("takeover", V1.Role.App);
        using var operate = await ConnectAsync("takeover", V1.Role.Operate);
        await app.Schedules.PutAsync(Schedule("replaced"), Stop);
        await app.Schedules.PutAsync(Schedule("moved"), Stop);

        await operate.Schedules.PutAsync(Schedule("replaced"), Stop);
        await operate.Schedules.UpdateAsync("moved", static old => InSet(old, "file"), Stop);

        Assert.Empty(await ReadableAsync(app));
    }

    [Fact]
    public async Task An_application_with_the_read_role_lists_only_its_own_payloads()
    {
        V1.Role[] roles = [V1.Role.App, V1.Role.Read];
        var token = await cluster.Admin.CreateTokenAsync(new V1.CreateTokenRequest
        {
            Name = "reading-app",
            Grants = { roles.Select(role => new V1.RoleBinding { Role = role, Namespace = space.Name }) },
        });
        using var operate = await ConnectAsync("list", V1.Role.Operate);
        await operate.Schedules.PutAsync(Schedule("foreign"), Stop);
        foreach (var node in cluster.Nodes.Nodes)
        {
            using var app = space.Connect(token.Secret, node: node);
            await app.Schedules.PutAsync(Schedule("mine"), Stop);

            Assert.Equal(["mine"], await ReadableAsync(app));
            Assert.Contains(await ListAsync(app), static schedule => schedule is { Name: "foreign", IsRedacted: true });
        }
    }

    private static ScheduleRequest Schedule(string name) => new()
    {
        Name = name,
        Times = new() { Manual = true },
        Job = new() { Type = "t", Payload = "secret"u8.ToArray() },
    };

    private static ScheduleRequest InSet(ScheduleRequest schedule, string set) => schedule with { Set = set };

    private static async Task ClaimAsync(SchedClient client, string set) =>
        await new V1.ScheduleService.ScheduleServiceClient(client.Invoker)
            .ApplyScheduleSetAsync(new() { Set = set, Build = "1" }, cancellationToken: Stop);

    private static ValueTask<List<ScheduleInfo>> ListAsync(SchedClient client) =>
        client.Schedules.ListAsync(cancellationToken: Stop).ToListAsync(Stop);

    // The names of the schedules whose payloads the client receives.
    private static async Task<IEnumerable<string>> ReadableAsync(SchedClient client) =>
        from schedule in await ListAsync(client) where !schedule.Request.Job.Payload.IsEmpty select schedule.Name;

    private async Task<SchedClient> ConnectAsync(string test, V1.Role role) =>
        space.Connect(await space.TokenAsync($"{test}-{role}", role));
}
