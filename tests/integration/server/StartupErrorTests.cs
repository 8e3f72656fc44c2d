using System.Net;
using System.Net.Sockets;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>A node that cannot start reports the reason immediately and exits with a matching code.</summary>
public sealed class StartupErrorTests
{
    private const int CouldNotStart = 1;
    private const int UnsupportedFormat = 72;
    private const int WrongSettings = 2;

    [Theory]
    [InlineData("api")]
    [InlineData("raft")]
    [InlineData("peer")]
    public async Task A_port_in_use_is_reported(string which)
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        var at = node.Identity[Array.IndexOf(node.Identity, "--" + which) + 1];
        using var other = new TcpListener(IPEndPoint.Parse(at));
        other.Start();

        var (code, text) = await ScheddProcess.RunAsync([.. node.Identity, "--bootstrap"]);

        Assert.Equal(CouldNotStart, code);
        Assert.Contains(at, text, StringComparison.Ordinal);
        Assert.Contains("in use", text, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("   at ", text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_directory_in_use_and_one_of_another_node_or_cluster_are_rejected()
    {
        using var cluster = await ScheddCluster.StartAsync(2);
        var (node, other) = (cluster[0], cluster[1]);

        // Start a process with one node's identity and the data directory of another, running node. The error must
        // report the directory conflict.
        string[] same = [.. other.Identity, "--data-dir", node.Directory];
        other.Process.Kill();
        var (code, text) = await ScheddProcess.RunAsync(same);
        Assert.Equal(CouldNotStart, code);
        Assert.Contains($"directory '{node.Directory}' is in use by another process", text, StringComparison.Ordinal);

        node.Process.Kill();
        (code, text) = await ScheddProcess.RunAsync(same);
        Assert.Equal(CouldNotStart, code);
        MessageAssert.HasLine(text, node.Directory, "'n1'", "'sched'", "'n2'", "--name");

        (code, text) = await ScheddProcess.RunAsync([.. node.Identity, "--cluster-name", "blue"]);
        Assert.Equal(CouldNotStart, code);
        MessageAssert.HasLine(text, node.Directory, "'n1'", "'sched'", "'blue'", "--cluster-name");
    }

    [Fact]
    public async Task An_unwritable_or_foreign_directory_is_rejected()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];

        // Use a path under /proc, where not even root can create a directory.
        var (code, text) = await ScheddProcess.RunAsync([.. node.Identity, "--data-dir", "/proc/sched"]);
        Assert.Equal(CouldNotStart, code);
        MessageAssert.HasLine(text, "/proc/sched", SystemErrorOf("/proc/sched"));

        var file = cluster.PathOf("file");
        await File.WriteAllTextAsync(file, "not a directory", TestContext.Current.CancellationToken);
        (code, text) = await ScheddProcess.RunAsync([.. node.Identity, "--data-dir", file]);
        Assert.Equal(CouldNotStart, code);
        MessageAssert.HasLine(text, file, SystemErrorOf(file));

        (code, text) = await ScheddProcess.RunAsync([.. node.Identity, "--data-dir", cluster.PathOf("")]);
        Assert.Equal(CouldNotStart, code);
        MessageAssert.HasLine(text, Path.TrimEndingDirectorySeparator(cluster.PathOf("")), "node.json");

        static string SystemErrorOf(string path) =>
            Assert.ThrowsAny<SystemException>(() => Directory.CreateDirectory(path)).Message;
    }

    [Fact]
    public async Task A_corrupt_or_newer_node_json_is_rejected()
    {
        using var cluster = new ScheddCluster(1);
        var node = cluster[0];
        Directory.CreateDirectory(node.Directory);
        string[] corrupt = ["", "{", "null", """{"Format":15,"ClusterIe":"1"}"""];
        foreach (var mark in corrupt.Append("""{"Format":99}""").Append("""{"Format":2}"""))
        {
            await File.WriteAllTextAsync(
                Path.Combine(node.Directory, "node.json"), mark, TestContext.Current.CancellationToken);

            var (code, text) = await ScheddProcess.RunAsync([.. node.Identity, "--bootstrap"]);

            Assert.Equal(corrupt.Contains(mark) ? CouldNotStart : UnsupportedFormat, code);
            Assert.Contains("node.json", text, StringComparison.Ordinal);
            Assert.DoesNotContain("   at ", text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task All_invalid_settings_are_reported_together()
    {
        var (code, text) = await ScheddProcess.RunAsync(
            "--name", "n 1", "--raft", "127.0.0.1:99999", "--peer", "--api", "0.0.0.0:7070", "--colour", "blue",
            "--checkpoint-entries", "0", "--log-max-entries", "10", "--election-timeout-ms", "9");

        Assert.Equal(WrongSettings, code);
        string[][] named =
        [
            ["--name", "n 1"], ["--raft", "127.0.0.1:99999"], ["--peer"], ["--api", "0.0.0.0:7070"], ["--colour"],
            ["--checkpoint-entries", "'0'"], ["--log-max-entries", "10"], ["--election-timeout-ms", "9"],
            ["--data-dir"],
        ];
        Assert.All(named, values => MessageAssert.HasLine(text, values));
        MessageAssert.HasLine(text, "schedd --help", "schedd --dev");
    }

    [Fact]
    public async Task The_version_flag_prints_the_build_version()
    {
        var (code, text) = await ScheddProcess.RunAsync("--version");

        Assert.Equal(0, code);
        Assert.Matches(@"^\d+\.\d+\.\d+(-rc\.\d+)?(\+[0-9a-f]{10})?\n$", text);
    }
}
