using Google.Protobuf.WellKnownTypes;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Sdk;

/// <summary>The requests for key overrides, and for the pauses of keys and queues.</summary>
public sealed class KeyClientTests : IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly DateTimeOffset End = DateTimeOffset.UnixEpoch.AddYears(60);

    private readonly PumpedScheduler _pump = new();
    private readonly List<object> _requests = [];
    private readonly FakeCluster _cluster;
    private readonly SchedClient _client;

    public KeyClientTests()
    {
        _cluster = new FakeCluster(_pump) { Serve = Record };
        _client = new(new SchedClientOptions { Namespace = "ns", Connect = _cluster.Connect, Scheduler = _pump });
    }

    private static CancellationToken Never => TestContext.Current.CancellationToken;

    public void Dispose() => _client.Dispose();

    [Fact]
    public void An_override_is_sent_and_read_back_with_its_unset_limits()
    {
        _cluster.Serve = static call => new V1.ChangeKeyResponse
        {
            Settings = new V1.KeySettings { Override = call.Request<V1.PutKeyOverrideRequest>().Limits },
        };
        var limits = new KeyLimits { Rate = new RateLimit { Count = 5, Period = Hour }, Weight = 3 };

        Assert.Equal(limits, _pump.Run(_client.Keys.SetOverrideAsync("q", "acme", limits, Never)).Override);
    }

    [Fact]
    public async Task A_concurrency_or_weight_of_zero_is_rejected()
    {
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => _client.Keys.SetOverrideAsync("q", "acme", new() { MaxConcurrency = 0 }, Never));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => _client.Keys.SetOverrideAsync("q", "acme", new() { Weight = 0 }, Never));
    }

    [Fact]
    public void Keys_pauses_as_the_application_and_Admin_as_the_operator()
    {
        _pump.Run(_client.Keys.PauseAsync("q", "acme", Hour, "unpaid", Never));
        _pump.Run(_client.Admin.PauseKeyAsync("q", "acme", End, cancellationToken: Never));
        _pump.Run(_client.Keys.ResumeAsync("q", "acme", Never));
        _pump.Run(_client.Admin.ResumeKeyAsync("q", "acme", cancellationToken: Never));
        _pump.Run(_client.Admin.ResumeKeyAsync("q", "acme", PauseSource.Handler, Never));

        var pauses = _requests.OfType<V1.PauseKeyRequest>().ToArray();
        Assert.Equal(
            (V1.PauseSource.Application, Hour, "unpaid"),
            (pauses[0].Source, pauses[0].Duration.ToTimeSpan(), pauses[0].Note));
        Assert.Equal((V1.PauseSource.Operator, End), (pauses[1].Source, pauses[1].Until.ToDateTimeOffset()));
        Assert.Equal(
            [V1.PauseSource.Application, V1.PauseSource.Operator, V1.PauseSource.Handler],
            _requests.OfType<V1.ResumeKeyRequest>().Select(static resume => resume.Source));
    }

    [Fact]
    public void A_queue_pause_sends_its_source_and_any_end()
    {
        _pump.Run(_client.Admin.PauseQueueAsync("q", cancellationToken: Never));
        _pump.Run(_client.Admin.ResumeQueueAsync("q", Never));
        _pump.Run(_client.Admin.PauseQueueAsync("q", Hour, cancellationToken: Never));
        _pump.Run(_client.Admin.PauseQueueAsync("q", End, "", PauseSource.Application, Never));

        V1.PauseQueueRequest[] expected =
        [
            new() { Namespace = "ns", Name = "q", Source = V1.PauseSource.Operator },
            new() { Namespace = "ns", Name = "q", Source = V1.PauseSource.Operator },
            new() { Namespace = "ns", Name = "q", Duration = Hour.ToDuration(), Source = V1.PauseSource.Operator },
            new() { Namespace = "ns", Name = "q", Until = End.ToTimestamp(), Source = V1.PauseSource.Application },
        ];
        Assert.Equal(expected, _requests.Cast<V1.PauseQueueRequest>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Putting_a_policy_that_was_read_keeps_its_max_handler_pause(bool isSet)
    {
        var queue = new V1.Queue { MaxHandlerPause = isSet ? Hour.ToDuration() : null };

        _pump.Run(_client.Admin.PutQueueAsync("q", new QueueInfo(queue, revision: 1).Policy, Never));

        Assert.Equal(queue.MaxHandlerPause, _requests.Cast<V1.PutQueueRequest>().Single().MaxHandlerPause);
    }

    [Fact]
    public void Listing_keys_reads_all_pages()
    {
        _cluster.Serve = static call => call.Request<V1.ListKeysRequest>().PageToken.Length == 0
            ? new V1.ListKeysResponse { Keys = { new V1.KeySettings { Key = "a" } }, NextPageToken = "a" }
            : new V1.ListKeysResponse { Keys = { new V1.KeySettings { Key = "b" } } };

        var keys = _pump.RunHere(async () =>
        {
            var names = new List<string>();
            await foreach (var each in _client.Keys.ListAsync("q", Never))
            {
                names.Add(each.Key);
            }

            return names;
        });

        Assert.Equal(["a", "b"], keys);
    }

    private object Record(FakeCall call)
    {
        _requests.Add(call.Request<object>());
        return call.Method.EndsWith("Queue", StringComparison.Ordinal)
            ? new V1.PutQueueResponse()
            : new V1.ChangeKeyResponse();
    }
}
