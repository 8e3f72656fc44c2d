using Google.Protobuf;
using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>With too little free disk space a node rejects new jobs, but keeps all accepted ones.</summary>
public sealed class DiskFullTests
{
    private const long MaxReserveMb = 1 << 20;
    private const int JobsTogether = 50;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_retried_submit_gets_its_original_response_even_if_the_disk_is_full()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var node = cluster[0];
        var hourly = new ScheduleSpec
        {
            Name = "hourly",
            Times = new ScheduleTimes { Every = { "1h" } },
            Job = new JobSpec { Type = "t" },
        };
        await node.Api.PutOneAsync(new PutSchedule { Schedule = hourly });
        var frequent = new ScheduleSpec(hourly) { Name = "frequent", Times = new ScheduleTimes { Every = { "1s" } } };
        await node.Api.PutOneAsync(new PutSchedule { Schedule = frequent });
        await node.Api.TriggerAsync("hourly", "first");
        Assert.Null(await node.SubmitAsync("old"));
        await node.Api.OpenBatchAsync(new OpenBatchRequest { Name = "old" });
        node.Process.Kill();

        // Simulate a full disk by setting the reserve to 1.5 times the free space. A much larger reserve would make the
        // node leave its cluster.
        var reserveMb = (new DriveInfo(node.Directory).AvailableFreeSpace >> 20) * 3 / 2;
        Assert.SkipWhen(reserveMb > MaxReserveMb, "no reserve is as large as the room on this disk");
        node.Start("--disk-reserve-mb", $"{reserveMb}");
        await cluster.LeaderAsync();
        var tries = 0;
        await Eventually.HoldsAsync(
            async () => (await node.SubmitAsync($"new-{tries++}"))?.Reason == "DISK_FULL", "new jobs are rejected");

        Assert.Null(await node.SubmitAsync("old"));
        var results = (await node.Api.SubmitManyAsync(
            new JobSpec { Id = "old", Type = "t" }, new JobSpec { Id = "new", Type = "t" })).Results;
        Assert.True(results[0].Submitted.Duplicate);
        Assert.Equal("DISK_FULL", results[1].Error.Reason);

        Assert.Equal(BatchState.Open, (await node.Api.OpenBatchAsync(new OpenBatchRequest { Name = "old" })).State);
        var opening = node.Api.OpenBatchAsync(new OpenBatchRequest { Name = "new" });
        Assert.Equal("DISK_FULL", (await Rejection.OfAsync(opening)).Reason);

        Assert.True((await node.Api.TriggerAsync("hourly", "first")).Duplicate);
        Assert.Equal("DISK_FULL", (await Rejection.OfAsync(node.Api.TriggerAsync("hourly", "second"))).Reason);
        Assert.True((await node.Api.PutOneAsync(new PutSchedule { Schedule = hourly })).Changed.Unchanged);
        hourly.Times.Every[0] = "2h";
        Assert.Equal("DISK_FULL", (await node.Api.PutOneAsync(new PutSchedule { Schedule = hourly })).Error.Reason);

        await new QueueService.QueueServiceClient(node.Invoker).PauseKeyAsync(
            new PauseKeyRequest { Queue = "default", Key = "acme" },
            cancellationToken: TestContext.Current.CancellationToken);

        // A schedule's pause passes too, although it must first account for the occurrences that were not planned.
        await Eventually.HoldsAsync(
            async () => (await node.Api.GetScheduleAsync("frequent")).Next[0].Due.ToDateTimeOffset()
                < DateTimeOffset.UtcNow.AddSeconds(-1),
            "an occurrence is overdue");
        Assert.Null(Assert.Single((await node.Api.PauseAsync("", "frequent")).Results).Error);
    }

    // A log file can be deleted only after two checkpoints, and checkpoints are normally triggered by new log entries.
    // A full node rejects jobs and so gets no new entries, but must still free its log files.
    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Nodes_that_are_out_of_space_free_their_log_files()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        while (cluster.Nodes.Any(static node => LogFilesOf(node).Length < 3))
        {
            var leader = await cluster.LeaderAsync();
            await leader.Api.SubmitManyAsync([.. Enumerable.Range(0, JobsTogether).Select(static _ => LargeJob())]);
        }

        Array.ForEach(cluster.Nodes, static node => node.Process.Kill());
        var reserveMb = (new DriveInfo(cluster[0].Directory).AvailableFreeSpace >> 20) * 3 / 2;
        Assert.SkipWhen(reserveMb > MaxReserveMb, "no reserve is as large as the room on this disk");
        Array.ForEach(cluster.Nodes, node => node.Start([.. cluster.Members, "--disk-reserve-mb", $"{reserveMb}"]));

        // Wait for two checkpoints, which are taken 30 seconds apart.
        await cluster.LeaderAsync();
        await Eventually.PassesAsync(TimeSpan.FromSeconds(50));
        await Eventually.Holds(
            () => cluster.Nodes.All(static node => LogFilesOf(node).Length == 1), "all nodes have deleted log files");
    }

    private static string[] LogFilesOf(ScheddNode node) =>
        Directory.GetFiles(Path.Combine(node.Directory, "wal"), "*.log");

    private static JobSpec LargeJob() => new()
    {
        Type = "t",
        Payload = ByteString.CopyFrom(new byte[60_000]),
    };
}
