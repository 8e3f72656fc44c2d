using System.Text.Json.Nodes;
using Sched.Tests.Integration.Notifications;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A node on a file system that is really full. Requires root, to mount it.</summary>
[Trait("Category", "Scheduled")]
public sealed class ZeroFreeBytesTests
{
    [Fact]
    public async Task A_node_with_a_channel_reports_the_outage_and_its_end_and_keeps_its_jobs()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting a file system requires root");
        await using var webhook = new FakeWebhook();
        await webhook.StartAsync();
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        Directory.CreateDirectory(node.Directory);
        Assert.Equal(0, await RunAsync($"mount -t tmpfs -o size=200m,mode=700 tmpfs {node.Directory}"));
        try
        {
            node.Start("--bootstrap");
            await cluster.LeaderAsync();
            await new AlertService.AlertServiceClient(node.Invoker).PutNotificationChannelAsync(
                new() { Channel = new() { Name = "hook", Webhook = webhook.Address } },
                cancellationToken: TestContext.Current.CancellationToken);
            Assert.Null(await node.SubmitAsync("before"));

            // Fill the disk in two steps, so that the node has checkpoints pending when it runs out of space.
            var filler = Path.Combine(node.Directory, "filler");
            var bytes = new DriveInfo(node.Directory).AvailableFreeSpace - (60 << 20);
            await RunAsync($"head -c {bytes} /dev/zero >{filler}");
            await node.Process.LogsAsync(LogEvent.CheckpointWritten);
            await RunAsync($"cat /dev/zero >>{filler}");
            await Eventually.Holds(() => HasNoLeaderPost(webhook, isResolved: false), "the outage is reported");
            await node.Process.LogsAsync(LogEvent.AuxiliaryFileUnwritable, "outage.json");
            File.Delete(filler);

            await Eventually.Holds(
                () => node.Process.HasExited || HasNoLeaderPost(webhook, isResolved: true), "the end is reported");
            Assert.False(node.Process.HasExited, node.Process.Text);
            Assert.True(await (await cluster.LeaderAsync()).HasAsync("before"));
            Assert.False(node.Process.HasLogged(LogEvent.TrimmerFailed), node.Process.Text);
        }
        finally
        {
            await RunAsync($"umount --lazy {node.Directory}");
        }
    }

    private static bool HasNoLeaderPost(FakeWebhook webhook, bool isResolved)
    {
        lock (webhook.Posts)
        {
            return webhook.Posts.Select(static post => JsonNode.Parse(post.Body)!).Any(body =>
                (string?)body["alert"]?["kind"] == "NO_LEADER" && ((bool?)body["is_resolved"] ?? false) == isResolved);
        }
    }

    private static async Task<int> RunAsync(string command)
    {
        using var shell = new RunningProgram("sh", ["-c", command]);
        return (await shell.EndAsync()).ExitCode;
    }
}
