using System.Text;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Requests;
using Sched.Tests.Simulation.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Alerts;

/// <summary>Each real problem fires one alert, and minor faults fire none.</summary>
public sealed class AlertMonitorTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Forever = TimeSpan.FromDays(99);
    private readonly AlertingCluster _cluster = new(period: TimeSpan.FromHours(1));
    private readonly Random _random = new(1);
    private string? _outage;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    [Trait("Category", "Scheduled")]
    public void A_week_with_minor_faults_and_one_outage_fires_one_alert()
    {
        var worker = Start("mail", TimeSpan.FromSeconds(2));
        _cluster.Leader.Run(() => _cluster.Leader.PutSchedulesAsync("mail", schedules: 3));

        for (var hour = 0; hour < 7 * 24; hour++)
        {
            if (hour % 24 == 3)
            {
                // Simulate a nightly rolling restart.
                worker.IsOn = false;
                _cluster.Leader.Rest(TimeSpan.FromSeconds(25));
                worker.IsOn = true;
                _cluster.ChangeLeader();
            }

            _outage = hour == 62 ? "Connection refused" : null;
            for (var minute = 0; minute < 60; minute++)
            {
                _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "mail", jobs: 3));
                _cluster.Leader.Rest(Minute);
            }
        }

        var alert = Assert.Single(_cluster.Opened);
        Assert.Equal(("QUEUE_FAILING", "mail"), (alert.Key.Kind, alert.Key.SubjectName));
        Assert.Equal("\"Connection refused\".", alert.Cause);
        Assert.Empty(_cluster.Open);
    }

    [Fact]
    public void A_skipped_run_has_an_alert_that_names_the_quota_until_it_is_raised()
    {
        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "mail", jobs: 3));
        Propose(new PutNamespace("default", null) { Limits = new NamespaceLimits(Jobs: 1) });
        _cluster.Leader.Run(() => _cluster.Leader.PutSchedulesAsync("mail", schedules: 1));
        _cluster.Leader.Rest(Minute);
        Assert.DoesNotContain("RUNS_SKIPPED jobs", _cluster.Open);

        _cluster.Leader.Rest(60 * Minute);
        Assert.Contains("RUNS_SKIPPED jobs", _cluster.Open);

        Propose(new PutNamespace("default", null) { Limits = new NamespaceLimits(Jobs: 100) });
        _cluster.Leader.Rest(10 * Minute);
        Assert.DoesNotContain("RUNS_SKIPPED jobs", _cluster.Open);
    }

    [Fact]
    public void A_batch_with_a_cancelled_job_has_an_alert_until_it_is_accepted()
    {
        var (name, id) = ("b"u8.ToArray(), "b/a"u8.ToArray());
        Propose(new OpenBatch("default", new NewJob { Id = name }));
        var spec = new JobSpec { Key = "acme"u8.ToArray() };
        Propose(new SubmitJobs("default", ["q"], [new NewJob { Id = id, BatchName = name, Spec = spec }]));
        Propose(new CancelJobs("default", [new JobRef(id)], Force: false));
        Propose(new CloseBatch("default", "b"));

        _cluster.Leader.Rest(Minute);
        Assert.Equal(["BATCH_FAILED b"], _cluster.Open);
        Assert.Contains("'acme'", _cluster.Opened[0].Cause, StringComparison.Ordinal);
        Assert.DoesNotContain("on_success", _cluster.Opened[0].Cause, StringComparison.Ordinal);

        Propose(new AcceptBatch("default", "b"));
        _cluster.Leader.Rest(10 * Minute);
        Assert.Empty(_cluster.Open);
    }

    [Fact]
    public void A_dependent_of_a_failed_batch_has_an_alert_until_the_batch_is_accepted()
    {
        var (name, id) = ("b"u8.ToArray(), "b/a"u8.ToArray());
        Propose(new OpenBatch("default", new NewJob { Id = name }));
        Propose(new SubmitJobs("default", ["q"], [new NewJob { Id = id, BatchName = name }]));
        Propose(new CancelJobs("default", [new JobRef(id)], Force: false));
        Propose(new CloseBatch("default", "b"));
        var batch = _cluster.Leader.Read(static engine => engine.Batches.ListOpenOrFailed()[0].Number);
        var dependent = new NewJob
        {
            Id = "report"u8.ToArray(),
            Spec = new JobSpec { After = new byte[1] },
            Dependencies = new([new WaitTarget(batch, IsBatch: true)], WaitKind.WaitOnFailure),
        };
        Propose(new SubmitJobs("default", ["q"], [dependent]));

        _cluster.Leader.Rest(10 * Minute);
        var alert = Assert.Single(_cluster.Opened, static alert => alert.Key.Kind == "DEPENDENTS_BLOCKED");
        Assert.Equal("report", alert.Cause);
        Assert.Equal(1, alert.Count);

        Propose(new AcceptBatch("default", "b"));
        _cluster.Leader.Rest(10 * Minute);
        Assert.DoesNotContain("DEPENDENTS_BLOCKED ", _cluster.Open);
    }

    [Fact]
    public void A_calendar_in_use_has_an_alert_while_its_last_date_is_less_than_30_days_away()
    {
        var nowMs = _cluster.Leader.Host.Read(static engine => engine.EpochUnixMs + engine.Clock.NowMs);
        var today = (int)(nowMs / TimeSpan.MillisecondsPerDay);
        var rules = new SchedulePolicy { CalendarName = "c" };
        Assert.Empty(After(Put(today - 1)));

        var schedule = new ScheduleSpec { Name = "s"u8.ToArray(), Job = new NewJob(), Rules = rules, IsPaused = true };
        Assert.Equal(["CALENDAR_EXPIRING c"], After(new PutSchedules("default", ["q"], [schedule])));
        Assert.Empty(After(Put(today + 30)));
        Assert.Equal(["CALENDAR_EXPIRING c"], After(Put(today + 29)));
        Assert.Empty(After(Put(0)));

        static PutCalendar Put(int day) => new("default", "c", BitConverter.GetBytes(day)) { LastDay = day };

        string[] After(Command command)
        {
            _cluster.Leader.Run(() => _cluster.Leader.Runtime.ProposeAsync("test", command));
            _cluster.Leader.Rest(20 * Minute);
            return [.. _cluster.Open];
        }
    }

    [Fact]
    public void A_queue_without_workers_fires_one_alert_however_many_runs_are_missed()
    {
        var worker = Start("backup", TimeSpan.FromSeconds(2));
        worker.IsOn = false;
        _cluster.Leader.Run(() => _cluster.Leader.PutSchedulesAsync("backup", schedules: 3));

        _cluster.Leader.Rest(TimeSpan.FromHours(10));
        Assert.Equal(["QUEUE_WITHOUT_WORKERS backup"], _cluster.Open);

        worker.IsOn = true;
        _cluster.Leader.Rest(TimeSpan.FromHours(2));
        Assert.Empty(_cluster.Open);
        Assert.Single(_cluster.Opened);
    }

    [Fact]
    public void A_hung_handler_makes_its_schedule_late_at_the_next_occurrence()
    {
        Start("backup", Forever);
        _cluster.Leader.Run(() => _cluster.Leader.PutSchedulesAsync("backup", schedules: 1));

        // The schedule runs at 13:00 and is due again at 14:00.
        _cluster.Leader.Rest(TimeSpan.FromMinutes(119));
        Assert.Empty(_cluster.Open);
        _cluster.Leader.Rest(TimeSpan.FromMinutes(2));
        Assert.Equal(["SCHEDULE_LATE 1"], _cluster.Open);
    }

    [Fact]
    public void Jobs_waiting_behind_hung_handlers_fire_a_stuck_queue_alert()
    {
        Start("images", Forever);
        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "images", jobs: 10));

        _cluster.Leader.Rest(TimeSpan.FromMinutes(9));
        Assert.Empty(_cluster.Open);
        _cluster.Leader.Rest(TimeSpan.FromMinutes(3));
        Assert.Equal(["QUEUE_STUCK images"], _cluster.Open);
    }

    [Fact]
    public void A_blocked_key_fires_an_alert_until_its_job_is_cancelled()
    {
        _outage = "Account closed";
        Start("accounts", TimeSpan.FromSeconds(2), AckType.Fail);
        SubmitOrdered("accounts");

        _cluster.Leader.Rest(15 * Minute);
        Assert.Equal(["KEY_BLOCKED accounts"], _cluster.Open);
        Assert.Contains("'acme'", _cluster.Opened[0].Cause, StringComparison.Ordinal);

        _outage = null;
        _cluster.Leader.Run(() => _cluster.Leader.Runtime.ProposeAsync(
            "test", new CancelJobs("default", [new JobRef("first"u8.ToArray())], Force: false)));
        _cluster.Leader.Rest(15 * Minute);
        Assert.Empty(_cluster.Open);
    }

    [Fact]
    public void A_job_that_is_rate_limited_more_than_100_times_fires_an_alert()
    {
        _outage = "429 from the partner";
        Start("sync", TimeSpan.FromSeconds(5), AckType.KeyRateLimited);
        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "sync", jobs: 1, key: "acme"));

        _cluster.Leader.Rest(9 * Minute);
        Assert.Empty(_cluster.Opened);
        _cluster.Leader.Rest(3 * Minute);

        var alert = Assert.Single(_cluster.Opened, static alert => alert.Key.Kind == "RATE_LIMIT_PERSISTS");
        Assert.Equal("sync", alert.Key.SubjectName);
        Assert.Contains("'acme'", alert.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(PauseSource.Operator, "QUEUE_PAUSED")]
    [InlineData(PauseSource.Application, "QUEUE_PAUSED")]
    [InlineData(PauseSource.Handler, "SCHEDULE_LATE")]
    public void A_handlers_pause_is_not_reported_as_a_paused_queue(PauseSource source, string kind)
    {
        var leader = _cluster.Leader;
        var worker = new HoldingWorker(leader, "mail");
        var put = new PutQueue("default", "mail", RunPolicy.Unset) { MaxHandlerPauseMs = Limits.MaxHandlerPauseMs };
        Propose(put);
        leader.Run(() => leader.SubmitAsync("default", "mail", jobs: 1));
        leader.Run(() => worker.ConnectAsync(slots: 1));
        var (lease, delayMs) = (worker.Leases[0], TimeSpan.MillisecondsPerDay);
        var ack = new AckItem(lease.Run.Seq, lease.Token, AckType.QueueRateLimited, default) { DelayMs = delayMs };
        Command pause = source == PauseSource.Handler
            ? new AckRuns(worker.Session.SessionNumber, FencingToken.None, 0, default, [ack])
            : new SetPause("default", "mail", "", source, long.MaxValue);
        Propose(pause);
        leader.Run(worker.Session.CloseSessionAsync);
        leader.Run(() => leader.PutSchedulesAsync("mail", schedules: 1));

        leader.Rest(TimeSpan.FromHours(3));

        Assert.Equal(kind, Assert.Single(_cluster.Opened).Key.Kind);
    }

    [Fact]
    public void A_hung_head_fires_a_stuck_queue_alert_with_a_cause()
    {
        Start("accounts", Forever);
        SubmitOrdered("accounts");

        _cluster.Leader.Rest(15 * Minute);

        Assert.Equal(["QUEUE_STUCK accounts"], _cluster.Open);
        Assert.Contains("'acme'", _cluster.Opened[0].Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_job_that_keeps_snoozing_fires_an_alert_after_a_day()
    {
        _outage = "thresholds on metrics have been crossed";
        Start("load", TimeSpan.FromSeconds(2), AckType.Snooze);
        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "load", jobs: 2, type: "k6"));

        _cluster.Leader.Rest(TimeSpan.FromHours(24));
        Assert.Empty(_cluster.Open);
        _cluster.Leader.Rest(TimeSpan.FromMinutes(3));
        Assert.Equal(["JOBS_SNOOZED_TOO_LONG k6"], _cluster.Open);
        Assert.Matches(@"\w.*""thresholds on metrics have been crossed""", _cluster.Opened[0].Cause);

        // The next leader soon detects it too.
        _cluster.ChangeLeader();
        _cluster.Leader.Rest(TimeSpan.FromHours(1));
        Assert.Equal(["JOBS_SNOOZED_TOO_LONG k6"], _cluster.Open);

        _outage = null;
        _cluster.Leader.Rest(TimeSpan.FromMinutes(30));
        Assert.Empty(_cluster.Open);
        Assert.Single(_cluster.Opened);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(10_001, false)]
    public void A_flood_of_jobs_fires_an_alert_unless_it_is_normal_for_the_queue(int usual, bool isAlert)
    {
        Start("mail", TimeSpan.Zero);
        SubmitMany(usual, TimeSpan.Zero);
        _cluster.Leader.Rest(TimeSpan.FromHours(25));

        SubmitMany(100_000, TimeSpan.FromDays(1));
        _cluster.Leader.Rest(TimeSpan.FromMinutes(2));
        Assert.Equal(isAlert ? ["QUEUE_FLOODED mail"] : [], _cluster.Open);

        // The next leader did not see them arrive.
        _cluster.ChangeLeader();
        _cluster.Leader.Rest(TimeSpan.FromHours(1));
        Assert.Equal(isAlert ? ["QUEUE_FLOODED mail"] : [], _cluster.Open);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Neither_the_first_import_nor_a_daily_import_of_delayed_jobs_is_a_flood(bool changesLeader)
    {
        Start("mail", TimeSpan.Zero);
        SubmitMany(1, TimeSpan.Zero);
        _cluster.Leader.Rest(TimeSpan.FromMinutes(10));
        SubmitMany(120_000, TimeSpan.FromDays(20));
        _cluster.Leader.Rest(TimeSpan.FromHours(24));
        if (changesLeader)
        {
            _cluster.ChangeLeader();
        }

        _cluster.Leader.Rest(TimeSpan.FromMinutes(10));
        SubmitMany(130_000, TimeSpan.FromDays(20));
        _cluster.Leader.Rest(TimeSpan.FromMinutes(20));

        Assert.Empty(_cluster.Opened);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(60, true)]
    public void Rejections_that_persist_fire_an_alert_for_their_namespace(int seconds, bool isAlert)
    {
        var caller = new Caller(Principal.Nobody, "") { Namespace = "default" };
        for (var second = 0; second < seconds; second++)
        {
            var rejected = _cluster.Admission.RunAsync<bool>(
                caller, new(V1.AdmissionClass.Scan), static () => throw new OverloadedException(),
                TestContext.Current.CancellationToken);
            Assert.NotNull(rejected.Exception);
            _cluster.Leader.Rest(TimeSpan.FromSeconds(1));
        }

        _cluster.Leader.Rest(TimeSpan.FromMinutes(2));

        Assert.Equal(
            isAlert ? [("default", "NAMESPACE_THROTTLED", "scan")] : [],
            _cluster.Opened.Select(static alert => (alert.Key.Namespace, alert.Key.Kind, alert.Cause)));
        Assert.Empty(_cluster.Open);
    }

    [Fact]
    public void A_failure_reported_by_ping_fires_an_alert_immediately()
    {
        _outage = "Exit code 3. The disk is full.";
        Start("ping/1", TimeSpan.Zero, AckType.Fail);
        _cluster.Leader.Run(() => _cluster.Leader.PutSchedulesAsync("ping/1", schedules: 1));

        _cluster.Leader.Rest(TimeSpan.FromMinutes(61));
        Assert.Equal(["SCHEDULE_LATE 1"], _cluster.Open);
    }

    [Fact]
    public void An_error_truncated_inside_a_surrogate_pair_does_not_suppress_the_alert()
    {
        _outage = new string('x', 199) + "\U0001F600";
        Start("mail", TimeSpan.FromSeconds(2));
        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "mail", jobs: 10));

        _cluster.Leader.Rest(TimeSpan.FromMinutes(2));

        Assert.Equal(["QUEUE_FAILING mail"], _cluster.Open);
    }

    [Theory]
    [InlineData("acme", true)]
    [InlineData("other", false)]
    public void A_failing_key_fires_a_queue_alert_unless_another_key_is_running(string runningKey, bool isAlert)
    {
        Start("videos", Forever);
        Submit(runningKey, jobs: 4);
        _cluster.Leader.Rest(Minute);

        _outage = "Invalid video";
        Start("videos", TimeSpan.FromSeconds(2), AckType.Fail);
        Submit("acme", jobs: 10);
        _cluster.Leader.Rest(2 * Minute);

        var alerts = _cluster.Opened.Where(static alert => alert.Key.Kind == "QUEUE_FAILING").ToList();
        Assert.Equal(isAlert ? 1 : 0, alerts.Count);
        Assert.All(alerts, static alert => Assert.Contains("'acme'", alert.Cause, StringComparison.Ordinal));

        void Submit(string key, int jobs)
        {
            var job = new NewJob { DueIsDelay = true, Spec = new JobSpec { Key = Encoding.UTF8.GetBytes(key) } };
            var ids = Enumerable.Range(0, jobs).Select(i => Encoding.UTF8.GetBytes($"{i}-of-{jobs}"));
            Propose(new SubmitJobs("default", ["videos"], [.. ids.Select(id => job with { Id = id })]));
        }
    }

    [Fact]
    public void A_second_failing_queue_fires_a_second_alert()
    {
        _outage = "Connection refused";
        Start("mail", TimeSpan.FromSeconds(2));
        Start("bills", TimeSpan.FromSeconds(2));
        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "mail", jobs: 10));
        _cluster.Leader.Rest(TimeSpan.FromMinutes(2));
        Assert.Equal(["QUEUE_FAILING mail"], _cluster.Open);

        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "bills", jobs: 10));
        _cluster.Leader.Rest(TimeSpan.FromMinutes(2));
        Assert.Equal(["QUEUE_FAILING bills", "QUEUE_FAILING mail"], _cluster.Open.Order());
    }

    [Fact]
    public void An_alert_suppressed_by_another_alert_is_not_resolved()
    {
        var worker = Start("backup", Forever);
        _cluster.Leader.Run(() => _cluster.Leader.PutSchedulesAsync("backup", schedules: 1));
        _cluster.Leader.Rest(TimeSpan.FromMinutes(121));
        Assert.Equal(["SCHEDULE_LATE 1"], _cluster.Open);

        worker.IsOn = false;
        _cluster.Leader.Rest(TimeSpan.FromMinutes(30));
        Assert.Equal(["QUEUE_WITHOUT_WORKERS backup", "SCHEDULE_LATE 1"], _cluster.Open.Order());
    }

    [Fact]
    public void A_failing_check_fires_an_alert_keeps_its_alerts_firing_and_does_not_stop_other_checks()
    {
        Start("backup", Forever);
        _cluster.Leader.Run(() => _cluster.Leader.PutSchedulesAsync("backup", schedules: 1));
        _cluster.Leader.Rest(TimeSpan.FromMinutes(121));
        Assert.Equal(["SCHEDULE_LATE 1"], _cluster.Open);

        _cluster.Reader.ReadingJobs = static _ => throw new InvalidOperationException();
        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "mail", jobs: 1));
        _cluster.Leader.Rest(2 * Minute);
        Assert.Equal(["ALERT_CHECK_FAILED n1", "QUEUE_WITHOUT_WORKERS mail", "SCHEDULE_LATE 1"], _cluster.Open.Order());

        _cluster.Reader.ReadingJobs = null;
        _cluster.Leader.Rest(2 * Minute);
        Assert.Equal(["QUEUE_WITHOUT_WORKERS mail", "SCHEDULE_LATE 1"], _cluster.Open.Order());
    }

    [Fact]
    public void An_alert_whose_cause_cannot_be_read_is_raised_without_it()
    {
        var worker = Start("mail", TimeSpan.FromSeconds(2));
        _cluster.Leader.Rest(Minute);
        worker.IsOn = false;
        _cluster.Leader.Rest(Minute);

        _cluster.Reader.SessionError = new InvalidOperationException();
        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "mail", jobs: 1));
        _cluster.Leader.Rest(2 * Minute);
        Assert.Equal(["ALERT_CHECK_FAILED n1", "QUEUE_WITHOUT_WORKERS mail"], _cluster.Open.Order());
    }

    private void Propose(Command command) =>
        _cluster.Leader.Run(() => _cluster.Leader.Runtime.ProposeAsync("test", command));

    private void SubmitOrdered(string queue)
    {
        var job = new NewJob { DueIsDelay = true, Spec = new JobSpec { Key = "acme"u8.ToArray() } };
        Command[] commands =
        [
            new PutQueue("default", queue, RunPolicy.Unset) { Ordering = KeyOrdering.Block },
            new SubmitJobs("default", [queue], [job with { Id = "first"u8.ToArray() }, job]),
        ];
        foreach (var command in commands)
        {
            _cluster.Leader.Run(() => _cluster.Leader.Runtime.ProposeAsync("test", command));
        }
    }

    private void SubmitMany(int jobs, TimeSpan delay)
    {
        for (var left = jobs; left > 0; left -= 1_000)
        {
            _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync(
                "default", "mail", Math.Min(left, 1_000), (int)delay.TotalMilliseconds, "letter"));
        }
    }

    private LongLivedWorker Start(string queue, TimeSpan handlerTime, AckType failure = AckType.Retry)
    {
        var worker = new LongLivedWorker(
            _cluster.Leader, queue, handlerTime, () => _outage ?? (_random.Next(50) == 0 ? "Not now." : null))
        {
            Failure = failure,
            Acked = items => _cluster.Returned.RecordAcks(items),
        };
        _ = _cluster.Leader.Scheduler.RunAsync(worker.RunAsync);
        return worker;
    }
}
