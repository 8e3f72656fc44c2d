using System.Globalization;
using System.Net.Http.Json;
using System.Net.Sockets;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>The development node that applications start automatically.</summary>
public sealed class DevNodeTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("sched-f5-").FullName;
    private readonly int _port = Ports.Hold();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Applications_share_a_node_that_exits_with_them_and_keeps_its_jobs()
    {
        using var first = Start("Development");
        await first.LogsAsync(LogEvent.DevNodeStarted);
        var id = await OrderAsync(first, 7);

        using var second = Start("Development");
        await second.LogsAsync(LogEvent.DevNodeReused);
        await OrderAsync(second, 8);

        // Kill the first application, as a debugger would. The second application must restart the node without losing
        // jobs.
        first.Signal(UnixSignal.Kill);
        await second.LogsAsync(LogEvent.DevNodeStarted);
        await OrderAsync(second, 9);
        await MustSucceedAsync(id);

        second.Signal(UnixSignal.Kill);
        await Eventually.HoldsAsync(async () => !await IsOpenAsync(), "the node has closed its port");
        await Eventually.Holds(IsUnlocked, "the node has stopped writing to its data directory");
    }

    [Fact]
    public async Task In_production_the_application_starts_no_node()
    {
        using var shop = Start("Production");
        await shop.LogsAsync(LogEvent.WorkerDisconnected);

        Assert.False(await IsOpenAsync());
        shop.Signal(UnixSignal.Terminate);
        Assert.Empty(LogEvent.DevNodeStarted.MessagesIn((await shop.EndAsync()).Out));
    }

    private RunningProgram Start(string environment) => ShopProgram.Start(
        ["--Sched:DevPort", _port.ToString(CultureInfo.InvariantCulture)],
        ("ASPNETCORE_ENVIRONMENT", environment), ("XDG_DATA_HOME", _data));

    /// <summary>Places an order and waits until one of the applications has sent the email.</summary>
    private async Task<string> OrderAsync(RunningProgram shop, int order)
    {
        using var client = new HttpClient();
        var address = new Uri(new Uri(await shop.WaitForOutputAfterAsync("Now listening on: ")), "orders");
        using var answer = await client.PostAsJsonAsync(address, new { order, mail = "anna@example.org" }, Cancelled);
        answer.EnsureSuccessStatusCode();
        var id = await answer.Content.ReadAsStringAsync(Cancelled);
        await MustSucceedAsync(id);
        return id;
    }

    private async Task MustSucceedAsync(string id)
    {
        using var get = new RunningProgram(
            Checkout.Schedctl, ["job", "get", id, "--wait"], $"http://127.0.0.1:{_port}");
        Assert.Equal(0, (await get.EndAsync()).ExitCode);
    }

    private bool IsUnlocked()
    {
        var path = Assert.Single(Directory.GetFiles(Path.Combine(_data, "sched", $"dev-{_port}"), "lock"));
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task<bool> IsOpenAsync()
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", _port, Cancelled);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
