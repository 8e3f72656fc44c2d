using Grpc.Core;
using Microsoft.Extensions.Logging;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Xunit;

namespace Sched.Tests.Hosting;

/// <summary>How an application sends its declared schedules, and what it does with the responses.</summary>
public sealed class DeclaredSchedulesTests
{
    private static readonly JobCatalog Reports = new JobCatalog().Add<NightlyReport>(
        ScheduleTimes.Daily(new TimeOnly(2, 30), "Europe/Berlin"), lateAfter: TimeSpan.FromHours(2));

    private static readonly JobCatalog Bills = new JobCatalog().Add<SendBills>(
        ScheduleTimes.Daily(new TimeOnly(6, 0), "Europe/Berlin"));

    private readonly List<V1.ApplyScheduleSetRequest> _requests = [];

    private readonly V1.ApplyScheduleSetResponse _response =
        new() { IsOwner = true, NextRequestDelay = new() { Seconds = 10 } };

    [Fact]
    public void Schedules_are_sent_once_a_node_responds()
    {
        using var application = new FakeApplication(Reports, null, ("Queue", "reports"));
        application.Cluster.Serve = static _ => throw FakeCluster.Error(StatusCode.Unavailable, "");
        application.Start();
        application.PassUntil(() => application.Log.Events.Exists(static e => e.Is(LogLevel.Warning, "Failed")
            && e.Fields.Any(static field => field.Contains("schedule", StringComparison.OrdinalIgnoreCase))));

        application.Cluster.Serve = Serve;
        application.PassUntil(() => _requests.Exists(static each => !each.Stopping));
        var request = _requests.First(static each => !each.Stopping);
        var schedule = Assert.Single(request.Schedules);
        Assert.Equal(("nightly-report", "Europe/Berlin"), (schedule.Name, schedule.Times.TimeZone));
        Assert.Equal(("nightly-report", "reports"), (schedule.Job.Type, schedule.Job.Queue));
        Assert.Equal(TimeSpan.FromHours(2), schedule.Policy.LateAfter.ToTimeSpan());
        Assert.Equal("shop", request.Set);
    }

    [Fact]
    public void The_build_depends_on_the_declared_schedules_and_not_on_the_process()
    {
        var (first, second, other) = (FirstRequestOf(Reports), FirstRequestOf(Reports), FirstRequestOf(Bills));

        Assert.Equal(first.Build, second.Build);
        Assert.NotEqual(first.Process, second.Process);
        Assert.NotEqual(first.Build, other.Build);

        V1.ApplyScheduleSetRequest FirstRequestOf(JobCatalog jobs)
        {
            _requests.Clear();
            using var application = Start(jobs);
            return _requests.First(static each => !each.Stopping);
        }
    }

    [Fact]
    public void The_next_request_follows_the_delay_of_the_response_and_returns_its_settled_flag()
    {
        _response.Settled = true;
        _response.NextRequestDelay = new() { Seconds = 60 };
        using var shop = Start(Reports);

        shop.Pass(TimeSpan.FromSeconds(90));

        Assert.Equal([false, true], _requests.Select(static request => request.Settled));
        Assert.Equal([false, true], _requests.Select(static request => request.WasOwner));
        Assert.Equal(_requests[0].Schedules, _requests[1].Schedules);
    }

