using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// Three hosts configured with <c>schedd setup</c> and <c>schedd setup --join</c>. Each has its own loopback address,
/// so all use the same ports. The test starts the nodes itself, without a service manager.
/// </summary>
public sealed class SetupTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-setup-").FullName;
    private readonly Dictionary<string, RunningProgram> _nodes = new(StringComparer.Ordinal);

    // The first three octets of the hosts' loopback addresses. They are derived from the process ID so that concurrent
    // test runs do not collide.
    private readonly string _net = string.Create(
        CultureInfo.InvariantCulture, $"127.{1 + (Environment.ProcessId / 250 % 250)}.{Environment.ProcessId % 250}");

    private string SecretFile => Path.Combine(_directory, "n1", "secret");

    public void Dispose()
    {
        foreach (var node in _nodes.Values)
        {
            node.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Three_hosts_form_one_cluster_and_none_bootstraps_again_after_disk_loss()
    {
        Assert.Contains($"schedd setup --join {_net}.1\n", await SetUpAsync("n1"), StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(SecretFile));
        }

        Start("n1");
        await ThereAreAsync("n1");
        await SetUpAsync("n2", "--join", $"{_net}.1");
        await SetUpAsync("n3", "--join", $"{_net}.1");
        Start("n2");
        Start("n3");
        await ThereAreAsync("n1", "n2", "n3");

        // After a restart the node does not request to join again.
        Start("n2");
        await ThereAreAsync("n1", "n2", "n3");
        Assert.False(_nodes["n2"].HasLogged(LogEvent.JoinRequested), _nodes["n2"].Text);

        LoseDisk("n3");
        Start("n3");
        await _nodes["n3"].PrintsAsync("schedctl cluster replace n3");
        using var replace = new RunningProgram(
            Checkout.Schedctl, ["--socket", SocketOf("n1"), "cluster", "replace", "n3"]);
        var end = await replace.EndAsync();
        Assert.True(end.ExitCode == 0, end.Text);
        await ThereAreAsync("n1", "n2", "n3");

        LoseDisk("n1");
        Start("n1");
        await _nodes["n1"].LogsAsync(LogEvent.WaitingToBeAdded);

        // As after a restore on another node, n1 is empty and not a member. Setup points it at a member.
        using var remove = new RunningProgram(
            Checkout.Schedctl, ["--socket", SocketOf("n2"), "cluster", "remove", "n1"]);
        Assert.Equal(0, (await remove.EndAsync()).ExitCode);
        Assert.Equal(1, (await RunAsync("n2", SecretFile, "--join", $"{_net}.3")).ExitCode);
        await SetUpAsync("n1", "--join", $"{_net}.2");
        Start("n1");
        await ThereAreAsync("n1", "n2", "n3");
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_join_with_a_wrong_secret_or_a_duplicate_name_is_rejected()
    {
        await SetUpAsync("n1");
        Start("n1");
        await ThereAreAsync("n1");

        var known = await RunAsync("other", SecretFile, "--name", "n1", "--join", $"{_net}.1");
        MessageAssert.Has(known.Error, "schedctl cluster remove n1");
        Assert.Contains("--name NAME", known.Error, StringComparison.Ordinal);

        var wrong = Path.Combine(_directory, "wrong");
        ScheddCluster.WritePrivate(wrong, ScheddCluster.NewSecret());
        var rejected = await RunAsync("n2", wrong, "--name", "n2", "--join", $"{_net}.1");
        MessageAssert.Has(rejected.Error, $"{_net}.1", "--secret-file");
        Assert.Equal((1, 1), (known.ExitCode, rejected.ExitCode));

        // The same command works with the right secret.
        await SetUpAsync("n2", "--join", $"{_net}.1");
    }

    private string AddressOf(string name) => $"{_net}.{name[1..]}";

    private string SocketOf(string name) => Path.Combine(_directory, name, "data", "admin.sock");

    private async Task<string> SetUpAsync(string name, params string[] more)
    {
        var end = await RunAsync(name, more.Length == 0 ? "/dev/null" : SecretFile, ["--name", name, .. more]);
        Assert.True(end.ExitCode == 0, end.Text);
        return end.Out;
    }

    private async Task<ProcessResult> RunAsync(string host, string input, params string[] words)
    {
        string[] files =
            ["--config", Path.Combine(_directory, host, "schedd.json"), "--data-dir",
                Path.Combine(_directory, host, "data")];
        string[] address = host == "other" ? [] : ["--address", AddressOf(host)];
        using var setup = new RunningProgram(
            "sh", ["-c", "exec \"$@\" < \"$0\"", input, Checkout.Schedd, "setup", .. files, .. address, .. words]);
        return await setup.EndAsync();
    }

    private void Start(string name)
    {
        _nodes.GetValueOrDefault(name)?.Dispose();
        _nodes[name] = new RunningProgram(
            Checkout.Schedd,
            ["--config", Path.Combine(_directory, name, "schedd.json")],
            environment:
            [
                ("SCHED_HTTP", $"{AddressOf(name)}:7073"),
                ("SCHED_EXPECTED_JOBS", "10000"),
                ("SCHED_DISK_RESERVE_MB", "64"),
                ("SCHED_ELECTION_TIMEOUT_MS", "600-1200"),
            ]);
    }

    private void LoseDisk(string name)
    {
        _nodes[name].Kill();
        Directory.Delete(Path.Combine(_directory, name, "data"), recursive: true);
    }

    // Waits until the first node, queried through its admin socket, lists the given members.
    private async Task ThereAreAsync(params string[] names)
    {
        using var channel = GrpcChannel.ForAddress(NodeSocket.AddressOf("unix:"), new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler { ConnectCallback = NodeSocket.ConnectorOf($"unix:{SocketOf("n1")}") },
            DisposeHttpClient = true,
        });
        var api = new Api(channel.CreateCallInvoker());
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    var cluster = await api.GetClusterAsync();
                    return cluster.Leader.Length > 0 && cluster.Members.All(static member => member.IsReachable)
                        && cluster.Members.Select(static member => member.Name).Order().SequenceEqual(names);
                }
                catch (RpcException)
                {
                    // The node is starting.
                    return false;
                }
            },
            $"there are {string.Join(", ", names)}; they said:\n"
                + string.Join('\n', _nodes.Select(static node => $"{node.Key}: {node.Value.Text}")));
    }
}
