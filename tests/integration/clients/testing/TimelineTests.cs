using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;
using Sched.Sdk;
using Sched.Testing;
using Sched.V1;
using Xunit;
using ScheduleTimes = Sched.Sdk.ScheduleTimes;

namespace Sched.Tests.Integration.Testing;

/// <summary>
/// Schedule timelines on a virtual clock. The test is the only worker, so it controls each run's duration exactly.
/// </summary>
public sealed class TimelineTests : IAsyncLifetime
{
    private const string Queue = "db";

    private static readonly DateTimeOffset Evening = new(2026, 3, 24, 20, 0, 0, TimeSpan.Zero);

    private static readonly Dictionary<string, (TimeOnly At, int Minutes)> Schedules = new()
    {
        ["inventory-snapshot"] = (new TimeOnly(2, 0), 41),
        ["backup-database"] = (new TimeOnly(2, 30), 74),
        ["tax-report"] = (new TimeOnly(3, 0), 5),
        ["integrity-check"] = (new TimeOnly(5, 0), 12),
    };

    private readonly string _session = Guid.NewGuid().ToString();
    private SchedTest _sched = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private SchedClient Client => _sched.Services.GetRequiredService<SchedClient>();

    private TestNode Node => _sched.Services.GetRequiredService<TestNode>();

    public async ValueTask InitializeAsync()
    {
        _sched = await SchedTest.StartAsync(new Notes().NewApplication(("RunWorker", "false")), Evening);
        foreach (var (name, (at, _)) in Schedules)
        {
            await Client.Schedules.PutAsync(
                new ScheduleRequest
                {
                    Name = name,
                    Times = ScheduleTimes.Daily(at),
                    Job = new JobRequest { Type = name, Queue = Queue },
                },
                Stop);
        }
    }

    public ValueTask DisposeAsync() => _sched.DisposeAsync();

    [Fact]
    public async Task Actual_waits_match_the_forecast()
    {
        // Run the schedules for one night first, so that the timeline has past durations to base its prediction on.
        await PassAsync();
        Node.MoveTo(Evening.AddDays(1));

        var predicted = await ReadAsync(Evening.AddDays(1));
        var came = await PassAsync();
        var past = await ReadAsync(Evening.AddDays(1));

        Assert.Equal(
            [("inventory-snapshot", 0), ("backup-database", 11), ("tax-report", 55), ("integrity-check", 0)], came);
        Assert.Equal(came, WaitsOf(predicted));
        Assert.Equal(came, WaitsOf(past));
        Assert.All([predicted, past], static night => Assert.Collection(
            ExplainedRunsOf(night),
            static run => AssertWait(run, "backup-database", "11", "inventory-snapshot"),
            static run => AssertWait(run, "tax-report", "55", "backup-database")));

        // Predicted runs must be worded differently from past runs.
        Assert.All(
            ExplainedRunsOf(predicted).Zip(ExplainedRunsOf(past)),
            static pair => Assert.NotEqual(pair.First.Text, pair.Second.Text));

        static void AssertWait(TimelineRun run, string schedule, string minutes, string blocker)
        {
            Assert.Equal((schedule, blocker), (run.Schedule, run.BlockedBy));
            MessageAssert.Has(run.Text, schedule, minutes, blocker);
        }
    }

    [Fact]
    public async Task A_run_that_will_not_start_reports_why()
    {
        await Client.Schedules.PauseAsync("tax-report", "The rates are wrong.", Stop);

        var night = await ReadAsync(Evening);

        var paused = Assert.Single(ExplainedRunsOf(night), static run => run.Schedule == "tax-report");
        Assert.Null(paused.Start);
        MessageAssert.Has(paused.Text, "tax-report", "The rates are wrong.");
        var unmanned = Assert.Single(ExplainedRunsOf(night), static run => run.Schedule == "inventory-snapshot");
        Assert.Equal((null, 2), (unmanned.Start, unmanned.SimilarCount));
        MessageAssert.Has(unmanned.Text, "3", "inventory-snapshot", "backup-database", "integrity-check", "worker");
    }

    /// <summary>
    /// Executes one night's runs. Returns the number of minutes that each run waited before it started.
    /// </summary>
    private async Task<List<(string Name, int Waited)>> PassAsync()
    {
        var workers = new WorkerService.WorkerServiceClient(Node.Connect());
        var waits = new List<(string, int)>();
        while (waits.Count < Schedules.Count)
        {
            for (var next = await NextAsync(); await CountReadyAsync() == 0; next = await NextAsync())
            {
                Node.MoveTo(next);
            }

            var request = new PollJobsRequest
            {
                Queue = Queue,
                Session = _session,
                Worker = "db-1",
                SessionTtl = Duration.FromTimeSpan(TimeSpan.FromHours(12)),
            };
            var job = Assert.Single((await workers.PollJobsAsync(request, cancellationToken: Stop)).Jobs);
            waits.Add((job.Schedule, (int)(_sched.Now - job.Due.ToDateTimeOffset()).TotalMinutes));
            Node.MoveTo(_sched.Now.AddMinutes(Schedules[job.Schedule].Minutes));
            await NextAsync();
            await workers.AckLeaseAsync(
                new AckLeaseRequest { Lease = job.Lease, Success = ByteString.Empty }, cancellationToken: Stop);
        }

        return waits;
    }

    /// <summary>Waits until all due jobs are ready. Returns the next due time.</summary>
    private async Task<DateTimeOffset> NextAsync()
    {
        var nextMs = 0L;
        await Node.WhenAsync(engine =>
        {
            nextMs = engine.EpochUnixMs + engine.DueRunQueries.NextDueMs;
            return nextMs > _sched.Now.ToUnixTimeMilliseconds();
        });
        return DateTimeOffset.FromUnixTimeMilliseconds(nextMs);
    }

    private async Task<long> CountReadyAsync() =>
        (await Client.Admin.ListQueuesAsync(Stop)).First(static queue => queue.Name == Queue).Ready;

    private async Task<V1.ScheduleTimeline> ReadAsync(DateTimeOffset from) =>
        await new ScheduleService.ScheduleServiceClient(
        Client.Invoker).GetScheduleTimelineAsync(new() { From = from.ToTimestamp() }, cancellationToken: Stop);

    private static IEnumerable<(string Name, int Waited)> WaitsOf(V1.ScheduleTimeline night) => night.Runs
        .Where(static run => run.Queue == Queue)
        .Select(static run => (run.Schedule, (int)(run.Start - run.Due).ToTimeSpan().TotalMinutes));

    private static IEnumerable<TimelineRun> ExplainedRunsOf(V1.ScheduleTimeline night) =>
        night.Runs.Where(static run => run.Queue == Queue && run.Text.Length > 0);
}
