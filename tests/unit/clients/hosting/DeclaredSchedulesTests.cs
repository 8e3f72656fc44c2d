using Grpc.Core;
using Microsoft.Extensions.Logging;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;
using State = Sched.V1.ScheduleState;

namespace Sched.Tests.Hosting;

/// <summary>Schedules declared in application code, across deployments and rollbacks.</summary>
public sealed class DeclaredSchedulesTests
{
    private static readonly JobCatalog Reports = new JobCatalog().Add<NightlyReport>(
        ScheduleTimes.Daily(new TimeOnly(2, 30), "Europe/Berlin"), lateAfter: TimeSpan.FromHours(2));

    private static readonly JobCatalog Bills = new JobCatalog().Add<SendBills>(
        ScheduleTimes.Daily(new TimeOnly(6, 0), "Europe/Berlin"));

    private readonly FakeScheduleStore _store = new() { By = "My_Shop@host (10.0.0.7)" };

    [Fact]
    public void Schedules_are_put_once_a_node_responds()
    {
        using var application = new FakeApplication(Reports, null, ("Queue", "reports"));
        application.Cluster.Serve = static _ => throw FakeCluster.Error(StatusCode.Unavailable, "");
        application.Start();
        application.PassUntil(() => application.Log.Events.Exists(static e => e.Is(LogLevel.Warning, "Failed")
            && e.Fields.Any(static field => field.Contains("schedule", StringComparison.OrdinalIgnoreCase))));

        application.Cluster.Serve = _store.Serve;
        application.PassUntil(() => _store.All.Count > 0);
        var schedule = _store.All.Single().Spec;
        Assert.Equal(("nightly-report", "Europe/Berlin"), (schedule.Name, schedule.Times.TimeZone));
        Assert.Equal(("nightly-report", "reports"), (schedule.Job.Type, schedule.Job.Queue));
        Assert.Equal(TimeSpan.FromHours(2), schedule.Policy.LateAfter.ToTimeSpan());
        Assert.Equal("shop", schedule.Labels[ScheduleRequest.SetLabel]);
    }

    [Fact]
    public void An_undeclared_schedule_is_paused_and_resumes_after_a_rollback()
    {
        using (Start(Reports))
        {
            Assert.Equal([("nightly-report", State.Active)], States);
        }

        using (var update = Start(Bills))
        {
            Assert.Equal([("nightly-report", State.Paused), ("send-bills", State.Active)], States);
            Assert.Contains(
                update.Log.Events, static e => e.Is(LogLevel.Warning, "LeftOut", "Name=nightly-report", "Set=shop"));
        }

        using (Start(Reports))
        {
            Assert.Equal([("nightly-report", State.Active), ("send-bills", State.Paused)], States);
            Assert.Equal([ScheduleRequest.SetLabel], _store.All.First().Spec.Labels.Keys);
        }
    }

    [Fact]
    public void A_manual_pause_survives_deployments()
    {
        using (Start(Reports))
        {
            Change(State.Paused);
        }

        using (Start(Bills))
        {
        }

        using (Start(Reports))
        {
            Assert.Equal([("nightly-report", State.Paused), ("send-bills", State.Paused)], States);
            Change(State.Active);
        }

        // The application has just paused the schedule because this build no longer declares it. An operator now
        // resumes and pauses it again, and that manual pause must survive the next deployment.
        using (Start(Bills))
        {
            Change(State.Active);
            Change(State.Paused);
        }

        using (Start(Reports))
        {
            Assert.Equal([("nightly-report", State.Paused), ("send-bills", State.Paused)], States);
        }

        void Change(State state)
        {
            var by = _store.By;
            _store.By = "anna@laptop (10.0.0.5)";
            _store.Move("nightly-report", state);
            _store.By = by;
        }
    }

    [Fact]
    public void An_older_build_changes_nothing_until_the_newer_one_is_gone()
    {
        using (Start(Bills))
        {
        }

        _store.LetsDecide = false;
        using var old = Start(Reports);
        Assert.Equal([("send-bills", State.Active)], States);
        Assert.Single(old.Log.Events, static e => e.Name == "NewerBuild" && e.Fields.Contains("Set=shop"));

        _store.LetsDecide = true;
        old.Pass(TimeSpan.FromSeconds(90));
        Assert.Equal([("nightly-report", State.Active), ("send-bills", State.Paused)], States);
    }

