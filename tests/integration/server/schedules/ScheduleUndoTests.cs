using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Restoring schedules that were overwritten or deleted.</summary>
public sealed class ScheduleUndoTests
{
    private static readonly string[] Often = ["--checkpoint-entries", "40", "--checkpoint-min-interval-ms", "0"];

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_deleted_schedule_can_be_restored_after_a_restart_from_a_checkpoint()
    {
        using var cluster = await ScheddCluster.StartAsync(1, Often);
        var node = cluster[0];
        var first = (await PutAsync(node, "0 2 * * *")).Changed;
        var second = (await PutAsync(node, "0 3 * * *")).Changed;
        await node.Api.PauseAsync("", "report");
        var deleted = Assert.Single((await node.Api.DeleteAsync("report")).Results).Changed;
        for (var i = 0; i < 100; i++)
        {
            Assert.Null(await node.SubmitAsync($"j{i}"));
        }

        await node.Process.LogsAsync(LogEvent.CheckpointWritten);
        node.Process.Kill();
        node.Start(Often);
        await cluster.LeaderAsync();

        var changes = await node.Api.ListChangesAsync("report");
        Assert.Equal(
            [ScheduleChangeKind.Delete, ScheduleChangeKind.Pause, ScheduleChangeKind.Put, ScheduleChangeKind.Put],
            changes.Select(static change => change.Kind));
        Assert.Equal(second.Etag, changes[0].RevisionBefore);
        Assert.All(changes, static change => Assert.Equal(("report", "127.0.0.1"), (change.Name, change.By)));

        var restored = Assert.Single(await node.Api.UndoAsync(deleted.Change)).Changed;
        Assert.True(restored.Created);
        Assert.Equal((ScheduleState.Paused, "0 3 * * *"), await LookAsync(node));

        // Repeating the undo is a no-op.
        Assert.True(Assert.Single(await node.Api.UndoAsync(deleted.Change)).Changed.Unchanged);

        await node.Api.RevertAsync("report", first.Etag);
        Assert.Equal((ScheduleState.Paused, "0 2 * * *"), await LookAsync(node));
    }

    [Fact]
    public async Task A_superseded_change_cannot_be_undone()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        var created = (await PutAsync(node, "0 2 * * *")).Changed.Change;
        var changed = (await PutAsync(node, "0 3 * * *")).Changed.Change;

        var rejected = await node.Api.UndoAsync(created, "77777", "no number");

        Assert.Equal(
            ["ETAG_MISMATCH", "INVALID_FIELD", "INVALID_FIELD"], rejected.Select(static result => result.Error.Reason));
        Assert.Equal("INVALID_FIELD", (await node.Api.RevertAsync("report", "77777")).Error.Reason);
        Assert.Equal("SCHEDULE_NOT_FOUND", (await node.Api.RevertAsync("nothing", created)).Error.Reason);

        var undone = Assert.Single(await node.Api.UndoAsync(changed)).Changed;
        Assert.Equal((ScheduleState.Active, "0 2 * * *"), await LookAsync(node));

        // An undo is itself a change, and undoing a creation deletes the schedule.
        Assert.Equal("", Assert.Single(await node.Api.UndoAsync(undone.Change)).Error?.Reason ?? "");
        Assert.Equal((ScheduleState.Active, "0 3 * * *"), await LookAsync(node));
        var copy = Daily("0 1 * * *");
        copy.Name = "copy";
        var put = (await node.Api.PutOneAsync(new PutSchedule { Schedule = copy })).Changed.Change;
        Assert.Equal("", Assert.Single(await node.Api.UndoAsync(put)).Changed.Etag);
        Assert.Equal(ScheduleChangeKind.Delete, (await node.Api.ListChangesAsync("copy"))[0].Kind);
    }

    [Fact]
    public async Task A_superseded_pause_cannot_be_undone()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        await PutAsync(node, "0 2 * * *");
        var first = Assert.Single((await node.Api.PauseAsync("", "report")).Results).Changed.Change;
        var resumed = Assert.Single(await node.Api.UndoAsync(first)).Changed.Change;
        var second = Assert.Single((await node.Api.PauseAsync("", "report")).Results).Changed.Change;

        Assert.Equal("ETAG_MISMATCH", Assert.Single(await node.Api.UndoAsync(first)).Error?.Reason);
        Assert.Equal(ScheduleState.Paused, (await LookAsync(node)).State);

        Assert.All(await node.Api.UndoAsync(first, resumed, second), static result => Assert.Null(result.Error));
        Assert.Equal(ScheduleState.Active, (await LookAsync(node)).State);
    }

    [Fact]
    public async Task Several_changes_of_one_schedule_are_undone_together()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        await PutAsync(node, "0 2 * * *");
        var changed = (await PutAsync(node, "0 3 * * *")).Changed.Change;
        var deleted = Assert.Single((await node.Api.DeleteAsync("report")).Results).Changed.Change;
        var created = (await PutAsync(node, "0 4 * * *")).Changed.Change;

        var undone = await node.Api.UndoAsync(changed, deleted, created);

        Assert.All(undone, static result => Assert.Null(result.Error));
        Assert.Equal((ScheduleState.Active, "0 2 * * *"), await LookAsync(node));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_retried_request_returns_the_original_results()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var schedule = new PutSchedule { Schedule = Daily("0 2 * * *") };

        // Followers forward the request ID to the leader, so a retry through a different node gets the original
        // response.
        var created = await cluster[0].Repeating(1).PutOneAsync(schedule);
        Assert.True(created.Changed.Created);
        Assert.Equal(created, await cluster[1].Repeating(1).PutOneAsync(schedule));
        Assert.True((await cluster[1].Repeating(2).PutOneAsync(schedule)).Changed.Unchanged);

        var paused = Assert.Single((await cluster[0].Repeating(3).PauseAsync("", "report")).Results);
        Assert.NotEmpty(paused.Changed.Change);
        Assert.Equal(paused, Assert.Single((await cluster[2].Repeating(3).PauseAsync("", "report")).Results));

        var deleted = Assert.Single((await cluster[0].Repeating(4).DeleteAsync("report")).Results);
        Assert.Equal(deleted, Assert.Single((await cluster[1].Repeating(4).DeleteAsync("report")).Results));
        var other = Assert.Single((await cluster[1].Repeating(5).DeleteAsync("report")).Results);
        Assert.Equal((true, false, ""), (deleted.Changed.Existed, other.Changed.Existed, other.Changed.Change));
    }

    private static Task<ScheduleResult> PutAsync(ScheddNode node, string cron) =>
        node.Api.PutOneAsync(new PutSchedule { Schedule = Daily(cron) });

    private static async Task<(ScheduleState State, string Cron)> LookAsync(ScheddNode node)
    {
        var schedule = await node.Api.GetScheduleAsync("report");
        return (schedule.State, Assert.Single(schedule.Spec.Times.Cron));
    }

    private static ScheduleSpec Daily(string cron) => new()
    {
        Name = "report",
        Times = new ScheduleTimes { Cron = { cron } },
        Job = new JobSpec { Type = "report" },
    };
}
