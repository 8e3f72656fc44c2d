using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Hosting;

/// <summary>Handlers, schedules and submits of a .NET application.</summary>
public sealed class HostingTests
{
    private static readonly string[] FirstAndSecond = ["Mr 1, attempt 1", "Mr 2, attempt 1"];

    [Fact]
    public void A_message_determines_the_job_type_and_queue()
    {
        using var application = new FakeApplication(new JobCatalog(), null, ("Queue", "shop"));
        application.Cluster.Serve = Accept;
        var jobs = application.Get<IJobClient>();

        var plain = Submitted(application, () => jobs.EnqueueAsync(new OrderPlaced(7)));
        Assert.Equal(("order-placed", "shop"), (plain.Type, plain.Queue));
        Assert.Equal(("application/json", """{"order":7}"""), (plain.ContentType, plain.Payload.ToStringUtf8()));

        var named = Submitted(application, () => jobs.EnqueueAsync(
            new Greeting("Mr 1"), new() { Id = "first", Key = "customer-1" }));
        Assert.Equal(("greet", "letters", "first", "customer-1"), (named.Type, named.Queue, named.Id, named.Key));
    }

    [Fact]
    public void Each_attempt_gets_its_own_handler_and_scope()
    {
        var desk = new Desk();
        using var application = new FakeApplication(
            new JobCatalog().Add<Greeter, Greeting>(),
            services => services.AddSingleton(desk).AddScoped<Pen>());
        application.Start();
        var stream = application.Cluster.NextStream();
        Assert.Equal(["letters"], stream.Welcome().Queues);

        stream.Send(Leases(("greet", """{"name":"Mr 1"}"""), ("hello", """{"name":"Mr 2"}""")));
        application.Pump.RunAll();

        Assert.Equal(FirstAndSecond, desk.Written.Order(StringComparer.Ordinal));
        Assert.Equal((2, 2), (desk.PensTaken, desk.PensReturned));
    }

    [Fact]
    public void A_handler_that_throws_fails_the_attempt()
    {
        using var application = new FakeApplication(
            new JobCatalog().Add<Greeter, Greeting>(), static services => services.AddSingleton<Desk>());
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(("greet", """{"name":"Mr 1"}""")));

        var ack = Assert.Single(stream.Next(Kind.Ack).Ack.Items);
        Assert.Equal(AckKind.AckRetry, ack.Kind);

