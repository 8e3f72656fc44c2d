using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Sched.Raft;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Adds, removes and replaces members with the operators' commands. No job is lost.</summary>
public sealed class MembershipTests
{
    private static readonly string[] Often =
    [
        "--checkpoint-entries", "40", "--checkpoint-min-interval-ms", "0", "--election-timeout-ms", "600-1200",
    ];

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_cluster_grows_from_one_to_three_and_shrinks_again()
    {
        using var cluster = new ScheddCluster(3);
        cluster[0].Start(["--bootstrap", .. Often]);
        await cluster.LeaderAsync();
        await SubmitAsync(cluster[0], "first", 150);

        // New nodes have no configured peers. They get the member list from the cluster.
        foreach (var node in cluster.Nodes.Skip(1))
        {
            node.Start(Often);
            await node.Process.LogsAsync(LogEvent.WaitingToBeAdded);
            Assert.Equal("", await RunAsync(cluster[0], "cluster", "add", node.Membership));
            Assert.Equal("", await RunAsync(cluster[0], "cluster", "add", node.Membership));
        }

        await SubmitAsync(cluster[2], "second", 100);
        cluster[0].Process.Kill();
        var leader = await cluster.LeaderAsync();
        Assert.NotEqual(cluster[0], leader);
        await MustHaveAsync(leader, "first", 150);
        await MustHaveAsync(leader, "second", 100);
        cluster[0].Start(Often);
        await FollowsAsync(cluster[0], leader);

        // The cluster stays available when any member is removed, including the leader.
        foreach (var gone in new[] { leader, cluster[0] })
        {
            var stays = cluster.Nodes.Last(node => node != gone && !node.Process.HasExited);
            Assert.Equal("", await RunAsync(stays, "cluster", "remove", gone.Name));
            Assert.Equal(71, (await gone.Process.EndAsync()).ExitCode);
            await SubmitAsync(stays, $"without {gone.Name}", 10);
        }

        var last = cluster.Nodes.Single(node => !node.Process.HasExited);
        await MustHaveAsync(last, "first", 150);
        var rejection = JsonNode.Parse(await RunAsync(last, "cluster", "remove", last.Name, "-o", "json"))!;
        Assert.Equal(
            ("WOULD_LOSE_QUORUM", ""), ((string?)rejection["reason"], (string?)rejection["metadata"]!["unreachable"]));
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task The_leader_may_die_as_soon_as_it_has_removed_a_member()
    {
        using var cluster = await ScheddCluster.StartAsync(4, Often);
        var leader = await cluster.LeaderAsync();
        var gone = cluster.Nodes.First(node => node != leader);

        await leader.Api.RemoveAsync(gone.Name);
        leader.Process.Kill();

        Assert.Equal(71, (await gone.Process.EndAsync()).ExitCode);
        Assert.DoesNotContain(await cluster.LeaderAsync(), new[] { leader, gone });

        // A removed node that is started again exits with code 71, which tells systemd not to restart it.
        gone.Start(Often);
        Assert.Equal(71, (await gone.Process.EndAsync()).ExitCode);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Only_a_node_that_was_really_removed_leaves_the_cluster()
    {
        using var cluster = new ScheddCluster(3);
        var secret = cluster.MakeSecret("secret");
        foreach (var node in cluster.Nodes)
        {
            node.Start([.. cluster.Members, "--bootstrap", "--secret-file", secret, .. Often]);
        }

        var leader = await cluster.LeaderAsync();
        var member = cluster.Nodes.First(node => node != leader);
        var stop = TestContext.Current.CancellationToken;
        var mark = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(member.Directory, "node.json"), stop))!;
        var nodeId = (string)mark["NodeId"]!;
        var shared = Convert.FromHexString((await File.ReadAllTextAsync(secret, stop)).Trim());
        var keys = PeerKeys.FromSecrets([shared], nodeId);
        var tls = new PeerTls(keys, TimeProvider.System).CreateClientOptions();
        using var channel = ScheddNode.Open($"https://{member.Peer}", new SocketsHttpHandler { SslOptions = tls });

        await new PeerService.PeerServiceClient(channel).NotifyRemovedAsync(
            new NotifyRemovedRequest { NodeId = nodeId }, cancellationToken: stop);
        Assert.Null(await member.SubmitAsync("still there"));

        await leader.Api.RemoveAsync(member.Name);
        Assert.Equal(71, (await member.Process.EndAsync()).ExitCode);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_member_that_lost_its_disk_is_replaced_at_its_new_address()
    {
        using var cluster = await ScheddCluster.StartAsync(3, Often);
        var leader = await cluster.LeaderAsync();
        await SubmitAsync(leader, "j", 150);
        var lost = cluster.Nodes.First(node => node != leader);
        lost.Process.Kill();
        Directory.Delete(lost.Directory, recursive: true);
        lost.Start([.. cluster.Members, .. Often]);
        await lost.Process.LogsAsync(LogEvent.WaitingToBeAdded);
        Assert.Contains($"cluster replace {lost.Name}", await RunAsync(leader, "cluster", "add", lost.Membership), Is);

        // The empty node responds at the member's address, but must not count toward the quorum.
        var other = cluster.Nodes.First(node => node != leader && node != lost);
        MessageAssert.Has(await RunAsync(leader, "cluster", "remove", other.Name), "WOULD_LOSE_QUORUM", lost.Name);

        lost.Move();
        lost.Start([.. cluster.Members, "--bootstrap", .. Often]);
        await lost.Process.LogsAsync(LogEvent.WaitingToBeAdded);
        Assert.Equal("", await RunAsync(leader, "cluster", "replace", lost.Name));
        Assert.Equal("", await RunAsync(leader, "cluster", "replace", lost.Name));

        await FollowsAsync(lost, leader);
        other.Process.Kill();
        await SubmitAsync(leader, "with it", 10);
        await MustHaveAsync(lost, "j", 150);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_member_is_replaced_by_another_machine_and_its_directory_is_not_opened_again()
    {
        using var cluster = await ScheddCluster.StartAsync(2, Often);
        using var other = new ScheddCluster(4);
        var (fresh, gone) = (other[3], cluster[0]);
        fresh.Start(Often);
        await SubmitAsync(cluster[1], "j", 100);
        await fresh.Process.LogsAsync(LogEvent.WaitingToBeAdded);

        Assert.Equal("", await RunAsync(cluster[1], "cluster", "replace", gone.Name, fresh.Membership));

        Assert.Equal(71, (await gone.Process.EndAsync()).ExitCode);
        gone.Start(cluster.Members);
        Assert.Equal(71, (await gone.Process.EndAsync()).ExitCode);
        MessageAssert.HasLine((await gone.Process.EndAsync()).Error, "schedctl cluster add");
        await MustHaveAsync(fresh, "j", 100);
    }

    [Fact]
    public async Task Leadership_is_transferred_on_request_and_on_shutdown()
    {
        using var cluster = await ScheddCluster.StartAsync(3, Often);
        var leader = await cluster.LeaderAsync();
        var transferee = cluster.Nodes.Last(node => node != leader);

        Assert.Equal("", await RunAsync(cluster[0], "cluster", "transfer", transferee.Name));

        Assert.Equal(transferee, await cluster.LeaderAsync());
        transferee.Process.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await transferee.Process.EndAsync()).ExitCode);
        Assert.True(transferee.Process.HasLogged(LogEvent.TransferringLeadership), transferee.Process.Text);
        Assert.NotEqual(transferee, await cluster.LeaderAsync());
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_rejected_membership_change_suggests_a_fix_and_changes_nothing()
    {
        using var cluster = await ScheddCluster.StartAsync(3, Often);
        using var outsiders = await ScheddCluster.StartAsync(1);
        var leader = await cluster.LeaderAsync();
        var outsider = $"n4={outsiders[0].Membership[3..]}";
        var nobody = new ScheddCluster(1)[0];

        var moved = await RunAsync(leader, "cluster", "add", $"n2={outsiders[0].Membership[3..]}");
        MessageAssert.Has(moved, "MEMBER_EXISTS", "n2");
        Assert.DoesNotContain("cluster replace", moved, Is);
        await RejectedAsync(["CANNOT_JOIN", "n4"], "cluster", "add", $"n4={cluster[1].Membership[3..]}");
        await RejectedAsync(["CANNOT_JOIN", "n1", $"{outsiders[0].Raft}"], "cluster", "add", outsider);
        var waiting = RejectedAsync(
            ["CANNOT_JOIN", $"{nobody.Peer}"], "cluster", "add", $"n5={nobody.Membership[3..]}");
        await leader.Process.LogsAsync(LogEvent.AddingMember, "n5");
        await RejectedAsync(["CHANGE_IN_PROGRESS", "n5"], "cluster", "remove", "n2");
        await waiting;
        await RejectedAsync(["CANNOT_JOIN", "n1"], "cluster", "replace", "n2", $"n2={outsiders[0].Membership[3..]}");
        await RejectedAsync(["MEMBER_NOT_FOUND", "n9"], "cluster", "transfer", "n9");
        await RejectedAsync(["NAME=HOST:RAFT-PORT:PEER-PORT"], "cluster", "add", "n4:1");

        var unreachable = cluster.Nodes.First(node => node != leader);
        unreachable.Process.Kill();
        var needed = cluster.Nodes.Last(node => node != leader && node != unreachable);
        await RejectedAsync(["WOULD_LOSE_QUORUM", unreachable.Name], "cluster", "remove", needed.Name);
        Assert.Equal("", await RunAsync(leader, "cluster", "remove", unreachable.Name));
        using var status = JsonDocument.Parse((await CallAsync(leader, "cluster", "status", "-o", "json")).Out);
        Assert.Equal(2, status.RootElement.GetProperty("members").GetArrayLength());

        async Task RejectedAsync(string[] values, params string[] arguments) =>
            MessageAssert.Has(await RunAsync(leader, arguments), values);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_new_node_with_the_ID_of_a_current_or_removed_member_is_rejected()
    {
        using var cluster = new ScheddCluster(4);
        cluster[0].Start(["--bootstrap", .. Often]);
        await cluster.LeaderAsync();
        cluster[1].Start(Often);
        await cluster[1].Process.LogsAsync(LogEvent.WaitingToBeAdded);
        Assert.Equal("", await RunAsync(cluster[0], "cluster", "add", cluster[1].Membership));
        await RejectedAsync(cluster[2], cluster[0]);
        Assert.Equal("", await RunAsync(cluster[0], "cluster", "remove", cluster[1].Name));
        await RejectedAsync(cluster[3], cluster[1]);

        async Task RejectedAsync(ScheddNode newcomer, ScheddNode known)
        {
            var mark = known.ReadMarker();
            (mark["Name"], mark["ClusterId"], mark["Retired"]) = (newcomer.Name, null, null);
            newcomer.WriteMarker(mark);
            newcomer.Start(Often);
            await newcomer.Process.LogsAsync(LogEvent.NodeStarted);
            var rejection = await RunAsync(cluster[0], "cluster", "add", newcomer.Membership);
            MessageAssert.Has(rejection, "CANNOT_JOIN", (string)mark["NodeId"]!);
        }
    }

    private const StringComparison Is = StringComparison.Ordinal;

    // Runs schedctl and returns its error output, or an empty string on success.
    private static async Task<string> RunAsync(ScheddNode node, params string[] arguments)
    {
        var end = await CallAsync(node, arguments);
        Assert.Equal(end.ExitCode == 0, end.Error.Length == 0);
        return end.Error;
    }

    private static async Task<ProcessResult> CallAsync(ScheddNode node, params string[] arguments)
    {
        using var program = new RunningProgram(Checkout.Schedctl, arguments, $"http://{node.Address}");
        return await program.EndAsync();
    }

    private static async Task SubmitAsync(ScheddNode node, string prefix, int count)
    {
        for (var i = 0; i < count; i++)
        {
            await Eventually.HoldsAsync(
                async () => await node.SubmitAsync($"{prefix}-{i}") is null, "a job is taken");
        }
    }

    private static async Task MustHaveAsync(ScheddNode node, string prefix, int count)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.True(await node.HasAsync($"{prefix}-{i}"), $"{prefix}-{i} is gone");
        }
    }

    // Waits until a node follows the given leader. Asks the node itself, because other nodes may still report its
    // status from before its restart.
    private static Task FollowsAsync(ScheddNode node, ScheddNode leader) => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                var cluster = await node.Api.GetClusterAsync();
                var own = cluster.Members.FirstOrDefault(member => member.Name == node.Name);
                return cluster.Leader == leader.Name && own is { AppliedIndex: > 0, TotalFetchBytes: 0 };
            }
            catch (RpcException)
            {
                return false;
            }
        },
        $"{node.Name} follows");
}
