using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Tests.Production;
using Xunit;

namespace Sched.Tests.Integration.Recovery;

/// <summary>
/// The procedures of docs/operate/backup.md and docs/operate/disaster-recovery.md, as quickly as a script follows them.
/// They lose recent writes, so each starts with a check, which brings the workload to rest.
/// </summary>
[Trait("Category", "Scheduled")]
public sealed class DisasterRunbookTests() : ProductionTest(nodes: 3)
{
    // Only the settings of the first node have no member to join.
    public static TheoryData<int> FirstOrJoined => [0, 2];

    [Theory]
    [MemberData(nameof(FirstOrJoined))]
    public async Task A_restore_brings_back_everything_in_the_backup(int number)
    {
        var node = Cluster.Nodes[number];
        await CheckAsync();
        var backup = await BackUpAsync();
        using var client = Cluster.NewClient(Cluster.Tokens.Load);
        await client.SubmitAsync(new JobRequest { Id = "after", Type = "t" }, Stop);

        await Task.WhenAll(Cluster.Nodes.Select(static each => each.LoseDiskAsync()));
        await node.ScheddAsync("restore", backup);
        node.Start();

        await ResumeAndRejoinAsync(node);
        var missing = await Assert.ThrowsAsync<SchedException>(() => client.GetAsync("after", Stop));
        Assert.Equal(ErrorCode.NotFound, missing.Code);
    }

    [Fact]
    public async Task A_restored_node_waits_for_forgotten_old_nodes_and_serves_once_they_stop()
    {
        var node = Cluster.Nodes[0];
        await CheckAsync();
        var backup = await BackUpAsync();

        await node.LoseDiskAsync();
        await node.ScheddAsync("restore", backup);
        node.Start();

        await WaitForAsync(() => node.HasLogged(LogEvent.OldClusterRunning), "the restored node to find an old node");
        await Task.WhenAll(Cluster.Nodes.Skip(1).Select(static old => old.LoseDiskAsync()));
        await ResumeAndRejoinAsync(node);
    }

    [Theory]
    [MemberData(nameof(FirstOrJoined))]
    public async Task After_force_quorum_the_survivor_has_everything_and_the_other_nodes_rejoin(int number)
    {
        var survivor = Cluster.Nodes[number];
        await CheckAsync();

        await Task.WhenAll(Cluster.Nodes.Except([survivor]).Select(static lost => lost.LoseDiskAsync()));
        await survivor.StopAsync();
        await survivor.ScheddAsync("force-quorum", "--accept-loss");
        survivor.Start();

        await Cluster.FindLeaderAsync(Stop);
        await RejoinAsync(survivor);
    }

    [Fact]
    public async Task Lowering_the_term_on_all_nodes_loses_nothing()
    {
        await Task.WhenAll(Cluster.Nodes.Select(static node => node.StopAsync()));

        await Task.WhenAll(Cluster.Nodes.Select(static node => node.ScheddAsync("lower-term")));

        Cluster.Nodes.ToList().ForEach(static node => node.Start());
        await CheckAsync();
    }

    private async Task<string> BackUpAsync()
    {
        var backup = await Cluster.BackUpAsync(Stop);
        await Cluster.Nodes[0].SchedctlAsync("backup", "verify", backup);
        return backup;
    }

    private async Task ResumeAndRejoinAsync(ProductionNode restored)
    {
        await Cluster.FindLeaderAsync(Stop);
        await restored.SchedctlAsync("cluster", "resume", "--yes");
        await RejoinAsync(restored);
    }

    // The applications are back before the other nodes are.
    private async Task RejoinAsync(ProductionNode member)
    {
        await Cluster.StartWorkloadAsync();
        foreach (var node in Cluster.Nodes.Except([member]))
        {
            await node.RejoinAsync(member);
            node.Start();
        }

        await CheckAsync();
    }
}
