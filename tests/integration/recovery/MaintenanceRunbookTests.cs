using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.Tests.Production;
using Xunit;

namespace Sched.Tests.Integration.Recovery;

/// <summary>
/// The procedures of docs/operate/high-availability.md and docs/operate/tls.md, as quickly as a script follows them,
/// while the workload runs.
/// </summary>
[Trait("Category", "Scheduled")]
public sealed class MaintenanceRunbookTests() : ProductionTest(nodes: 3)
{
    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public async Task A_node_that_lost_its_disk_is_replaced(int number, bool hasNewAddress)
    {
        var node = Cluster.Nodes[number];
        await node.LoseDiskAsync();
        if (hasNewAddress)
        {
            node.Move();
            node.Configure("member", node.Membership);
        }

        node.Start();
        await Cluster.WaitForAsync(() => Task.FromResult(File.Exists(node.Socket)), $"{node.Name} to listen", Stop);
        await Cluster.Nodes[1].SchedctlAsync(
            ["cluster", "replace", node.Name, .. hasNewAddress && number == 0 ? [node.Membership] : (string[])[]]);

        await CheckAsync();
    }

    [Fact]
    public async Task Each_node_is_stopped_verified_and_started_in_turn()
    {
        foreach (var node in Cluster.Nodes)
        {
            await Cluster.WaitForAsync(() => IsOkToStopAsync(node), $"{node.Name} to be dispensable", Stop);
            await node.StopAsync();
            await node.ScheddAsync("verify");
            node.Start();
        }

        await CheckAsync();
    }

    [Fact]
    public async Task Rotating_the_cluster_secret_loses_nothing()
    {
        var old = (await File.ReadAllTextAsync(Cluster.Nodes[0].SecretFile, Stop)).Trim();
        var next = (await Cluster.Nodes[0].SchedctlAsync("cluster", "secret")).Out.Trim();

        await WriteSecretsAsync(old, next);
        await ReplaceClientCaAsync();
        await WriteSecretsAsync(next, old);
        await WriteSecretsAsync(next);
        await ReplaceClientCaAsync();

        await CheckAsync();

        // After a restart, no node has the old secret in memory.
        await Task.WhenAll(Cluster.Nodes.Select(static node => node.KillAsync()));
        Cluster.Nodes.ToList().ForEach(static node => node.Start());
        await CheckAsync();
    }

    private static async Task<bool> IsOkToStopAsync(ProductionNode node)
    {
        try
        {
            await node.SchedctlAsync("cluster", "status", "--ok-to-stop", node.Name);
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private static int ReloadsOf(ProductionNode node) =>
        LogEvent.KeysReloaded.MessagesIn(File.ReadAllText(node.LogFile)).Length;

    private Task WriteSecretsAsync(params string[] secrets) => Task.WhenAll(Cluster.Nodes.Select(node =>
    {
        var before = ReloadsOf(node);
        ScheddCluster.WritePrivate(node.SecretFile, secrets);
        return WaitForAsync(() => ReloadsOf(node) > before, $"{node.Name} to reload its secret");
    }));

    private async Task ReplaceClientCaAsync() =>
        ScheddCluster.WritePrivate(Cluster.CaFile, (await Cluster.Nodes[0].SchedctlAsync("cluster", "ca")).Out);
}
