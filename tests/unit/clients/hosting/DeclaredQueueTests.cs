using Grpc.Core;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Hosting;

/// <summary>How an application creates, serves and checks the queues that it declares.</summary>
public sealed class DeclaredQueueTests
{
    private readonly List<string> _methods = [];
    private readonly V1.DeclareQueueOrderingResponse _declared = new();
    private readonly V1.Queue _stored = new() { Name = "hooks" };

    [Fact]
    public void A_declared_queue_is_served_unless_it_opts_out()
    {
        using var application = NewApplication(static sched =>
        {
            sched.Queues["premium"] = new();
            sched.Queues["hooks"].RunWorker = false;
        });

        application.Start();

        Assert.Equal(["default", "premium"], application.Cluster.NextStream().Welcome().Queues);
        Assert.Equal(["DeclareQueueOrdering", "ApplyScheduleSet"], _methods);
    }

    [Fact]
    public void Slots_for_a_queue_that_is_not_served_are_rejected_at_startup()
    {
        using var application = NewApplication(
            static sched => sched.Queues["premium"] = new() { RunWorker = false, Slots = 2 });

        MessageAssert.Mentions(Assert.Throws<InvalidOperationException>(application.Start).Message, "'premium'");
    }

    [Fact]
    public void An_application_without_a_worker_declares_its_ordering_at_startup()
    {
        using var application = NewApplication(static sched => sched.RunWorker = false);

        application.Start();
        application.Pass(TimeSpan.FromSeconds(1));

        Assert.Equal(["DeclareQueueOrdering"], _methods.Distinct());
    }

    [Theory]
    [InlineData(false, "DeclareQueueOrdering SubmitJobs SubmitJobs")]
    [InlineData(true, "DeclareQueueOrdering SubmitJobs DeclareQueueOrdering SubmitJobs")]
    public void Ordering_is_declared_before_each_submission_until_the_queue_exists(bool isMissing, string expected)
    {
        _declared.MissingQueues.Add(Enumerable.Repeat("hooks", isMissing ? 1 : 0));
        using var application = NewApplication();

        application.Run(() => SubmitAsync(application));
        application.Run(() => SubmitAsync(application));

        Assert.Equal(expected, string.Join(' ', _methods));
    }

    [Fact]
    public void Ordering_is_declared_again_after_ten_seconds()
    {
        using var application = NewApplication();

        application.Run(() => SubmitAsync(application));
        application.Pass(TimeSpan.FromSeconds(10));
        application.Run(() => SubmitAsync(application));

        Assert.Equal(["DeclareQueueOrdering", "SubmitJobs", "DeclareQueueOrdering", "SubmitJobs"], _methods);
    }

    [Fact]
    public void The_only_read_that_waits_for_the_declaration_is_that_of_the_ordering()
    {
        using var application = NewApplication();
        var viewer = application.Get<SchedClient>().OnBehalfOf("anna", allowStaleReads: true);

        application.Run(() => viewer.Admin.ListQueuesAsync(TestContext.Current.CancellationToken));
        application.Run(() => new V1.QueueService.QueueServiceClient(viewer.Invoker).GetQueueOrderingAsync(
            new() { Name = "hooks" }, cancellationToken: TestContext.Current.CancellationToken).ResponseAsync);

        Assert.Equal(["ListQueues", "DeclareQueueOrdering", "GetQueueOrdering"], _methods);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_process_that_cannot_apply_its_set_logs_a_rejected_ordering_once(bool runsWorker)
    {
        _declared.RejectedQueues.Add(new V1.RejectedQueue { Name = "hooks", Error = new() { Message = "why" } });
        using var application = NewApplication(sched => sched.RunWorker = runsWorker);
        application.Cluster.Serve = call => call.Method == "ApplyScheduleSet"
            ? throw FakeCluster.Error(StatusCode.PermissionDenied, ErrorReasons.PermissionDenied)
            : Serve(call);

        application.Start();
        application.Pass(TimeSpan.FromSeconds(11));

        Assert.Single(application.Log.Events, static e => e.Is(LogLevel.Error, "OrderingNotApplied", "Name=hooks"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void More_than_16_shared_queues_are_rejected_only_if_a_worker_runs(bool runsWorker)
    {
        using var application = NewApplication(sched =>
        {
            sched.RunWorker = runsWorker;
            foreach (var number in Enumerable.Range(1, 15))
            {
                sched.Queues[$"queue-{number}"] = new();
            }
        });

        var error = Record.Exception(application.Start);

        Assert.Equal(runsWorker ? typeof(InvalidOperationException) : null, error?.GetType());
    }

    [Fact]
    public void No_job_is_sent_while_the_ordering_cannot_be_declared()
    {
        using var application = NewApplication();
        application.Cluster.Serve = call =>
            call.Method == "DeclareQueueOrdering" ? throw FakeCluster.Error(StatusCode.Unavailable, "") : Serve(call);

        var submit = application.BeginAsync(() => SubmitAsync(application));
        application.PassUntil(() => submit.IsCompleted);

        Assert.True(Assert.IsType<SchedException>(submit.Exception!.InnerException).IsTransient);
        Assert.Empty(_methods);
    }

    [Theory]
    [InlineData(V1.Ordering.Block, HealthStatus.Healthy)]
    [InlineData(V1.Ordering.Continue, HealthStatus.Degraded)]
    [InlineData(V1.Ordering.Unspecified, HealthStatus.Degraded)]
    public void The_health_check_names_a_queue_without_its_ordering(V1.Ordering stored, HealthStatus expected)
    {
        _stored.Ordering = stored;
        using var application = NewApplication();
        var registration = Assert.Single(application.Get<IOptions<HealthCheckServiceOptions>>().Value.Registrations);
        var check = registration.Factory(application.Get<IServiceProvider>());

        var result = application.Pump.RunHere(() => check.CheckHealthAsync(
            new HealthCheckContext { Registration = registration }, TestContext.Current.CancellationToken));

        Assert.Equal(expected, result.Status);
        if (expected == HealthStatus.Degraded)
        {
            MessageAssert.Mentions(result.Description!, "'hooks'");
        }
    }

    private static Task<SubmittedJob> SubmitAsync(FakeApplication application) =>
        application.Get<SchedClient>().SubmitAsync(new JobRequest { Type = "hook", Queue = "hooks" });

    private FakeApplication NewApplication(Action<SchedOptions>? configure = null)
    {
        var application = new FakeApplication(new JobCatalog().Add<SendHook>(), null, sched =>
        {
            sched.Queues["hooks"] = new() { Ordering = QueueOrdering.Block };
            configure?.Invoke(sched);
        });
        application.Cluster.Serve = Serve;
        return application;
    }

    private object Serve(FakeCall call)
    {
        _methods.Add(call.Method);
        switch (call.Method)
        {
            case "DeclareQueueOrdering":
                var queue = Assert.Single(call.Request<V1.DeclareQueueOrderingRequest>().Queues);
                Assert.Equal(("hooks", V1.Ordering.Block), (queue.Name, queue.Ordering));
                return _declared;
            case "GetQueueOrdering":
                return new V1.GetQueueOrderingResponse();
            case "ListQueues":
                return new V1.ListQueuesResponse { Queues = { _stored } };
            case "SubmitJobs":
                return new V1.SubmitJobsResponse { Results = { new V1.SubmitResult { Submitted = new() } } };
            default:
                return new V1.ApplyScheduleSetResponse { IsOwner = true, NextRequestDelay = new() { Seconds = 120 } };
        }
    }

    private sealed class SendHook : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
