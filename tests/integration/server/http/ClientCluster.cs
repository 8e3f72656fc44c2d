using System.ComponentModel;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Http;

/// <summary>Three nodes that also serve HTTP, and a directory for a script that uses a client from clients/.</summary>
public abstract class ClientCluster : IAsyncLifetime
{
    internal ScheddCluster Cluster { get; } = new(3) { ServesHttp = true };

    protected string Dir => Cluster.PathOf("client");

    protected static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Directory.CreateDirectory(Dir);
        await Cluster.BootstrapAsync();
    }

    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        Cluster.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Makes a client library from clients/ available in the script directory.</summary>
    protected void Install(string client)
    {
        if (client == "python")
        {
            Programs.PythonPackage.LinkInto(Dir);
        }
        else
        {
            Programs.NodePackage.LinkInto(Dir);
        }
    }

    /// <summary>
    /// Starts a program in the script directory. The given node, if any, comes first in the program's list of
    /// endpoints.
    /// </summary>
    internal RunningProgram Start(string program, string[] arguments, ScheddNode? first = null)
    {
        try
        {
            var urls = Cluster.Nodes.OrderByDescending(node => node == first).Select(
                static node => $"http://{node.HttpAddress}");
            return new RunningProgram(program, arguments, directory: Dir, environment:
            [
                ("SCHED_ENDPOINTS", string.Join(',', urls)),
                ("SCHED_NAMESPACE", "default"),
            ]);
        }
        catch (Win32Exception)
        {
            Assert.Skip($"There is no '{program}' on the PATH.");
            throw;
        }
    }
}
