using Sched.Hosting;
using Sched.Sdk;
using Sched.Sdk.Internal;
using Sched.Server.Jobs;
using Sched.Server.Schedules;
using Sched.Tests.Fakes;
using Xunit;
using Limits = Sched.Engine.Limits;
using ZoneData = Sched.Calendar.ZoneData;

namespace Sched.Tests.Hosting;

/// <summary>The outbox and a node accept the same jobs and schedules, on both sides of every limit.</summary>
public sealed class OutboxValidationTests : IDisposable
{
    private static readonly JobRequest Job = new() { Type = "mail" };
    private static readonly ScheduleTimes Daily = ScheduleTimes.Daily(new TimeOnly(8, 0));
    private static readonly ScheduleRequest Digest = new() { Name = "digest", Times = Daily, Job = Job };

    private static readonly int[] CountLimits =
    [
        32, Limits.PriorityCount - 1, Limits.MaxRetryDelayCount, Limits.MaxAllowedAttempts,
        Limits.MaxLiveRunsPerSchedule, Limits.MaxCatchUpOccurrences,
    ];

    private static readonly int[] LengthLimits =
    [
        0, FieldRanges.ScheduleSpec.NameLength.Max, Limits.MaxNameChars, Limits.MaxJobIdChars,
        Limits.MaxPauseNoteChars, 4_095,
    ];

    private static readonly long[] DurationLimitsMs =
    [
        0, Limits.MinRunTimeoutMs, Limits.MinMisfireThresholdMs, Limits.MaxMisfireThresholdMs, 86_400_000,
        Limits.MaxRunTimeoutMs, 30 * 86_400_000L, 365 * 86_400_000L,
    ];

    private readonly FakeApplication _shop = new(new JobCatalog());

    private static IEnumerable<int> Counts => CountLimits.SelectMany(static max => new[] { max, max + 1 });

    private static IEnumerable<string> Texts => LengthLimits
        .SelectMany(static max => new[] { new string('a', max), new string('a', max + 1) })
        .Concat(["a\nb", "a/b", "sched/set", "53636865-6400-8000-8000-000000000001"]);

    private static IEnumerable<TimeSpan> Durations => DurationLimitsMs
        .SelectMany(static ms => new[] { ms - 1, ms, ms + 1 })
        .Select(static ms => TimeSpan.FromMilliseconds(ms));

    public void Dispose() => _shop.Dispose();

    [Fact]
    public void Both_accept_the_same_jobs_and_follow_ups() => Assert.All(
        ListJobs().SelectMany(static job => new[] { job, Job with { OnDead = job } }),
        job => Assert.Equal(
            new JobRequestConverter(0, AnyCaller.Anna, "default")
                .ValidateAndConvert(job.ToMessage(job.Id), "job", out _) is null,
            Accepts(() => _shop.Get<Outbox>().NewSubmit(job))));

    [Fact]
    public void Both_accept_the_same_schedules() => Assert.All(
        ListSchedules(),
        schedule => Assert.Equal(
            NewConverter().ValidateAndConvert(Messages.ToPut(schedule), "put", out _) is null,
            Accepts(() => _shop.Get<Outbox>().NewPut(schedule))));

    [Fact]
    public void A_Windows_time_zone_is_stored_as_its_IANA_name()
    {
        Assert.Equal(Store("Europe/Berlin"), Store("W. Europe Standard Time"));

        static byte[] Store(string zone)
        {
            var put = Messages.ToPut(Digest with { Times = Daily with { TimeZone = zone } });
            Assert.Null(NewConverter().ValidateAndConvert(put, "put", out var spec));
            return [.. spec.Definition.Span, .. spec.Job.Spec.Body.Span];
        }
    }

    [Fact]
    public void The_header_of_the_relay_counts_against_the_limit()
    {
        var job = Job.With("a", new string('a', 4_000));
        var unique = new UniqueKey { Key = "a", OnConflict = UniqueConflict.Latest };

        Assert.True(Accepts(() => _shop.Get<Outbox>().NewSubmit(job)));
        Assert.False(Accepts(() => _shop.Get<Outbox>().NewSubmit(job with { Unique = unique })));
    }

    [Fact]
    public void A_due_time_beyond_the_range_of_any_cluster_is_rejected()
    {
        var (outbox, max) = (_shop.Get<Outbox>(), _shop.Now.AddMilliseconds(Limits.MaxDueMs));

        Assert.True(Accepts(() => outbox.NewSubmit(Job with { Due = max })));
        Assert.False(Accepts(() => outbox.NewSubmit(Job with { Due = max.AddMilliseconds(1) })));
    }

    private static ScheduleRequestConverter NewConverter() =>
        new(0, "default", ZoneData.Embedded, AnyCaller.Anna, minIntervalMs: 1);

    private static bool Accepts(Func<OutboxOperation> record)
    {
        try
        {
            record();
            return true;
        }
        catch (SchedException)
        {
            return false;
        }
    }

    private static Dictionary<string, string> NewMap(int count) =>
        Enumerable.Range(0, count).ToDictionary(static i => $"h{i}", static _ => "");

