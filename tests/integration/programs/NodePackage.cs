using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>The Node.js client, as built by 'make node-client'. Its own tests are in clients/node/test.</summary>
internal static class NodePackage
{
    /// <summary>The worker program, relative to a directory in which the client is installed.</summary>
    public const string Cli = "node_modules/schedclient/dist/cli.js";

    /// <summary>Lets the scripts in a directory import "schedclient". Skips the test if that is not built.</summary>
    public static void LinkInto(string directory)
    {
        var package = Path.Combine(Checkout.Root, "clients", "node");
        Assert.SkipUnless(
            File.Exists(Path.Combine(package, "dist", "index.js")), "Run 'make node-client' to build the client.");
        var modules = Directory.CreateDirectory(Path.Combine(directory, "node_modules")).FullName;
        Directory.CreateSymbolicLink(Path.Combine(modules, "schedclient"), package);
    }
}
