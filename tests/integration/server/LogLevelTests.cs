using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

public sealed class LogLevelTests
{
    [Fact]
    public async Task A_running_node_takes_a_new_level_from_its_configuration_file()
    {
        using var cluster = new ScheddCluster(1);
        var (node, config) = (cluster[0], cluster.PathOf("schedd.json"));
        ScheddCluster.WritePrivate(config, """{"log-level": "error"}""");
        node.Start([.. cluster.Members, "--bootstrap", "--config", config]);
        await cluster.LeaderAsync();

        ScheddCluster.WritePrivate(config, """{"log-level": "information"}""");
        await node.Process.LogsAsync(LogEvent.LogLevelChanged);
        node.Process.Signal(UnixSignal.Terminate);

        await node.Process.LogsAsync(LogEvent.NodeStopping);
        Assert.False(node.Process.HasLogged(LogEvent.ClusterFormed));
    }
}