    private static IEnumerable<JobRequest> ListJobs() =>
    [
        .. Texts.SelectMany(static text => new[]
        {
            Job with { Id = text },
            Job with { Type = text },
            Job with { Queue = text },
            Job with { Key = text },
            Job with { ContentType = text },
            Job with { Runbook = text },
            Job with { After = WaitTargets.ForJobs(text) },
            Job with { After = WaitTargets.ForBatch(text) },
            Job with { Unique = new UniqueKey { Key = text } },
            Job with { Labels = new Dictionary<string, string> { [text] = "a" } },
        }),
        .. Counts.SelectMany(static count => new[]
        {
            Job with { Priority = count },
            Job with { Labels = NewMap(count) },
            Job with { Retry = new() { MaxAttempts = count } },
            Job with { Retry = new() { Delays = [.. Enumerable.Repeat(TimeSpan.FromSeconds(1), count)] } },
            Job with { Unique = new UniqueKey { Key = "a", Scope = (UniqueScope)count } },
        }),
        .. Durations.SelectMany(static time => new[]
        {
            Job with { StartDeadline = time },
            Job with { RunTimeout = time },
            Job with { Retry = new() { MaxAge = time } },
            Job with { Retry = new() { Backoff = time } },
            Job with { Retry = new() { BackoffMax = time } },
            Job with { Retry = new() { Delays = [time] } },
        }),
        Job with { Priority = -1 },
        Job with { After = NewDependencies(Limits.MaxWaitTargets) },
        Job with { After = NewDependencies(Limits.MaxWaitTargets) with { Batches = ["a"] } },
        Job with { After = WaitTargets.ForJobs("a", "a") },
        Job with { OnDependencyFailure = DependencyFailure.Run },
        Job with { Headers = NewMap(33) },
        Job with { Payload = new byte[Limits.MaxPayloadBytes] },
        Job with { Payload = new byte[Limits.MaxPayloadBytes], OnSuccess = Job with { Payload = new byte[1] } },
        Job with { OnSuccess = Job with { Batch = "a" } },
        Job with { OnSuccess = Job with { Delay = TimeSpan.FromMilliseconds(Limits.MaxDueMs + 1) } },
        NewChain(4, Job.With("a", new string('a', 3_900))),
        NewChain(6, Job.With("a", new string('a', 4_000))),
        NewChain(49, Job with { OnDead = Job }),
        NewChain(49, Job with { OnDead = Job with { OnDead = Job } }),
    ];

    private static WaitTargets NewDependencies(int count) => WaitTargets.ForJobs(NewMap(count).Keys);

    private static JobRequest NewChain(int count, JobRequest job) =>
        count == 1 ? job : job with { OnSuccess = NewChain(count - 1, job) };

    private static IEnumerable<ScheduleRequest> ListSchedules() =>
    [
        .. Texts.SelectMany(static text => new[]
        {
            Digest with { Name = text },
            Digest with { Set = text },
            Digest with { Runbook = text },
            Digest with { Labels = new Dictionary<string, string> { [text] = "a" } },
            Digest with { Job = Job with { Type = text } },
            Digest with { Times = Daily with { Calendar = text } },
        }),
        .. Counts.SelectMany(static count => new SchedulePolicy[]
        {
            new() { MaxConcurrency = count }, new() { MaxMissed = count }, new() { MaxRuns = count },
            new() { PauseAfterFailures = count },
        }).Select(static policy => Digest with { Policy = policy }),
        .. Durations.SelectMany(static time => new SchedulePolicy[]
        {
            new() { MisfireThreshold = time }, new() { CatchupWindow = time }, new() { MissedInterval = time },
            new() { LateAfter = time }, new() { Jitter = time },
        }).Select(static policy => Digest with { Policy = policy }),
        Digest with { Job = Job with { After = NewDependencies(1) } },
        .. ListTimes().SelectMany(static times => new[]
        {
            Digest with { Times = times },
            Digest with { Times = times, Policy = new() { Jitter = TimeSpan.FromMinutes(1) } },
        }),
    ];

    private static ScheduleTimes[] ListTimes() =>
    [
        new(), new() { Manual = true }, new() { FixedDelay = "1m" }, new() { FixedDelay = "soon" },
        new() { Cron = ["61 * * * *"] }, new() { Cron = ["0 0 30 2 *"] }, new() { Every = ["1h"] },
        new() { Every = ["often"] }, new() { At = ["2030-01-01T08:00:00"] }, new() { At = ["tomorrow"] },
        new() { RRule = ["FREQ=SOMETIMES"] }, new() { EveryDays = new(2, ["08:00"]) },
        new() { EveryDays = new(0, ["08:00"]) },
        Daily with { Manual = true },
        Daily with { TimeZone = "W. Europe Standard Time" },
        Daily with { TimeZone = "Asia/Tokio" },
        Daily with { Exclude = ["Sundays"] },
        Daily with { Start = DateTimeOffset.UnixEpoch.AddYears(1), End = DateTimeOffset.UnixEpoch },
        Daily with { DstGap = (DstGapPolicy)9 },
        Daily with { NonBusinessDay = NonBusinessDayPolicy.Next },
        Daily with { NonBusinessDay = NonBusinessDayPolicy.Next, Calendar = "bank" },
        Daily with { BusinessDay = 3 },
        Daily with { BusinessDay = 3, Calendar = "bank" },
    ];
}
