using System.Text.RegularExpressions;
using Sched.Tests.Integration.Access;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Who can read a backup that <c>schedd restore --dev</c> has opened.</summary>
public sealed partial class OpenedBackupTests
{
    [Fact]
    [Trait("Category", "Heavy")]
    public async Task An_opened_backup_requires_a_token_or_the_admin_socket_and_leaves_the_default_ports_free()
    {
        using var cluster = new ScheddCluster(1);
        var (node, backup, address) = (cluster[0], cluster.PathOf("backup"), $"127.0.0.1:{Ports.Hold()}");
        node.RequireTokens();
        node.Start("--bootstrap");
        await node.Process.LogsAsync(LogEvent.Leading);
        var token = await AuthCluster.FirstTokenAsync(node);
        await RunAsync(node.Address, token, "job", "submit", "--id", "salary", "--type", "t", "--payload", "PRIVATE");
        await RunAsync(node.Address, token, "backup", backup);

        using var opened = new RunningProgram(Checkout.Schedd, ["restore", backup, "--dev", "--api", address]);
        await opened.WaitForOutputAsync("Ctrl-C");

        MessageAssert.Has((await RunAsync(address, null, "job", "get", "salary")).Error, "TOKEN_REQUIRED");
        MessageAssert.Has((await RunAsync(address, token, "job", "get", "salary")).Out, "PRIVATE");
        var socket = SocketOption().Match(opened.Text).Groups[1].Value;
        MessageAssert.Has((await RunAsync(address, null, "job", "get", "salary", "--socket", socket)).Out, "PRIVATE");
        Assert.DoesNotMatch(@"127\.0\.0\.1:70\d\d\b", opened.Text);
        Assert.DoesNotMatch("job submit|worker run", opened.Text);
        opened.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await opened.EndAsync()).ExitCode);
    }

    private static async Task<ProcessResult> RunAsync(string address, string? token, params string[] words)
    {
        using var program = new RunningProgram(
            Checkout.Schedctl, words, $"http://{address}", null, ("SCHED_TOKEN", token));
        return await program.EndAsync();
    }

    [GeneratedRegex(@"--socket (\S+)")]
    private static partial Regex SocketOption();
}