        // The stack trace has no user frames.
        Assert.Equal(
            $"System.InvalidOperationException: Unable to resolve service for type '{typeof(Pen)}' while attempting to "
            + $"activate '{typeof(Greeter)}'.",
            ack.Error);
    }

    [Fact]
    public void A_job_succeeds_even_if_a_service_throws_on_dispose()
    {
        using var application = new FakeApplication(
            new JobCatalog().Add<Sealer>(), static services => services.AddScoped<StuckDrawer>());
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(("sealer", "")));

        Assert.Contains("It does not close.", TakeOutput(application), StringComparison.Ordinal);
        var ack = stream.Next(Kind.Ack).Ack;
        Assert.Equal((1, 0), (ack.Count, ack.Items.Count));
    }

    [Fact]
    public void Handler_logs_become_the_job_output()
    {
        using var application = new FakeApplication(new JobCatalog().Add<Talker>());
        var log = application.Get<ILogger<HostingTests>>();
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.Welcome();
        log.LogInformation("before");
        stream.Send(Leases(("talker", "")));

        var output = TakeOutput(application);
        log.LogInformation("after");
        Assert.Equal("half done\nWarning: no paper\nSystem.InvalidOperationException: empty\n", output);
        stream.Next(Kind.Ack);
    }

    [Theory]
    [InlineData(null, "own\nplain\nWarning: slow query\n")]
    [InlineData("Microsoft.EntityFrameworkCore", "own\nplain\nSELECT 1\nWarning: slow query\n")]
    [InlineData("Npgsql", "own\nplain\nWarning: slow query\n")]
    public void The_job_output_has_only_warnings_of_libraries_unless_a_rule_names_them(string? rule, string output)
    {
        using var application = new FakeApplication(
            new JobCatalog().Add<LibraryUser>(),
            services => services.Configure<LoggerFilterOptions>(filters => filters.Rules.Add(
                new LoggerFilterRule(rule is null ? null : "Sched", rule, LogLevel.Information, null))));
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(("library-user", "")));

        Assert.Equal(output, TakeOutput(application));
    }

    [Fact]
    public void A_handler_can_fail_a_job_without_retries()
    {
        using var application = new FakeApplication(new JobCatalog().Add<Quitter>());
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(("quitter", "")));

        var ack = Assert.Single(stream.Next(Kind.Ack).Ack.Items);
        Assert.Equal((AckKind.AckFail, "There is no such address."), (ack.Kind, ack.Error));
    }

    [Theory]
    [InlineData("""{"fullName":"Mr 1"}""")]
    [InlineData("""{"name":null}""")]
    public void A_message_that_lacks_a_property_waits_for_a_build_that_can_read_it(string payload)
    {
        var desk = new Desk();
        using var application = new FakeApplication(
            new JobCatalog().Add<Greeter, Greeting>(),
            services => services.AddSingleton(desk).AddScoped<Pen>());
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(("greet", payload)));
        MessageAssert.Mentions(TakeOutput(application), "'greet'");
        Assert.Contains(application.Log.Events, static e => e.Name == "Unreadable" && e.Fields.Contains("Type=greet"));

        var ack = Assert.Single(stream.Next(Kind.Ack).Ack.Items);
        Assert.Equal(AckKind.AckUnsupportedType, ack.Kind);
        Assert.Contains("name", ack.Error, StringComparison.OrdinalIgnoreCase);
        Assert.Empty(desk.Written);
    }

    [Fact]
    public void A_message_typed_as_its_base_class_is_serialized_in_full()
    {
        using var application = new FakeApplication(new JobCatalog());
        var jobs = application.Get<IJobClient>();
        var job = Submitted(application, () => jobs.EnqueueAsync<Event>(new BigEvent(1, "data")));
        Assert.Equal(("big-event", """{"data":"data","number":1}"""), (job.Type, job.Payload.ToStringUtf8()));
    }

    [Fact]
    public void A_handler_can_snooze_its_job()
    {
        using var application = new FakeApplication(new JobCatalog().Add<Waiter>());
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(("waiter", "")));

        var ack = Assert.Single(stream.Next(Kind.Ack).Ack.Items);
        Assert.Equal((AckKind.AckSnooze, 3_600_000, "no file yet"), (ack.Kind, ack.DelayMs, ack.Error));
    }

    [Fact]
    public void The_tenant_is_propagated_from_submit_to_handler()
    {
        var desk = new Desk();
        using var application = new FakeApplication(
            new JobCatalog().Add<TenantPrinter>(),
            services => services.AddSingleton(desk).AddScoped<Tenant>(),
            static sched =>
            {
                sched.OnSubmit(static (_, job, services) =>
                    job.With("tenant", services.GetRequiredService<Tenant>().Name));
                sched.OnRun(static async (job, services, next) =>
                {
                    services.GetRequiredService<Tenant>().Name = job.Headers["tenant"];
                    await next();
                });
            });
        using var request = application.Get<IServiceScopeFactory>().CreateScope();
        request.ServiceProvider.GetRequiredService<Tenant>().Name = "acme";
        var jobs = request.ServiceProvider.GetRequiredService<IJobClient>();
        var job = Submitted(
            application, () => jobs.EnqueueAsync(new OrderPlaced(7), new() { OnSuccess = new Greeting("a") }));
        Assert.Equal("acme", job.Headers["tenant"]);

        // The follow-up inherits its predecessor's headers unless it has its own.
        Assert.Empty(job.OnSuccess.Headers);

        var entry = application.Get<JobCatalog>().Entries.Single();
        var run = JobContext.ForTest(headers: job.Headers.AsReadOnly());
        application.Run(() => application.Get<HandlerScope>().RunAsync(entry, run, default).AsTask());
        Assert.Equal(["acme"], desk.Written);
    }

    [Fact]
    public async Task Middleware_cannot_suppress_the_exception_of_a_handler()
    {
        using var application = new FakeApplication(
            new JobCatalog().Add<Quitter>(), null, static sched => sched.OnRun(
                static async (_, _, next) => await next().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)));
        var entry = application.Get<JobCatalog>().Entries.Single();

        var result = await application.Get<HandlerScope>()
            .RunAsync(entry, JobContext.ForTest(), CancellationToken.None);

        Assert.Equal(JobResultKind.Fail, result.Kind);
    }

    [Fact]
    public void Job_options_are_read_from_the_message_attribute()
    {
        using var application = new FakeApplication(new JobCatalog());
        var jobs = application.Get<IJobClient>();

        var job = Submitted(application, () => jobs.EnqueueAsync(new SendMail("anna")));
        Assert.Equal((6, 3, 120), (job.Retry.MaxAttempts, job.Retry.Delays.Count, job.RunTimeout.Seconds));

        var error = Assert.Throws<ArgumentException>(static () => new JobCatalog().Add<Misspelt>());
        MessageAssert.Mentions(error.Message, "[Job]|Misspelt|'5x'");
    }

    [Fact]
    public void A_retry_option_keeps_the_attributes_other_retry_options_except_those_that_it_excludes()
    {
        using var application = new FakeApplication(new JobCatalog());
        var jobs = application.Get<IJobClient>();
        var hour = TimeSpan.FromHours(1);

        var limited = jobs.JobFor(new SendMail("anna"), new() { RetryMaxAge = hour }).Retry!;
        var backingOff = jobs.JobFor(new SendMail("anna"), new() { RetryBackoff = hour });
        var delayed = jobs.JobFor(backingOff, new() { RetryDelays = [hour] }).Retry!;

        Assert.Equal((6, 3, hour), (limited.MaxAttempts, limited.Delays.Count, limited.MaxAge));
        Assert.Equal((6, hour), (backingOff.Retry!.MaxAttempts, backingOff.Retry.Backoff));
        Assert.Empty(backingOff.Retry.Delays);
        Assert.Equal((6, hour, null), (delayed.MaxAttempts, delayed.Delays.Single(), delayed.Backoff));
    }

    [Fact]
    public void A_queue_with_its_own_slots_gets_a_dedicated_worker()
    {
        using var application = new FakeApplication(
            new JobCatalog().Add<Greeter, Greeting>().Add<Quitter>(),
            static services => services.AddSingleton<Desk>().AddScoped<Pen>(),
            static sched => sched.Queues["letters"] = new QueueOptions { Slots = 1 });
        application.Start();

        var hellos = new[] { application.Cluster.NextStream().Welcome(), application.Cluster.NextStream().Welcome() };
        Assert.Equal(
            [("default", false), ("letters", true)],
            hellos.Select(static hello => (
                hello.Queues.Single(), hello.Worker.EndsWith("/letters", StringComparison.Ordinal))).Order());
    }

    [Theory]
    [InlineData("default")]
    [InlineData("letters")]
    public void A_rejected_worker_is_logged_and_retried_while_the_other_runs(string rejected)
    {
        using var application = new FakeApplication(
            new JobCatalog().Add<Greeter, Greeting>().Add<Quitter>(),
            static services => services.AddSingleton<Desk>().AddScoped<Pen>(),
            static sched => sched.Queues["letters"] = new QueueOptions { Slots = 1 });
        application.Cluster.Serve = static _ =>
            new ApplyScheduleSetResponse { IsOwner = true, NextRequestDelay = new() { Seconds = 10 } };
        application.Start();
        var streams = new[] { application.Cluster.NextStream(), application.Cluster.NextStream() }
            .ToDictionary(static stream => stream.Next(Kind.Hello).Hello.Queues.Single());
        var accepted = streams.Single(each => each.Key != rejected).Value;
        accepted.AcknowledgesKeepAlives = true;
        accepted.Send(new ServerMessage { Welcome = new Welcome { Session = "s-1", TtlMs = 60_000 } });

        streams[rejected].Break(FakeCluster.Error(StatusCode.PermissionDenied, ErrorReasons.PermissionDenied));
        application.Pass(TimeSpan.FromSeconds(11));

        Assert.Single(application.Log.Events, static e => e.Is(LogLevel.Warning, "Failed"));
        Assert.Equal([rejected], application.Cluster.NextStream().Welcome().Queues);
        Assert.False(accepted.IsAborted);
    }

    [Fact]
    public void The_worker_starts_only_after_its_queue_limit_is_set()
    {
        using var application = new FakeApplication(
            new JobCatalog().Add<Quitter>(), null, static sched =>
                sched.Queues["default"] = new() { MaxConcurrency = 1 });
        application.Cluster.Serve = static _ => throw FakeCluster.Error(Grpc.Core.StatusCode.Unavailable, "");
        application.Start();
        application.Pass(TimeSpan.FromMinutes(1));
        Assert.False(application.Cluster.HasStream);

        var limit = 0;
        application.Cluster.Serve = call =>
        {
            var queues = call.Request<ApplyScheduleSetRequest>().Queues;
            limit = queues.Count > 0 ? queues.Single().Limits.MaxConcurrency : limit;
            return new ApplyScheduleSetResponse { IsOwner = true, NextRequestDelay = new() { Seconds = 10 } };
        };
        application.PassUntil(() => application.Cluster.HasStream);
        Assert.Equal(1, limit);
    }

    [Fact]
    public void The_worker_starts_even_if_its_token_cannot_set_limits()
    {
        using var application = new FakeApplication(
            new JobCatalog().Add<Quitter>(), null, static sched =>
                sched.Queues["default"] = new() { MaxConcurrency = 1 });
        application.Cluster.Serve = static _ =>
            throw FakeCluster.Error(Grpc.Core.StatusCode.PermissionDenied, ErrorReasons.PermissionDenied);
        application.Start();

        Assert.Equal(["default"], application.Cluster.NextStream().Welcome().Queues);
    }

    [Fact]
    public void A_lambda_is_rejected_as_a_message()
    {
        using var application = new FakeApplication(new JobCatalog());
        var enqueue = application.BeginAsync(
            () => application.Get<IJobClient>().EnqueueAsync(() => Task.CompletedTask));

        application.Pump.RunAll();
        Golden.Check(enqueue.Exception!.InnerException!.Message);
    }

    [Fact]
    public void A_submit_fails_after_five_seconds_if_no_node_responds()
    {
        using var application = new FakeApplication(new JobCatalog());
        var submit = application.BeginAsync(() => application.Get<IJobClient>().EnqueueAsync(new OrderPlaced(7)));

        Assert.Equal(5, application.PassUntil(() => submit.IsCompleted).TotalSeconds, tolerance: 0.2);
        Assert.True(Assert.IsType<SchedException>(submit.Exception!.InnerException).IsTransient);
        Assert.True(application.Cluster.Endpoints.Count > 1, "A hanging node used up the whole time.");
    }

    [Fact]
    public async Task Handlers_are_cancelled_before_the_host_shutdown_timeout()
    {
        var desk = new Desk();
        using var application = new FakeApplication(
            new JobCatalog().Add<Sleeper>(), services => services.AddSingleton(desk));
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.AcknowledgesKeepAlives = true;
        stream.Welcome();
        stream.Send(Leases(("sleeper", "")));
        application.Pump.RunAll();

        var stop = application.StopAsync();
        Assert.Equal(20, application.PassUntil(() => desk.Written.Count > 0).TotalSeconds, tolerance: 0.2);
        Assert.Equal([nameof(StopReason.WorkerStopping)], desk.Written);
        Assert.False(stop.IsCompleted);
        MessageAssert.Mentions(TakeOutput(application), nameof(StopReason.WorkerStopping));
        Assert.Contains(application.Log.Events, static e => e.Name == "MayBeHalfDone");

        stream.Answer(stream.Next(Kind.Ack).Ack);
        stream.Next(Kind.Goodbye);
        stream.End();
        await application.FinishAsync(stop);
    }

    [Theory]
    [InlineData(30, 20, 5)]
    [InlineData(6, 4, 1)]
    public void The_host_shutdown_timeout_is_split_into_phases(int shutdown, int finish, int leave) => Assert.Equal(
        (TimeSpan.FromSeconds(finish), TimeSpan.FromSeconds(leave)),
        ShutdownBudget.Within(TimeSpan.FromSeconds(shutdown)));

    [Fact]
    public void An_infinite_shutdown_timeout_still_gives_handlers_a_limit() =>
        Assert.Equal(TimeSpan.FromHours(16), ShutdownBudget.Within(Timeout.InfiniteTimeSpan).Finish);

    [Fact]
    public void Job_types_without_a_handler_are_logged_once()
    {
        using var application = new FakeApplication(new JobCatalog().Add<Sleeper>());
        application.Start();
        var stream = application.Cluster.NextStream();
        stream.Welcome();
        stream.Send(Leases(("order-sent", ""), ("order-sent", "")));
        for (var reported = 0; reported < 2;)
        {
            var ack = stream.Next(Kind.Ack).Ack;
            reported += ack.Items.Count;
            stream.Answer(ack);
        }

        application.Pump.RunAll();
        Assert.Single(
            application.Log.Events,
            static e => e.Is(LogLevel.Warning, "Unknown", "Type=order-sent", "Queue=q", "Id=job-1"));
    }

    [Theory]
    [InlineData("shop", HealthStatus.Degraded)]
    [InlineData("others", HealthStatus.Healthy)]
    [InlineData(null, HealthStatus.Degraded)]
    public void Only_the_applications_own_queues_affect_its_health(string? pausedQueue, HealthStatus expected)
    {
        using var application = new FakeApplication(new JobCatalog().Add<Sleeper>(), null, ("Queue", "shop"));
        application.Cluster.Serve = _ => pausedQueue is null
            ? throw FakeCluster.Error(StatusCode.NotFound, ErrorReasons.NamespaceNotFound)
            : new ListQueuesResponse { Queues = { new V1.Queue { Name = pausedQueue, Paused = true } } };

        var registration = Assert.Single(application.Get<IOptions<HealthCheckServiceOptions>>().Value.Registrations);
        var check = registration.Factory(application.Get<IServiceProvider>());
        var result = application.Pump.RunHere(() => check.CheckHealthAsync(
            new HealthCheckContext { Registration = registration }, TestContext.Current.CancellationToken));
        Assert.Equal(("sched", expected), (registration.Name, result.Status));
    }

    [Fact]
    public void Two_handlers_for_one_job_type_are_rejected()
    {
        var error = Assert.Throws<ArgumentException>(
            static () => new JobCatalog().Add<Greeter, Greeting>().Add<OtherGreeter, Greeting>());
        Golden.Check(error.Message, "'greet'");
    }

    private static V1.JobSpec Submitted(FakeApplication application, Func<Task> submit)
    {
        V1.JobSpec? job = null;
        application.Cluster.Serve = call =>
        {
            job = Assert.Single(call.Request<SubmitJobsRequest>().Jobs);
            return Accept(call);
        };
        application.Run(submit);
        return job!;
    }

    private static SubmitJobsResponse Accept(FakeCall call) => new()
    {
        Results =
        {
            call.Request<SubmitJobsRequest>().Jobs.Select(static job => new V1.SubmitResult
            {
                Submitted = new SubmitJobResponse { Id = job.Id },
            }),
        },
    };

    internal static ServerMessage Leases(params (string Type, string Payload)[] jobs)
    {
        var block = new LeaseBlock { FirstToken = 1, Queue = "q", Namespace = "default" };
        foreach (var (type, payload) in jobs)
        {
            var number = block.Leases.Count + 1;
            block.Leases.Add(new Lease
            {
                JobSeq = number,
                Attempt = 1,
                Id = $"job-{number}",
                Type = type,
                Payload = ByteString.CopyFromUtf8(payload),
            });
        }

        return new ServerMessage { Leases = block };
    }

    /// <summary>Receives a job's output as the cluster would, and returns it.</summary>
    private static string TakeOutput(FakeApplication application)
    {
        var call = application.Cluster.NextCall();
        while (call.Method != "SendOutput")
        {
            call = application.Cluster.NextCall();
        }

        var piece = Assert.Single(call.Request<SendOutputRequest>().Pieces);
        call.Answer.SetResult(new SendOutputResponse { Lengths = { piece.Data.Length } });
        return piece.Data.ToStringUtf8();
    }

    private sealed record OrderPlaced(int Order);

    private record Event(int Number);

    private sealed record BigEvent(int Number, string Data) : Event(Number);

    [Job("greet", Queue = "letters", FormerName = "hello")]
    private sealed record Greeting(string Name);

    /// <summary>Records what the handlers did.</summary>
    private sealed class Desk
    {
        public List<string> Written { get; } = [];

        public int PensTaken { get; set; }

        public int PensReturned { get; set; }
    }

    private sealed class Pen : IDisposable
    {
        private readonly Desk _desk;

        public Pen(Desk desk)
        {
            _desk = desk;
            desk.PensTaken++;
        }

        public void Write(string text) => _desk.Written.Add(text);

        public void Dispose() => _desk.PensReturned++;
    }

    private sealed class StuckDrawer : IDisposable
    {
        public void Dispose() => throw new IOException("It does not close.");
    }

    private sealed class Sealer(StuckDrawer drawer) : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken) => Task.FromResult(drawer);
    }

    private sealed class Talker(ILogger<Talker> log) : IJob
    {
        public async Task RunAsync(JobContext job, CancellationToken cancellationToken)
        {
            log.LogInformation("half done");
            await Task.Yield();
            log.LogWarning(new InvalidOperationException("empty"), "no paper");
        }
    }

    private sealed class LibraryUser(ILoggerFactory logs) : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken)
        {
            logs.CreateLogger("Sched.Billing.Invoices").LogInformation("own");
            logs.CreateLogger("Billing").LogInformation("plain");
            logs.CreateLogger("Microsoft.EntityFrameworkCore.Database.Command").LogInformation("SELECT 1");
            logs.CreateLogger("Microsoft.EntityFrameworkCore.Query").LogWarning("slow query");
            return Task.CompletedTask;
        }
    }

    private sealed class Quitter : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken) =>
            throw new JobFailedException("There is no such address.");
    }

    private sealed class Waiter : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken) =>
            throw new JobSnoozeException(TimeSpan.FromHours(1), "no file yet");
    }

    private sealed class Tenant
    {
        public string Name { get; set; } = "";
    }

    private sealed class TenantPrinter(Tenant tenant, Desk desk) : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken)
        {
            desk.Written.Add(tenant.Name);
            return Task.CompletedTask;
        }
    }

    [Job(Queue = "mail", MaxAttempts = 6, RetryDelays = "5s 1m 10m", RunTimeout = "2m")]
    private sealed record SendMail(string To);

    [Job(RetryDelays = "5x")]
    private sealed class Misspelt : IJob
    {
        public Task RunAsync(JobContext job, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Greeter(Pen pen) : IJob<Greeting>
    {
        public Task RunAsync(Greeting message, JobContext job, CancellationToken cancellationToken)
        {
            pen.Write($"{message.Name}, attempt {job.Attempt}");
            return Task.CompletedTask;
        }
    }

    private sealed class OtherGreeter : IJob<Greeting>
    {
        public Task RunAsync(Greeting message, JobContext job, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }

    private sealed class Sleeper(Desk desk) : IJob
    {
        public async Task RunAsync(JobContext job, CancellationToken cancellationToken)
        {
            await cancellationToken.WaitAsync();
            desk.Written.Add($"{job.StopReason}");
        }
    }
}
