using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Testing;
using Xunit;

namespace Sched.Tests.Integration.Testing;

/// <summary>Key overrides, pauses and rate limits on the test host's clock.</summary>
public sealed class KeySettingsTests : IAsyncLifetime
{
    private const string Queue = "hooks";

    private static readonly DateTimeOffset Start = new(2027, 5, 1, 12, 0, 0, TimeSpan.Zero);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _database = $"Data Source={Guid.NewGuid():N};Mode=Memory;Cache=Shared";
    private readonly ConcurrentQueue<string> _runs = [];
    private SchedTest _sched = null!;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private IJobClient Jobs => _sched.Services.GetRequiredService<IJobClient>();

    public async ValueTask InitializeAsync()
    {
        var application = Host.CreateEmptyApplicationBuilder(new());
        application.Services.AddSingleton(_runs);
        application.AddSched(new JobCatalog().Add<Sender, Hook>(), sched =>
        {
            sched.Queue = Queue;
            sched.Slots = 1;
            sched.Outbox = _ => new SqliteConnection(_database);
        });
        _sched = await SchedTest.StartAsync(application, Start);
        _sched.FailOnDeadJobs = true;
    }

    public ValueTask DisposeAsync() => _sched.DisposeAsync();

    [Fact]
    public async Task A_pause_from_the_outbox_holds_only_its_key_and_ends_when_the_clock_advances()
    {
        await using var connection = new SqliteConnection(_database);
        await connection.OpenAsync(Cancelled);
        await using (var transaction = await connection.BeginTransactionAsync(Cancelled))
        {
            await Jobs.In(transaction).PauseKeyAsync(Queue, "acme", Hour, "unpaid", Cancelled);
            await transaction.CommitAsync(Cancelled);
        }

        await _sched.RunDueAsync();
        var held = await EnqueueAsync("acme", new Hook("a"));
        await EnqueueAsync("other", new Hook("b"));
        await _sched.RunDueAsync();

        var pause = Assert.Single((await Jobs.GetAsync(held.Id, Cancelled)).Pauses);
        Assert.Equal((PauseSource.Application, Start + Hour), (pause.Source, pause.Until!.Value));
        await _sched.AdvanceAsync(2 * Hour);
        Assert.Equal(["b at 0", "a at 60"], _runs);
    }

    [Fact]
    public async Task A_rate_override_spreads_a_keys_jobs()
    {
        var limits = new KeyLimits { Rate = new RateLimit { Count = 2, Period = Hour } };
        await Jobs.Keys.SetOverrideAsync(Queue, "acme", limits, Cancelled);
        await EnqueueAsync("acme", new Hook("a"));
        var held = await EnqueueAsync("acme", new Hook("b"));
        await _sched.RunDueAsync();

        Assert.True((await Jobs.GetAsync(held.Id, Cancelled)).IsHeldByOverride);
        await _sched.AdvanceAsync(Hour);
        Assert.Equal(["a at 0", "b at 30"], _runs);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rate_limited_job_keeps_its_place_and_its_attempt_and_the_application_stays_healthy(bool queue)
    {
        var limited = await EnqueueAsync("acme", new Hook("a", Start.AddMinutes(20), queue));
        await _sched.RunDueAsync();
        await EnqueueAsync("acme", new Hook("b"));
        await _sched.RunDueAsync();

        var job = await Jobs.GetAsync(limited.Id, Cancelled);
        Assert.Equal((0, AttemptOutcome.RateLimited), (job.Attempts, Assert.Single(job.History).Outcome));
        var health = await _sched.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancelled);
        Assert.Equal(HealthStatus.Healthy, health.Status);
        await _sched.AdvanceAsync(Hour);
        Assert.Equal(["a at 20", "b at 20"], _runs);
    }

    private Task<JobHandle> EnqueueAsync(string key, Hook hook) =>
        Jobs.EnqueueAsync(hook, new() { Key = key }, Cancelled);

    private sealed record Hook(string Name, DateTimeOffset? LimitedUntil = null, bool WholeQueue = false);

    private sealed class Sender(ConcurrentQueue<string> runs, TimeProvider time) : IJob<Hook>
    {
        public Task RunAsync(Hook message, JobContext job, CancellationToken cancellationToken)
        {
            if (message.LimitedUntil is { } until && time.GetUtcNow() < until)
            {
                throw new JobRateLimitedException(until, message.WholeQueue);
            }

            runs.Enqueue($"{message.Name} at {(int)(time.GetUtcNow() - Start).TotalMinutes}");
            return Task.CompletedTask;
        }
    }
}
