using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>Key overrides, pauses and rate-limited acks, over gRPC and JSON.</summary>
[Collection(nameof(OneNode))]
public sealed class KeySettingsTests(OneNode fixture) : IDisposable
{
    private static readonly Duration Hour = Duration.FromTimeSpan(TimeSpan.FromHours(1));

    private readonly Api _api = fixture.Node.Api;
    private readonly QueueService.QueueServiceClient _queues = new(fixture.Node.Invoker);
    private readonly HttpClient _http = JsonApi.Connect(fixture.Node);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private JsonApi Json => new(_http, secret: null);

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task An_override_holds_a_job_until_it_is_deleted()
    {
        const string Queue = "keys-override";
        await _api.PutAsync(new PutQueueRequest { Name = Queue, Limits = new() { MaxConcurrencyPerKey = 5 } });
        await Json.MustAsync($"POST /v1/queues/{Queue}/keys:override", "{'key': 'a', 'max_concurrency': 1}");
        await Json.MustAsync($"POST /v1/queues/{Queue}/keys:override", "{'key': 'b', 'weight': 7, 'version': 2}");
        await _api.SubmitManyAsync(JobOf(Queue, "first"), JobOf(Queue, "second"));
        using var worker = await OpenWorkerAsync(Queue);
        Assert.Single((await worker.LeasesAsync()).Leases);

        Assert.True((await _api.GetAsync($"{Queue}-second")).HeldByOverride);
        var page = await _queues.ListKeysAsync(new() { Queue = Queue, PageSize = 1 }, cancellationToken: Stop);
        var last = await _queues.ListKeysAsync(
            new() { Queue = Queue, PageToken = page.NextPageToken }, cancellationToken: Stop);
        Assert.Equal(("a", ""), (Assert.Single(page.Keys).Key, last.NextPageToken));
        Assert.Equal(new KeyLimits { MaxConcurrency = 5, Weight = 7 }, Assert.Single(last.Keys).EffectiveLimits);

        var stale = await _queues.DeleteKeyOverrideAsync(
            new() { Queue = Queue, Key = "b", Version = 1 }, cancellationToken: Stop);
        Assert.Equal((true, 7), (stale.Superseded, stale.Settings.Override.Weight));
        await _queues.DeleteKeyOverrideAsync(new() { Queue = Queue, Key = "a" }, cancellationToken: Stop);
        Assert.Single((await worker.LeasesAsync()).Leases);
    }

    [Fact]
    public async Task A_streamed_rate_limit_pauses_the_key_and_its_delay_is_clamped()
    {
        const string Queue = "keys-stream";
        await _api.SubmitAsync(JobOf(Queue, "job"));
        using var worker = await OpenWorkerAsync(Queue);
        var leases = await worker.LeasesAsync();
        var ack = new AckItem
        {
            JobSeq = leases.Leases[0].JobSeq,
            FencingToken = TestWorker.TokenOf(leases, 0),
            Kind = AckKind.AckKeyRateLimited,
            DelayMs = long.MaxValue,
        };

        Assert.Empty(await worker.AckAsync(new AckBlock { Items = { ack } }));

        var job = await _api.GetAsync($"{Queue}-job");
        var pause = Assert.Single(job.Pauses);
        Assert.Equal((JobState.Ready, 0), (job.State, job.Attempts));
        Assert.Equal(AttemptOutcome.RateLimited, job.History[0].Outcome);
        Assert.Equal((PauseSource.Handler, "a"), (pause.Source, pause.Key));
        Assert.InRange((pause.Until.ToDateTimeOffset() - TimeProvider.System.GetUtcNow()).TotalMinutes, 55, 61);
        var backlog = await _queues.GetKeyBacklogAsync(new() { Queue = Queue }, cancellationToken: Stop);
        Assert.Equal(BacklogLimit.KeyPaused, Assert.Single(backlog.Keys).HeldBy);

        await _queues.ResumeKeyAsync(
            new() { Queue = Queue, Key = "a", Source = PauseSource.Handler }, cancellationToken: Stop);
        Assert.Single((await worker.LeasesAsync()).Leases);
    }

    [Fact]
    public async Task A_polled_rate_limit_pauses_the_queue_independently_of_the_operator()
    {
        const string Queue = "keys-poll";
        await _api.SubmitAsync(JobOf(Queue, "job"));
        var lease = (await Json.MustAsync($"POST /v1/queues/{Queue}:poll", "{}"))["jobs"]![0]!["lease"];

        await Json.MustAsync(
            $"POST /v1/leases/{lease}", "{'rate_limited': {'retry_after': '1h', 'whole_queue': true}}");
        var paused = await _queues.PauseQueueAsync(new() { Name = Queue, Duration = Hour }, cancellationToken: Stop);
        var resumed = await _queues.ResumeQueueAsync(new() { Name = Queue }, cancellationToken: Stop);

        Assert.Equal(
            [PauseSource.Operator, PauseSource.Handler], paused.Pauses.Select(static pause => pause.Source).Order());
        Assert.All(paused.Pauses, static pause => Assert.NotNull(pause.Until));
        Assert.Equal(PauseSource.Handler, Assert.Single(resumed.Pauses).Source);
        Assert.Equal(resumed.Pauses, (await _api.GetAsync($"{Queue}-job")).Pauses);
    }

    [Theory]
    [InlineData("/keys:override", "{'key': 'a'}")]
    [InlineData("/keys:override", "{'weight': 2}")]
    [InlineData("/keys:override", "{'key': 'a', 'weight': 101}")]
    [InlineData("/keys:pause", "{'key': 'a', 'source': 'HANDLER'}")]
    [InlineData("/keys:pause", "{'key': 'a', 'duration': '367d'}")]
    [InlineData("/keys:pause", "{'key': 'a', 'until': '2999-01-01T00:00:00Z'}")]
    [InlineData(":resume", "{'duration': '1h'}")]
    public async Task An_invalid_request_is_rejected(string action, string json) =>
        Assert.Equal("INVALID_FIELD", await Json.ReasonAsync($"POST /v1/queues/keys-invalid{action}", json));

    [Fact]
    public async Task The_quota_rejects_only_a_new_key()
    {
        const string Space = "keys-quota";
        await _api.PutAsync(new PutNamespaceRequest { Name = Space, Limits = new() { KeyOverrides = 1 } });
        await _api.PutAsync(new PutQueueRequest { Namespace = Space, Name = "q" });
        Task<ChangeKeyResponse> PauseAsync(string key) => _queues.PauseKeyAsync(
            new() { Namespace = Space, Queue = "q", Key = key, Source = PauseSource.Application },
            cancellationToken: Stop).ResponseAsync;
        await PauseAsync("a");

        var rejection = await Rejection.OfAsync(PauseAsync("b"));

        Assert.Equal(("QUOTA_EXCEEDED", "key_overrides"), (rejection.Reason, rejection.Facts["limit"]));
        await PauseAsync("a");
        var space = (await _api.ListNamespacesAsync()).Namespaces.Single(static each => each.Name == Space);
        Assert.Equal((1L, 1L), (space.KeyOverrides, space.Limits.KeyOverrides));
    }

    private static JobSpec JobOf(string queue, string id) =>
        new() { Id = $"{queue}-{id}", Type = "t", Queue = queue, Key = "a" };

    private async Task<TestWorker> OpenWorkerAsync(string queue)
    {
        var worker = await TestWorker.OpenAsync(fixture.Node, new Hello { Queues = { queue } });
        await worker.SendAsync(new WorkerMessage { Credit = new Credit { Slots = 4 } });
        return worker;
    }
}
