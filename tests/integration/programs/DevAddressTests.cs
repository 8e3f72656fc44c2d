using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Which ports of a development node another host can use, with the container image's environment.</summary>
[Trait("Category", "Heavy")]
public sealed class DevAddressTests
{
    private const string AsInImage = "SCHED_DEV_API=0.0.0.0:7070";

    // What curl reports if it cannot connect.
    private const string Closed = "000";

    [Fact]
    public async Task Another_host_reaches_the_API_and_the_dashboard_but_websites_do_not()
    {
        Assert.SkipUnless(NetworkHosts.ArePossible, "It takes root to create hosts.");
        using var hosts = new NetworkHosts(2);
        using var node = hosts.Start(1, "env", AsInImage, Checkout.Schedd, "--dev");
        await node.PrintsAsync("warning", "0.0.0.0:7070", "0.0.0.0:7073");
        await node.PrintsAsync("dashboard", "http://127.0.0.1:7073");

        using var submit = hosts.Start(
            2, Checkout.Schedctl, "job", "submit", "--type", "greet", "--endpoint", "http://10.0.0.1:7070");

        Assert.Equal(0, (await submit.EndAsync()).ExitCode);
        Assert.Equal("200", await GetStatusAsync(hosts, "7070/v1/jobs", "Host: sched:7070"));
        Assert.Equal("200", await GetStatusAsync(hosts, "7073/jobs", "Host: localhost:8073"));
        Assert.Equal("200", await GetStatusAsync(hosts, "7073/metrics"));
        Assert.Equal("403", await GetStatusAsync(hosts, "7070/v1/jobs", "Host: evil.example:7070"));
        Assert.Equal("403", await GetStatusAsync(hosts, "7073/jobs", "Origin: https://evil.example"));
        Assert.Equal(["0.0.0.0:7070", "0.0.0.0:7073"], await ListExposedPortsAsync(hosts));
        node.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await node.EndAsync()).ExitCode);
    }

    [Fact]
    public async Task An_opened_backup_leaves_loopback_only_with_an_explicit_address()
    {
        Assert.SkipUnless(NetworkHosts.ArePossible, "It takes root to create hosts.");
        using var cluster = await ScheddCluster.StartAsync(1);
        var backup = cluster.PathOf("backup");
        using var save = new RunningProgram(Checkout.Schedctl, ["backup", backup], $"http://{cluster[0].Address}");
        Assert.Equal(0, (await save.EndAsync()).ExitCode);
        using var hosts = new NetworkHosts(2);

        Assert.Equal(Closed, await OpenAsync());
        Assert.Equal("200", await OpenAsync("--api", "0.0.0.0:7070"));

        async Task<string> OpenAsync(params string[] flags)
        {
            using var node = hosts.Start(1, "env", [AsInImage, Checkout.Schedd, "restore", backup, "--dev", .. flags]);
            await node.PrintsAsync("schedd --dev", "127.0.0.1:7070");
            var status = await GetStatusAsync(hosts, "7070/v1/jobs");
            node.Signal(UnixSignal.Terminate);
            await node.EndAsync();
            return status;
        }
    }

    private static async Task<string> GetStatusAsync(
        NetworkHosts hosts, string portAndPath, string header = "Accept: */*")
    {
        using var curl = hosts.Start(
            2, "curl", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}", "--header", header,
            $"http://10.0.0.1:{portAndPath}");
        return (await curl.EndAsync()).Out.Trim();
    }

    private static async Task<string[]> ListExposedPortsAsync(NetworkHosts hosts)
    {
        using var list = hosts.Start(1, "sh", "-c", "ss -Hltn not src 127.0.0.1 | awk '{ print $4 }' | sort");
        return (await list.EndAsync()).Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
