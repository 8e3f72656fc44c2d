using System.Text;
using Cronos;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Schedules;
using Sched.Tests.Calendar;
using Sched.Tests.Cli;
using Sched.Tests.Fakes;
using Sched.Tests.Model;
using Sched.V1;
using Xunit;
using AckItem = Sched.Engine.AckItem;
using EngineSpec = Sched.Engine.ScheduleSpec;
using LeaseBlock = Sched.Engine.LeaseBlock;

namespace Sched.Tests.Schedules;

/// <summary>
/// Imports two crontabs that call the same scripts, and runs them for four days of virtual time, including a DST change
/// and an overnight outage of one host. Cronos computes the expected runs.
/// </summary>
public sealed class ImportedCrontabTests : IDisposable
{
    private const long MinuteMs = 60_000;
    private const long UntilMs = 4 * 24 * 60 * MinuteMs;
    private const long UnreachableMs = (45 * 60 + 2) * MinuteMs;
    private const long BackMs = (54 * 60 + 2) * MinuteMs;
    private const string Zone = "Europe/Berlin";

    // A command that runs for 70 minutes, which is longer than a queue's default run timeout.
    private const string LongJob = "/opt/backup.sh";
    private const long LongJobMs = 70 * MinuteMs;

    private const string First = """
        */5 * * * * /opt/poll.sh
        0 1 * * *   /opt/backup.sh
        30 2 * * *  /opt/report.sh --all
        """;

    private const string Second = """
        MAILTO=""
        */5 * * * * /opt/poll.sh
        15 * * * *  /opt/backup.sh
        30 2 * * *  /opt/report.sh --all
        0 6 * * 1-5 cd /srv && ./weekday.sh
        """;

    private static readonly DateTimeOffset Start = new(2026, 3, 27, 0, 0, 0, TimeSpan.Zero);

    private readonly InMemoryJobStore _store = new();
    private readonly JobEngine _engine;
    private readonly Effects _effects = new();
    private readonly ScheduleCalendar _calendar = new();
    private readonly Dictionary<long, V1.ScheduleSpec> _schedules = [];

    public ImportedCrontabTests() => _engine = new JobEngine(_store);

    public void Dispose() => _engine.Dispose();

    [Fact]
    public async Task Runs_match_cron_plus_at_most_one_late_run_per_entry()
    {
        var store = new FakeScheduleStore();
        await ImportAsync(store, First, "web1");
        await ImportAsync(store, Second, "web2");
        Put([.. store.All.Select(static schedule => schedule.Spec)]);
        Host[] hosts = [new("web1", First), new("web2", Second)];
        for (var nowMs = 0L; nowMs < UntilMs; nowMs += MinuteMs)
        {
            Advance(nowMs);
            foreach (var host in hosts)
            {
                Work(host, nowMs, isUnreachable: host.Name == "web2" && nowMs is >= UnreachableMs and < BackMs);
            }
        }

        Assert.All(hosts, static host => Assert.Equal(host.Expected(), host.Started.Except(host.Late()).Order()));
        Assert.Empty(hosts[0].Late());
        Assert.Equal(
            ["/opt/backup.sh", "/opt/poll.sh", "/opt/report.sh --all"],
            hosts[1].Late().Select(static run => run.Command).Order());
        Assert.All(hosts, static host => Assert.Empty(host.Killed));
        Assert.True(hosts[0].Started.Count > 1_000, $"only {hosts[0].Started.Count} runs");
    }

    private static async Task ImportAsync(FakeScheduleStore store, string crontab, string host)
    {
        var import = new Terminal { Input = crontab };
        Assert.Equal(0, await import.RunAsync($"import crontab - --host {host} --user ops --timezone {Zone}"));
        var apply = new Terminal { Input = import.Out };
        apply.Cluster.Serve = store.Serve;
        Assert.Equal((0, ""), (await apply.RunAsync("apply --file - --prune"), apply.Error));
    }

    private void Put(V1.ScheduleSpec[] schedules)
    {
        var epochMs = Start.ToUnixTimeMilliseconds();
        Apply(0, new Genesis(epochMs, default, Guid.Empty, FeatureLevels.MaxSupported));
        var requests = new ScheduleRequestConverter(
            epochMs, JobEngine.DefaultNamespace, Sched.Calendar.ZoneData.Embedded, AnyCaller.Anna);
        var specs = schedules.Select(schedule =>
        {
            Assert.Null(
                requests.ValidateAndConvert(new PutSchedule { Schedule = schedule }, "schedule", out EngineSpec spec));
            return spec;
        }).ToArray();
        var put = Apply(0, new PutSchedules(JobEngine.DefaultNamespace, requests.QueueNames, specs));
        foreach (var (result, schedule) in put.Items.Zip(schedules))
        {
            _schedules.Add(result.RunSeq, schedule);
        }

        Plan();
    }

