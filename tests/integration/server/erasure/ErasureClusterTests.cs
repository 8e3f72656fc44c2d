using Sched.Tests.Integration.Raft;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>An erasure on three real nodes, which log at the debug level and export their traces.</summary>
public sealed class ErasureClusterTests : IAsyncDisposable
{
    // Enough for hundreds of steps, so that the faults come in the middle.
    private const int FillerCount = 40_000;

    private readonly ScheddCluster _cluster = new(3);
    private readonly OtlpReceiver _receiver = new();
    private readonly List<string> _logs = [];
    private HttpClient _http = new();
    private int _leaderIndex;

    private ScheddNode Leader => _cluster[_leaderIndex];

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        _cluster.Dispose();
        return _receiver.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task No_read_shows_an_erased_key_despite_a_newLeader_and_a_restart_and_no_log_ever_did()
    {
        await StartAsync();
        TenantData[] tenants = [new(Connect, "default", "a"), new(Connect, "default", "b"), new(Connect, "other", "a")];
        await Task.WhenAll(tenants.Select(static tenant => tenant.CreateAsync()));
        await Task.WhenAll(tenants.Select(static tenant => tenant.NoteJobsAsync()));
        Assert.Equal(TenantData.Kinds, await tenants[0].FindKindsAsync());
        await SubmitFillerAsync();

        await Connect().MustAsync("POST /v1/bulk-operations", "{'id': 'e', 'erase': {'key': 'a'}}");
        await RestartAsync(Leader);
        await Eventually.HoldsAsync(async () => (await Leader.Api.GetChangeAsync("e")).Changed > 0, "it sweeps");
        await RestartAsync(_cluster.Nodes);
        await tenants[0].WaitForAsync("e");

        var erasure = await Leader.Api.GetChangeAsync("e");
        Assert.Equal((BulkState.BulkDone, FillerCount + 14, 0), (erasure.State, erasure.Changed, erasure.Rejected));
        Assert.Equal(new ErasureCounts { Schedules = 1, OldDefinitions = 3, Batches = 1 }, erasure.Erased);
        Assert.Empty(await tenants[0].FindKindsAsync());
        Assert.Equal(TenantData.Kinds, await tenants[1].FindKindsAsync());
        Assert.Equal(TenantData.Kinds, await tenants[2].FindKindsAsync());
        var ack = $"POST /v1/leases/{tenants[0].RunningLease}";
        Assert.Equal("LEASE_LOST", await Connect().ReasonAsync(ack, "{'success': true}"));
        await Connect().MustAsync("GET /v1/schedules/a-rekeyed");

        await RestartAsync(_cluster.Nodes);
        Assert.Empty(await tenants[0].FindKindsAsync());
        Assert.NotEmpty(_receiver.Spans);
        Assert.All(
            _logs.Append(_receiver.Text),
            static log => Assert.DoesNotContain(TenantData.Secret + "-", log, StringComparison.Ordinal));
    }

    private JsonApi Connect() => new(_http, null);

    private async Task StartAsync()
    {
        await _receiver.StartAsync();
        foreach (var environment in _cluster.Nodes.Select(static node => node.Environment))
        {
            environment["SCHED_LOG_LEVEL"] = "debug";
            environment["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf";
            environment["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"] = $"{_receiver.Address}/v1/traces";
            environment["OTEL_BSP_SCHEDULE_DELAY"] = "100";
        }

        await _cluster.BootstrapAsync();
        await FindLeaderAsync();
        await Connect().MustAsync("PUT /v1/namespaces/other", "{'create_queues': true}");
    }

    private async Task SubmitFillerAsync()
    {
        var job = new JobSpec { Type = "t", Key = "a", Delay = new() { Seconds = 100_000 } };
        for (var count = 0; count < FillerCount; count += 1_000)
        {
            await Leader.Api.SubmitManyAsync(Enumerable.Repeat(job, 1_000));
        }
    }

    private async Task RestartAsync(params ScheddNode[] nodes)
    {
        await Task.WhenAll(nodes.Select(static node => node.KillAsync()));
        _logs.AddRange(nodes.Select(static node => node.Process.Text));
        if (nodes.Length == 1)
        {
            await _cluster.LeaderAsync();
        }

        Array.ForEach(nodes, node => node.Start(_cluster.Members));
        await FindLeaderAsync();
    }

    private async Task FindLeaderAsync()
    {
        _leaderIndex = Array.IndexOf(_cluster.Nodes, await _cluster.LeaderAsync());
        _http.Dispose();
        _http = JsonApi.Connect(Leader);
        _http.DefaultRequestHeaders.Add("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
    }
}
