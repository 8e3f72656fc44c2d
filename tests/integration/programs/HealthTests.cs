using System.Net;
using System.Net.Sockets;
using Sched.Sdk;
using Sched.Tests.Integration.Metrics;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>Plain HTTP requests from load balancers, health probes and Prometheus.</summary>
public sealed class HealthTests(OneNode node) : IClassFixture<OneNode>
{
    [Theory]
    [InlineData("/health/live", "yes")]
    [InlineData("/health/ready", "yes")]
    [InlineData("/health/leader", "yes")]
    [InlineData("/metrics", "sched_")]
    public async Task Health_and_metrics_are_served_over_plain_HTTP(string path, string expected)
    {
        using var client = new HttpClient { BaseAddress = new Uri($"http://{node.Http}") };
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Version = HttpVersion.Version11 };
        using var answer = await client.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Contains(
            expected, await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_thousand_busiest_queues_have_metrics()
    {
        using var client = new SchedClient(new SchedClientOptions { Endpoints = [node.Endpoint] });
        foreach (int[] numbers in (int[][])[[.. Enumerable.Range(1, 1_000)], [1_001, 1_002, 1_003, 1_002, 1_003]])
        {
            await client.SubmitManyAsync(
                [.. numbers.Select(static number => new JobRequest { Type = "t", Queue = $"q-{number}" })],
                TestContext.Current.CancellationToken);
        }

        var scrape = await Scrape.OfAsync(node.Http);

        Assert.Equal(1_000, scrape.Values("sched_oldest_ready_age_seconds").Length);
        Assert.Equal(3, scrape.Value("sched_queues_omitted"));
        Assert.Single(scrape.Values("sched_oldest_ready_age_seconds", "q-1002"));
        Assert.Single(scrape.Values("sched_oldest_ready_age_seconds", "q-1003"));
    }

    [Fact]
    public async Task Startup_fails_if_a_configured_port_is_in_use()
    {
        var ports = Ports.Hold(3);
        using var second = new RunningProgram(Checkout.Schedd, [
            "--name", "n2", "--data-dir", Path.Combine(node.Dir, "second"), "--bootstrap", "--http", node.Http,
            "--api", $"127.0.0.1:{ports[0]}", "--raft", $"127.0.0.1:{ports[1]}", "--peer", $"127.0.0.1:{ports[2]}",
        ]);
        var end = await second.EndAsync();
        Assert.Equal(1, end.ExitCode);
        MessageAssert.Has(end.Error, new SocketException((int)SocketError.AddressAlreadyInUse).Message);
    }
}