    [Fact]
    public void A_rollback_between_two_claims_restores_the_schedules()
    {
        using var old = Start(Reports);
        using (Start(Bills))
        {
            Assert.Equal([("nightly-report", State.Paused), ("send-bills", State.Active)], States);
        }

        old.Pass(TimeSpan.FromSeconds(90));
        old.Pass(TimeSpan.FromSeconds(90));
        Assert.Equal([("nightly-report", State.Active), ("send-bills", State.Paused)], States);
    }

    [Fact]
    public void A_late_put_by_an_older_build_is_overwritten()
    {
        using (Start(Reports))
        {
        }

        // The stored schedules already match the newest build's declarations.
        using var newest = Start(Reports, TimeSpan.Zero);
        Assert.Equal([("nightly-report", State.Active)], States);

        // Simulate a delayed write from the older build, which owned the schedule set before the newest build started.
        _store.All.Single().Spec.Times.Cron[0] = "0 4 * * *";
        newest.Pass(TimeSpan.FromMinutes(1));
        Assert.NotEqual("0 4 * * *", _store.All.Single().Spec.Times.Cron[0]);
    }

    [Fact]
    public void Only_a_schedule_of_another_set_is_rejected()
    {
        using (Start(Reports))
        {
        }

        var schedule = _store.All.Single();
        schedule.Spec.Labels[ScheduleRequest.SetLabel] = "warehouse";
        using (var shop = Start(Reports))
        {
            Assert.Contains(shop.Log.Events, static e => e.Is(LogLevel.Error, "Rejected", "Name=nightly-report")
                && e.Fields.Any(static field => field.Contains("'warehouse'", StringComparison.Ordinal)));
            Assert.Same(schedule, _store.All.Single());
        }

        schedule.Spec.Labels.Clear();
        using (Start(Reports))
        {
            Assert.Equal("shop", _store.All.Single().Spec.Labels[ScheduleRequest.SetLabel]);
        }
    }

    [Fact]
    public void A_deleted_schedule_stays_deleted_until_its_declaration_changes()
    {
        using var shop = Start(Reports);
        _store.Remove("nightly-report");
        shop.Pass(TimeSpan.FromSeconds(90));
        using (Start(Reports))
        {
            Assert.Empty(States);
        }

        var later = new JobCatalog().Add<NightlyReport>(ScheduleTimes.Daily(new TimeOnly(4, 0), "Europe/Berlin"));
        using (Start(later))
        {
            Assert.Equal([("nightly-report", State.Active)], States);
        }
    }

    [Fact]
    public void A_deleted_schedule_returns_when_its_interval_changes()
    {
        Start(new JobCatalog().Add<NightlyReport>(ScheduleTimes.Elapsed(TimeSpan.FromHours(1)))).Dispose();
        _store.Remove("nightly-report");

        using var later = Start(new JobCatalog().Add<NightlyReport>(ScheduleTimes.Elapsed(TimeSpan.FromHours(2))));

        Assert.Equal(["7200000ms"], Assert.Single(_store.All).Spec.Times.Every);
    }

    [Fact]
    public void A_schedule_deleted_before_its_put_is_recorded_is_not_recreated()
    {
        using (var first = new FakeApplication(Reports))
        {
            first.Cluster.Serve = call =>
                call.Method == "ClaimScheduleSet" && call.Request<V1.ClaimScheduleSetRequest>().State.Count > 0
                    ? throw FakeCluster.Error(StatusCode.Unavailable, "")
                    : _store.Serve(call);
            first.Start();
            first.PassUntil(() => _store.All.Count > 0);
            _store.Remove("nightly-report");
        }

        Assert.Empty(_store.Remembered);
        using var second = Start(Reports);

        Assert.Empty(States);
        Assert.Equal(2, _store.Remembered.Length); // The schedule and the build.
    }

    [Fact]
    public async Task A_stopping_process_notifies_the_cluster()
    {
        using var shop = Start(Reports);
        var stop = shop.StopAsync();
        shop.PassUntil(() => _store.Goodbyes > 0);
        Assert.Equal(1, _store.Goodbyes);
        shop.Pass(TimeSpan.FromSeconds(30));
        await stop.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
    }

    private (string Name, State State)[] States =>
        [.. _store.All.Select(static schedule => (schedule.Spec.Name, schedule.State))];

    /// <summary>Starts an instance and runs it for a minute.</summary>
    private FakeApplication Start(JobCatalog jobs) => Start(jobs, TimeSpan.FromMinutes(1));

    private FakeApplication Start(JobCatalog jobs, TimeSpan time)
    {
        var application = new FakeApplication(jobs);
        application.Cluster.Serve = _store.Serve;
        application.Start();
        application.Pass(time);
        return application;
    }

    private sealed class NightlyReport : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class SendBills : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
