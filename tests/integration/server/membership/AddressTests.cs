using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Members are identified by node ID, so the addresses of running and stopped nodes may change.</summary>
public sealed class AddressTests
{
    private const string Copied = "DUPLICATE_NODE_ID";

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_cluster_recovers_after_all_addresses_change()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        Assert.Null(await (await cluster.LeaderAsync()).SubmitAsync("before"));
        await StopAsync(cluster.Nodes);
        Array.ForEach(cluster.Nodes, static node => node.Move());

        // Give each node the new address of only one peer, so that it must discover the other.
        for (var i = 0; i < 3; i++)
        {
            cluster[i].Start(Naming(cluster[i], cluster[(i + 1) % 3].Membership));
        }

        var leader = await cluster.LeaderAsync();
        Assert.Null(await leader.SubmitAsync("after"));
        Assert.True(await leader.HasAsync("before"));
        await AllRespondAsync(cluster);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Addresses_can_change_one_node_at_a_time()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var settings = new Dictionary<ScheddNode, string[]>();
        var first = cluster.Nodes.ToDictionary(static node => node, static node => node.Membership);
        foreach (var node in cluster.Nodes)
        {
            await StopAsync(node);
            node.Move();
            settings[node] = Naming(node, [.. cluster.Nodes.Where(it => it != node).Select(it => first[it])]);
            node.Start(settings[node]);
            await AllRespondAsync(cluster);
        }

        // The configuration still lists the original addresses, but each node has stored its peers' last known
        // addresses.
        await StopAsync(cluster.Nodes);
        Array.ForEach(cluster.Nodes, node => node.Start(settings[node]));
        await AllRespondAsync(cluster);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Two_nodes_may_swap_their_addresses()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var (one, other) = (cluster[0], cluster[1]);
        await StopAsync(one, other);
        var (raft, peer) = (one.Raft.Port, one.Peer.Port);
        one.Move(other.Raft.Port, other.Peer.Port);
        other.Move(raft, peer);
        one.Start(Naming(one));
        other.Start(Naming(other));

        var leader = await cluster.LeaderAsync();
        Assert.Null(await leader.SubmitAsync("after"));
        await AllRespondAsync(cluster);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_copied_directory_does_not_vote_while_the_original_runs()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var original = cluster.Nodes.Last();
        await StopAsync(original);
        using var copy = new ScheddNode(original.Name, cluster.PathOf("copy"));
        Copy(original.Directory, copy.Directory);
        original.Start(cluster.Members);
        await original.Process.LogsAsync(LogEvent.NodeStarted);

        copy.Start(Naming(copy, cluster[0].Membership, cluster[1].Membership));
        await copy.Process.LogsAsync(LogEvent.DirectoryCopyDetected);
        var leader = await cluster.LeaderAsync();
        await Eventually.HoldsAsync(
            async () => (await leader.Api.GetClusterAsync()).Members.SelectMany(static member => member.Alerts).Any(
                alert => alert.Kind == Copied && alert.Message.Contains($"{original.Raft}", StringComparison.Ordinal)
                    && alert.Message.Contains($"{copy.Raft}", StringComparison.Ordinal)),
            "an alert names both");
        Assert.False(copy.Process.HasLogged(LogEvent.NodeStarted), copy.Process.Text);

        // Once the original node is killed, its copy takes over as the member. The copy's vote then keeps the cluster
        // available when the leader also fails.
        original.Process.Kill();
        await copy.Process.LogsAsync(LogEvent.NodeStarted);
        leader = await cluster.LeaderAsync();
        leader.Process.Kill();
        var left = cluster.Nodes.Single(static node => !node.Process.HasExited);
        await Eventually.HoldsAsync(
            async () => (await left.Api.GetClusterAsync()).Leader is { Length: > 0 } next && next != leader.Name,
            "the copy votes");
        await Eventually.HoldsAsync(async () => await left.SubmitAsync("with the copy") is null, "the cluster works");
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task An_original_that_returns_while_its_copy_runs_exits_and_waits()
    {
        using var cluster = await ScheddCluster.StartAsync(3);
        var original = cluster.Nodes.Last();
        await StopAsync(original);
        using var copy = new ScheddNode(original.Name, cluster.PathOf("copy"));
        Copy(original.Directory, copy.Directory);
        original.Start(cluster.Members);
        await original.Process.LogsAsync(LogEvent.NodeStarted);

        original.Process.Signal(UnixSignal.Stop);
        copy.Start(Naming(copy, cluster[0].Membership, cluster[1].Membership));
        await copy.Process.LogsAsync(LogEvent.NodeStarted);
        original.Process.Signal(UnixSignal.Continue);
        Assert.Equal(70, (await original.Process.EndAsync()).ExitCode);

        original.Start(cluster.Members);
        await original.Process.LogsAsync(LogEvent.DirectoryCopyDetected);
        Assert.False(copy.Process.HasExited);
    }

