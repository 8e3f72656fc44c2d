using Google.Protobuf.WellKnownTypes;
using Sched.Cli;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>schedctl key</c>, and the pauses and settings of queues that go with it.</summary>
public sealed class KeyCommandTests
{
    private static readonly DateTimeOffset Until = new(2131, 7, 1, 6, 0, 0, TimeSpan.Zero);

    private readonly Terminal _terminal = new();
    private readonly List<Pause> _pauses = [];
    private FakeCall? _last;

    public KeyCommandTests() => _terminal.Cluster.Serve = Serve;

    [Fact]
    public async Task Set_sends_only_the_given_limits()
    {
        var request = await SendAsync<PutKeyOverrideRequest>("key set sync acme --rate 50/m --burst 3 --weight 5");

        var rate = new Rate { Count = 50, Period = new Duration { Seconds = 60 }, Burst = 3 };
        Assert.Equal(("sync", "acme"), (request.Queue, request.Key));
        Assert.Equal(new KeyLimits { Rate = rate, Weight = 5 }, request.Limits);
        Assert.Equal("acme", (await SendAsync<DeleteKeyOverrideRequest>("key unset sync acme")).Key);
    }

    [Fact]
    public async Task Set_keeps_the_settings_that_it_omits_unless_they_are_unset()
    {
        var kept = await SendAsync<PutKeyOverrideRequest>("key set sync acme --max-concurrency 3");
        var unset = await SendAsync<PutKeyOverrideRequest>("key set sync acme --max-concurrency 3 --unset weight");

        Assert.Equal(new KeyLimits { MaxConcurrency = 3, Weight = 5 }, kept.Limits);
        Assert.Equal(new KeyLimits { MaxConcurrency = 3 }, unset.Limits);
        Assert.Equal("acme", (await SendAsync<DeleteKeyOverrideRequest>("key set sync acme --unset weight")).Key);
    }

    [Theory]
    [InlineData("key set sync acme")]
    [InlineData("key set sync acme --weight 101")]
    [InlineData("key set sync acme --weight 2 --burst 2")]
    [InlineData("key pause sync acme --source handler")]
    [InlineData("key pause sync acme --for 1h --until 2131-07-01T06:00:00Z")]
    [InlineData("key pause sync acme --until tomorrow")]
    [InlineData("queue pause sync --until 1960-07-01T06:00:00Z")]
    public async Task Invalid_options_send_no_request(string line)
    {
        Assert.Equal(ExitCodes.Usage, await _terminal.RunAsync(line));
        Assert.Null(_last);
    }

    [Fact]
    public async Task Get_and_list_show_the_effective_limits()
    {
        await SendAsync<GetKeyRequest>("key get sync acme");
        Assert.Matches(@"\nmax concurrency +2\n.*\nweight +5 \(override\)\n", _terminal.Out);

        await SendAsync<ListKeysRequest>("key list sync");
        Assert.Matches(@"\nacme +2 +no limit +5\b", _terminal.Out);
    }

    [Fact]
    public async Task A_key_pause_has_its_end_and_is_the_operators_by_default()
    {
        var timed = await SendAsync<PauseKeyRequest>("key pause sync acme --until 2131-07-01T06:00:00Z --note down");
        var own = await SendAsync<PauseKeyRequest>("key pause sync acme --for 1m --source application");

        Assert.Equal((Until, "down", PauseSource.Operator), (timed.Until.ToDateTimeOffset(), timed.Note, timed.Source));
        Assert.Equal((60, PauseSource.Application), (own.Duration.Seconds, own.Source));
        Assert.Equal(PauseSource.Operator, (await SendAsync<ResumeKeyRequest>("key resume sync acme")).Source);
    }

    [Theory]
    [InlineData("queue pause sync")]
    [InlineData("queue resume sync --source operator")]
    public async Task A_queue_pause_is_the_operators_by_default(string line) => Assert.Equal(
        new PauseQueueRequest { Name = "sync", Source = PauseSource.Operator },
        await SendAsync<PauseQueueRequest>(line));

    [Theory]
    [InlineData("queue resume sync", "", "queue resume --source handler sync")]
    [InlineData("key resume sync acme", "", "queue resume --source handler sync")]
    [InlineData("key resume sync acme", "acme", "key resume --source handler sync acme")]
    public async Task A_resume_prints_the_command_that_ends_a_remaining_pause(string line, string key, string command)
    {
        _pauses.Add(new Pause { Source = PauseSource.Handler, Until = Until.ToTimestamp(), Key = key });

        Assert.Equal(0, await _terminal.RunAsync(line));
        Assert.EndsWith($"schedctl {command}\n", _terminal.Out, StringComparison.Ordinal);
        Assert.Equal(0, await _terminal.RunAsync(command));
        Assert.Equal(
            PauseSource.Handler,
            key.Length == 0 ? _last!.Request<PauseQueueRequest>().Source : _last!.Request<ResumeKeyRequest>().Source);
    }

    [Theory]
    [InlineData("queue put sync --max-concurrency 2", null)]
    [InlineData("queue put sync --max-handler-pause 2m", 120L)]
    [InlineData("queue put sync --reset", null)]
    public async Task Queue_put_sends_the_max_handler_pause_only_if_it_is_given(string line, long? seconds) =>
        Assert.Equal(seconds, (await SendAsync<PutQueueRequest>(line)).MaxHandlerPause?.Seconds);

    [Fact]
    public async Task Namespace_put_sets_the_key_override_quota() => Assert.Equal(
        new NamespaceLimits { KeyOverrides = 5_000 },
        (await SendAsync<PutNamespaceRequest>("namespace put shop --max-key-overrides 5k")).Limits);

    [Fact]
    public async Task Job_get_names_the_pause_and_the_override_that_hold_the_job()
    {
        _pauses.Add(new Pause { Source = PauseSource.Application, Until = Until.ToTimestamp(), Key = "acme" });

        await SendAsync<GetJobRequest>("job get a");

        Assert.Matches(@"\npaused +key\b.*application.*2131-07-01 06:00Z\nheld by .*'acme'", _terminal.Out);
    }

    private async Task<T> SendAsync<T>(string line)
    {
        Assert.Equal(0, await _terminal.RunAsync(line));
        return _last!.Request<T>();
    }

    private object Serve(FakeCall call)
    {
        _last = call;
        var settings = new KeySettings
        {
            Queue = "sync",
            Key = "acme",
            Override = new KeyLimits { Weight = 5 },
            EffectiveLimits = new KeyLimits { MaxConcurrency = 2, Weight = 5 },
            Pauses = { _pauses },
        };
        return call.Method switch
        {
            "GetKey" => settings,
            "ListKeys" => new ListKeysResponse { Keys = { settings } },
            "PutQueue" or "PauseQueue" or "ResumeQueue" => new PutQueueResponse { Pauses = { _pauses } },
            "PutNamespace" => new PutNamespaceResponse(),
            "ListQueues" => new ListQueuesResponse
            {
                Queues = { new Queue { Name = "sync", MaxHandlerPause = new Duration { Seconds = 300 } } },
            },
            "GetJob" => new Job
            {
                Spec = new JobSpec { Id = "a", Type = "t", Queue = "sync", Key = "acme" },
                State = JobState.Ready,
                Pauses = { _pauses },
                HeldByOverride = true,
            },
            _ => new ChangeKeyResponse { Settings = settings },
        };
    }
}