    private void Advance(long nowMs)
    {
        do
        {
            Apply(nowMs, new AdvanceTime(nowMs));
            Plan();
        }
        while (_engine.DueRunQueries.NextDueMs <= nowMs);
    }

    // Plans the next runs as the leader would.
    private void Plan()
    {
        while (_engine.SchedulePlanning.ListUnplanned(100) is { Count: > 0 } needed)
        {
            Apply(_engine.Clock.NowMs, new PlanOccurrences([.. needed.Select(Step)]));
        }
    }

    private ScheduleStep Step(PlanningRequest needed)
    {
        var record = Read(needed.Revision);
        var template = record.ScheduleTemplate!;
        var times = _calendar.ParseSchedule(template.Definition);
        var planner = new OccurrencePlanner(times, template.Policy, _engine.EpochUnixMs, _engine.Clock.NowMs);
        return planner.Plan(in needed)!.Value with { Job = new NewJob { Id = record.Id, Spec = record.Spec } };
    }

    private void Work(Host host, long nowMs, bool isUnreachable)
    {
        if (isUnreachable)
        {
            if (host.Session != 0)
            {
                var started = host.Running.Select(static run => run.Token).Order();
                Apply(nowMs, new ExpireSession(host.Session, [.. started]));
                host.Running.Clear();
                host.Session = 0;
            }

            return;
        }

        if (host.Session == 0)
        {
            host.Session = (uint)Apply(nowMs, new OpenSession(
                new SessionId(1, (ulong)nowMs + 1), JobEngine.DefaultNamespace, [$"{host.Name}-ops"],
                Limits.DefaultSessionTtlMs, host.Name)).ReturnValue;
        }

        foreach (var run in host.Running.Where(run => run.EndMs <= nowMs).ToList())
        {
            host.Running.Remove(run);
            Apply(nowMs, new AckRuns(
                host.Session, run.Token, 0, default, [new AckItem(run.Seq, run.Token, AckType.Success, default)]));
        }

        Apply(nowMs, new GrantLeases(host.Session, 100, 100, 1 << 30));
        foreach (var block in _effects.GrantedLeases.ToList())
        {
            Begin(host, block, nowMs);
        }
    }

    private void Begin(Host host, LeaseBlock block, long nowMs)
    {
        foreach (var (place, leased) in block.Runs.Index())
        {
            var occurrence = Read(leased.Seq).Occurrence!;
            var payload = Encoding.UTF8.GetString(_schedules[occurrence.ScheduleId].Job.Payload.Span);
            var run = new Run(payload.Split('"')[7], occurrence.FireTimeMs, nowMs);
            host.Started.Add(run);
            var lastsMs = run.Command == LongJob ? LongJobMs : MinuteMs / 2;
            if (lastsMs > block.RunTimeoutMs)
            {
                host.Killed.Add(run);
            }

            host.Running.Add((leased.Seq, block.FirstToken.Plus(place), nowMs + lastsMs));
        }
    }

    private JobRecord Read(long seq)
    {
        var record = new JobRecord[1];
        _store.ReadJobs([seq], record);
        return record[0];
    }

    private Result Apply(long clockMs, Command command)
    {
        var results = new Result[1];
        _effects.Clear();
        _engine.Apply(new EntryHeader(_engine.LastAppliedIndex + 1, 1, clockMs, 1), [command], results, _effects);
        return results[0];
    }

    private sealed record Run(string Command, long FireTimeMs, long StartedMs) : IComparable<Run>
    {
        public int CompareTo(Run? other) =>
            (FireTimeMs, Command).CompareTo((other!.FireTimeMs, other.Command));
    }

    private sealed class Host(string name, string crontab)
    {
        public string Name { get; } = name;

        public uint Session { get; set; }

        public List<(long Seq, FencingToken Token, long EndMs)> Running { get; } = [];

        public List<Run> Started { get; } = [];

        public List<Run> Killed { get; } = [];

        public IEnumerable<Run> Late() => Started.Where(static run => run.StartedMs > run.FireTimeMs);

        /// <summary>The expected runs: every fire time at which the host is up.</summary>
        public IEnumerable<Run> Expected()
        {
            var zone = CronosTests.NewZone(Zone);
            return crontab.Split('\n').Where(static line => !line.Contains('=', StringComparison.Ordinal))
                .SelectMany(line =>
                {
                    string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
                    return CronExpression.Parse(string.Join(' ', words[..5]))
                        .GetOccurrences(Start.UtcDateTime.AddTicks(1), Start.AddMilliseconds(UntilMs).UtcDateTime, zone)
                        .Select(time => (long)(time - Start.UtcDateTime).TotalMilliseconds)
                        .Where(ms => Name != "web2" || ms is < UnreachableMs or >= BackMs)
                        .Select(ms => new Run(string.Join(' ', words[5..]), ms, ms));
                })
                .Order();
        }
    }
}
