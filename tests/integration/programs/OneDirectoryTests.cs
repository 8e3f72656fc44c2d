using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>A single node configured with only a data directory.</summary>
public sealed class OneDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-deploy-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_single_node_needs_only_a_directory_and_does_not_bootstrap_again_if_it_is_lost()
    {
        Assert.SkipUnless(NetworkHosts.ArePossible, "It takes root to make hosts.");
        var data = Path.Combine(_directory, "data");
        string[] words = ["--data-dir", data, "--bootstrap"];
        using var hosts = new NetworkHosts(1);
        await ServeAsync(hosts, words, "job", "submit", "--type", "t", "--id", "first", "--due", "+1h");
        await ServeAsync(hosts, words[..2], "job", "get", "first");

        Directory.Delete(data, recursive: true);
        using var lost = hosts.Start(1, Checkout.Schedd, words[..2]);
        await lost.LogsAsync(LogEvent.WaitingToBeAdded);
    }

    // Starts the node, runs a schedctl command against it, and stops it.
    private static async Task ServeAsync(NetworkHosts hosts, string[] words, params string[] command)
    {
        using var node = hosts.Start(1, Checkout.Schedd, words);
        await node.LogsAsync(LogEvent.Leading);
        using var client = hosts.Start(1, Checkout.Schedctl, ["--socket", $"{words[1]}/admin.sock", .. command]);
        var end = await client.EndAsync();
        Assert.True(end.ExitCode == 0, end.Error);
        node.Signal(UnixSignal.Terminate);
        await node.EndAsync();
    }
}