    [Fact]
    public void A_request_may_take_longer_than_the_timeout()
    {
        using var shop = new FakeApplication(Reports);
        shop.Start();
        var call = shop.Cluster.NextCall();

        shop.Pass(TimeSpan.FromMinutes(1));

        Assert.Equal(("ApplyScheduleSet", false), (call.Method, call.Answer.Task.IsCompleted));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_queues_are_applied_alone_if_the_schedules_cannot_be_sent(bool doesHookThrow)
    {
        using var shop = new FakeApplication(Reports, null, sched =>
        {
            sched.Queues["crm"] = new() { MaxConcurrency = 2 };
            sched.OnSubmit((_, job, _) => doesHookThrow ? throw new InvalidOperationException("No tenant.") : job);
        });
        shop.Cluster.Serve = call => call.Request<V1.ApplyScheduleSetRequest>().Schedules.Count > 0
            ? throw FakeCluster.Error(StatusCode.InvalidArgument, "REQUEST_TOO_LARGE")
            : Serve(call);

        shop.Start();
        shop.PassUntil(() => shop.Cluster.HasStream);

        var request = Assert.Single(_requests);
        Assert.Equal((true, 2), (request.Partial, Assert.Single(request.Queues).Limits.MaxConcurrency));
        Assert.Single(shop.Log.Events, static e => e.Is(LogLevel.Error, "SchedulesNotApplied", "Set=shop"));
    }

    [Fact]
    public void An_older_build_logs_once_that_a_newer_build_is_running()
    {
        _response.IsOwner = false;
        using var old = Start(Reports);

        old.Pass(TimeSpan.FromMinutes(1));

        Assert.Single(old.Log.Events, static e => e.Name == "NewerBuild" && e.Fields.Contains("Set=shop"));
    }

    [Fact]
    public void A_paused_schedule_is_logged()
    {
        _response.Schedules.Add(new V1.AppliedSchedule { Name = "nightly-report", Outcome = V1.ApplyOutcome.Paused });

        using var shop = Start(Bills);

        Assert.Contains(
            shop.Log.Events, static e => e.Is(LogLevel.Warning, "LeftOut", "Name=nightly-report", "Set=shop"));
    }

    [Fact]
    public void Rejections_and_deleted_schedules_are_logged_once()
    {
        var error = new V1.ItemError { Message = "why" };
        _response.Schedules.Add(
            new V1.AppliedSchedule { Name = "a", Outcome = V1.ApplyOutcome.Rejected, Error = error });
        _response.Schedules.Add(new V1.AppliedSchedule { Name = "b", Outcome = V1.ApplyOutcome.StaysDeleted });
        _response.RejectedQueues.Add(new V1.RejectedQueue { Name = "c", Error = error });
        using var shop = Start(Reports);

        shop.Pass(TimeSpan.FromMinutes(1));

        Assert.Single(shop.Log.Events, static e => e.Is(LogLevel.Error, "Rejected", "Name=a", "Why=why"));
        Assert.Single(shop.Log.Events, static e => e.Is(LogLevel.Information, "Deleted", "Name=b"));
        Assert.Single(shop.Log.Events, static e => e.Is(LogLevel.Information, "OtherRules", "Why=why"));
    }

    [Fact]
    public async Task A_stopping_process_notifies_the_cluster()
    {
        using var shop = Start(Reports);
        var stop = shop.StopAsync();
        shop.PassUntil(() => _requests.Exists(static request => request.Stopping));
        var goodbye = Assert.Single(_requests, static request => request.Stopping);
        Assert.Equal((_requests[0].Build, _requests[0].Process), (goodbye.Build, goodbye.Process));
        shop.Pass(TimeSpan.FromSeconds(30));
        await shop.FinishAsync(stop);
    }

    [Fact]
    public void A_transient_error_does_not_report_that_the_process_stops()
    {
        using var shop = new FakeApplication(Reports);
        shop.Cluster.Serve = call =>
        {
            Serve(call);
            throw FakeCluster.Error(StatusCode.Unavailable, "");
        };
        shop.Start();

        shop.PassUntil(() => shop.Log.Events.Exists(static e => e.Is(LogLevel.Warning, "Failed")
            && e.Fields.Any(static field => field.Contains("schedule", StringComparison.OrdinalIgnoreCase))));

        Assert.NotEmpty(_requests);
        Assert.DoesNotContain(_requests, static request => request.Stopping);
    }

    /// <summary>Starts an instance and runs it for a second.</summary>
    private FakeApplication Start(JobCatalog jobs)
    {
        var application = new FakeApplication(jobs);
        application.Cluster.Serve = Serve;
        application.Start();
        application.Pass(TimeSpan.FromSeconds(1));
        return application;
    }

    private V1.ApplyScheduleSetResponse Serve(FakeCall call)
    {
        _requests.Add(call.Request<V1.ApplyScheduleSetRequest>().Clone());
        return _response;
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
