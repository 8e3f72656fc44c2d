using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>The web shop sample, on a real node.</summary>
[Trait("Category", "Quick")]
public sealed class ShopTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly Uri Health = new("/health", UriKind.Relative);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_order_is_confirmed_and_the_report_schedule_is_created()
    {
        using var shop = Start(node.Endpoint);
        using var client = new HttpClient { BaseAddress = await AddressOfAsync(shop) };

        var order = new { order = 7, mail = "anna@example.org" };
        using var answer = await client.PostAsJsonAsync("/orders", order, Cancelled);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        await shop.WaitForOutputAsync("To anna@example.org: Thank you for order 7.");

        var id = await answer.Content.ReadAsStringAsync(Cancelled);
        var job = JsonNode.Parse((await node.RunAsync("job", "get", id, "--wait", "--output", "json")).Out)!;
        Assert.Equal("order-placed", (string?)job["type"]);

        // The application creates its schedules in the background, possibly after its first job has run.
        await Eventually.HoldsAsync(
            async () => (await node.RunAsync("schedule", "get", "nightly-report")).ExitCode == 0,
            "the schedule exists");
        var schedule = await node.RunAsync("schedule", "get", "nightly-report");
        Assert.Contains("Europe/Berlin", schedule.Out, StringComparison.Ordinal);
        Assert.Equal("Healthy", await client.GetStringAsync(Health, Cancelled));

        shop.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await shop.EndAsync()).ExitCode);
    }

    [Fact]
    public async Task The_shop_starts_and_responds_without_a_node()
    {
        // The health check waits for the whole timeout.
        using var shop = Start("http://127.0.0.1:1", "--Sched:Timeout", "00:00:01");
        using var client = new HttpClient { BaseAddress = await AddressOfAsync(shop) };

        Assert.Equal("Degraded", await client.GetStringAsync(Health, Cancelled));
        shop.Signal(UnixSignal.Terminate);
        Assert.Equal(0, (await shop.EndAsync()).ExitCode);
    }

    private static RunningProgram Start(string endpoint, params string[] arguments) =>
        ShopProgram.Start(["--Sched:Endpoints", endpoint, .. arguments]);

    private static async Task<Uri> AddressOfAsync(RunningProgram shop) =>
        new(await shop.WaitForOutputAfterAsync("Now listening on: "));
}