    // A single-node cluster has no peers to detect a duplicate node ID, so the copy itself must notice that the
    // original is running.
    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_copy_of_a_single_node_waits_too()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var original = cluster[0];
        await StopAsync(original);
        using var copy = new ScheddNode(original.Name, cluster.PathOf("copy"));
        Copy(original.Directory, copy.Directory);
        original.Start();
        await cluster.LeaderAsync();

        copy.Start();
        await copy.Process.LogsAsync(LogEvent.DirectoryCopyDetected);
        Assert.False(copy.Process.HasLogged(LogEvent.Leading), copy.Process.Text);

        original.Process.Kill();
        await copy.Process.LogsAsync(LogEvent.Leading);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_copy_waits_when_its_first_probe_of_the_original_times_out()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        using var copy = new ScheddNode(cluster[0].Name, cluster.PathOf("copy"));
        using var relay = await CopyAndRelayAsync(cluster, copy);
        relay.SilentConnections = 1;

        copy.Start();

        await AssertWaitsAsync(copy);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_copy_starts_while_the_original_is_unresponsive_and_exits_when_it_responds()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        using var copy = new ScheddNode(cluster[0].Name, cluster.PathOf("copy"));
        using var relay = await CopyAndRelayAsync(cluster, copy);
        relay.SilentConnections = int.MaxValue;
        copy.Start();
        await copy.Process.LogsAsync(LogEvent.NodeStarted);

        relay.SilentConnections = 0;
        Assert.Equal(70, (await copy.Process.EndAsync(TimeSpan.FromMinutes(1))).ExitCode);

        copy.Start();
        await AssertWaitsAsync(copy);
        Assert.False(cluster[0].Process.HasExited);
    }

    /// <summary>
    /// Copies a single node's data directory and restarts the original at a new address. The copy knows only the old
    /// address, so this returns a relay from the old address to the new one.
    /// </summary>
    private static async Task<Relay> CopyAndRelayAsync(ScheddCluster cluster, ScheddNode copy)
    {
        var original = cluster[0];
        await StopAsync(original);
        Copy(original.Directory, copy.Directory);
        var stored = original.Peer;
        original.Move();
        original.Start();
        await cluster.LeaderAsync();
        return new Relay(stored, original.Peer);
    }

    private static async Task AssertWaitsAsync(ScheddNode copy)
    {
        await Eventually.Holds(
            () => copy.Process.HasLogged(LogEvent.DirectoryCopyDetected)
                || copy.Process.HasLogged(LogEvent.NodeStarted),
            "the copy waits or starts");
        Assert.False(copy.Process.HasLogged(LogEvent.NodeStarted), copy.Process.Text);
    }

    private static string[] Naming(ScheddNode node, params string[] others) =>
    [
        .. others.Append(node.Membership).SelectMany(static member => new[] { "--member", member }),
        "--election-timeout-ms", "600-1200",
    ];

    private static async Task StopAsync(params ScheddNode[] nodes)
    {
        foreach (var node in nodes)
        {
            node.Process.Signal(UnixSignal.Terminate);
        }

        await Task.WhenAll(nodes.Select(static node => node.Process.EndAsync()));
    }

    private static async Task AllRespondAsync(ScheddCluster cluster)
    {
        var leader = await cluster.LeaderAsync();
        await Eventually.HoldsAsync(
            async () => (await leader.Api.GetClusterAsync()).Members.All(
                member => member.IsReachable && cluster.Nodes.Any(node => $"{node.Peer}" == member.PeerAddress)),
            "all members answer at their present addresses");
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var directory in Directory.EnumerateDirectories(from, "*", SearchOption.AllDirectories))
        {
            Directory.CreateDirectory(Path.Combine(to, Path.GetRelativePath(from, directory)));
        }

        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            File.Copy(file, Path.Combine(to, Path.GetRelativePath(from, file)));
        }
    }
}
