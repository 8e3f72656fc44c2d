using System.Globalization;
using System.Net;
using Microsoft.Playwright;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>What an open dashboard shows when its node stops responding.</summary>
public sealed class UnresponsiveNodeTests(Browser browser) : IClassFixture<Browser>
{
    // The queue's note holds the current time, which reveals how stale the page is.
    private const string Queue = "clock";

    private const string Watch =
        """
        setInterval(() => {
          const time = document.querySelector("main")?.textContent.match(/\d{4}-\d\d-\d\dT[\d:.]+Z/);
          const mark = document.querySelector("#live");
          const age = time ? Date.now() - Date.parse(time[0]) : 0;
          if (age > 10000 && mark?.checkVisibility() && mark.textContent.includes("Live")) lie(age);
        }, 50);
        """;

    private static readonly TimeSpan OneWay = TimeSpan.FromSeconds(5);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public enum Fault
    {
        Killed,
        Frozen,
        CutOff,
        TenSecondsLate,
    }

    [Theory]
    [InlineData(Fault.Killed)]
    [InlineData(Fault.Frozen)]
    [InlineData(Fault.CutOff)]
    [InlineData(Fault.TenSecondsLate)]
    [Trait("Category", "Scheduled")]
    public async Task The_dashboard_never_shows_live_with_stats_older_than_ten_seconds(Fault fault)
    {
        await using var node = new DashboardNode();
        await node.InitializeAsync();
        await node.Client.Admin.PutQueueAsync(Queue, cancellationToken: Stop);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var ticking = TickAsync(node.Client, stop.Token);
        var port = Ports.Hold();
        using var line = new Relay(new IPEndPoint(IPAddress.Loopback, port), IPEndPoint.Parse(node.Address.Authority));
        await using var window = await browser.OpenAsync(new Uri($"http://127.0.0.1:{port}/queues/{Queue}"));
        var page = window.Page;
        var lies = new List<double>();
        await page.ExposeFunctionAsync<double>("lie", lies.Add);
        await page.AddInitScriptAsync(Watch);
        await page.ReloadAsync();
        await Assertions.Expect(page.Locator("#live")).ToHaveTextAsync("Live");
        await Assertions.Expect(page.Locator("main")).ToContainTextAsync("Paused: “20");

        Break(fault, node, line);

        await Assertions.Expect(page.Locator("#silence")).ToContainTextAsync("No response for 1", Within(20));
        await Assertions.Expect(page.Locator("#live")).ToBeHiddenAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Resume" }).ClickAsync();
        await Assertions.Expect(page.Locator("#silence")).ToContainTextAsync("No response for 2", Within(20));
        Assert.Empty(lies);
        if (fault != Fault.Killed)
        {
            node.Process.Signal(UnixSignal.Continue);
            line.LateOneIn = 0;
            await Assertions.Expect(page.Locator("#live")).ToHaveTextAsync("Live", new() { Timeout = 20_000 });
            await Assertions.Expect(page.Locator("#silence")).ToBeHiddenAsync();
        }

        await stop.CancelAsync();
        await ticking;
    }

    private static void Break(Fault fault, DashboardNode node, Relay line)
    {
        switch (fault)
        {
            case Fault.Killed:
                node.Process.Kill();
                break;
            case Fault.Frozen:
                node.Process.Signal(UnixSignal.Stop);
                break;
            default:
                (line.LateOneIn, line.Lateness) = (1, fault == Fault.CutOff ? TimeSpan.FromHours(1) : OneWay);
                break;
        }
    }

    private static async Task TickAsync(SchedClient client, CancellationToken stop)
    {
        using var pulse = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        try
        {
            while (await pulse.WaitForNextTickAsync(stop))
            {
                var now = TimeProvider.System.GetUtcNow().UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
                await client.Admin.PauseQueueAsync(Queue, now, stop);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SchedException)
        {
            // The test is over, or the node is gone.
        }
    }

    private static LocatorAssertionsToContainTextOptions Within(int seconds) => new() { Timeout = seconds * 1_000 };
}
