using System.Diagnostics;
using System.Diagnostics.Metrics;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.V1;
using Xunit;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <summary>Tests the activities and instruments documented on <see cref="SchedTelemetry"/>.</summary>
public sealed class TelemetryTests : IDisposable
{
    private const string Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    // Tests run concurrently, so each uses a unique job type.
    private readonly string _type = $"traced-{Guid.NewGuid():N}";
    private readonly PumpedScheduler _pump = new();
    private readonly FakeCluster _cluster;
    private readonly FakeTimeProvider _time = new();
    private readonly List<Activity> _activities = [];
    private readonly List<(string Name, double Value, string Ack)> _measured = [];
    private readonly List<string> _errors = [];
    private readonly ActivityListener _tracing = new()
    {
        ShouldListenTo = source => source.Name == SchedTelemetry.Name,
        Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
    };

    private readonly MeterListener _metering = new()
    {
        InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == SchedTelemetry.Name)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        },
    };

    public TelemetryTests()
    {
        _cluster = new FakeCluster(_pump);
        _tracing.ActivityStopped = activity =>
        {
            if (Equals(activity.GetTagItem("sched.job.type"), _type))
            {
                _activities.Add(activity);
            }
        };
        ActivitySource.AddActivityListener(_tracing);
        _metering.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Note(instrument, value, tags));
        _metering.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Note(instrument, value, tags));
        _metering.Start();
    }

    public void Dispose()
    {
        _tracing.Dispose();
        _metering.Dispose();
    }

    [Fact]
    public void A_listener_that_throws_does_not_block_submissions()
    {
        _tracing.ActivityStopped = activity =>
        {
            if (Equals(activity.GetTagItem("sched.job.type"), _type))
            {
                _activities.Add(activity);
                throw new InvalidOperationException();
            }
        };
        _cluster.Serve = static call => new SubmitJobsResponse
        {
            Results =
            {
                new V1.SubmitResult { Submitted = new() { Id = call.Request<SubmitJobsRequest>().Jobs[0].Id } },
            },
        };
        using var client = new SchedClient(
            new SchedClientOptions { Connect = _cluster.Connect, TimeProvider = _time, Scheduler = _pump });

        foreach (var id in new[] { "a", "b", "c" })
        {
            var job = new JobRequest { Id = id, Type = _type };
            Assert.Equal(id, _pump.Run(client.SubmitAsync(job, TestContext.Current.CancellationToken)).Id);
        }

        Assert.Equal(3, _activities.Count);
    }

    [Fact]
    public void A_run_is_an_activity_in_the_trace_of_its_job_and_is_measured()
    {
        using var stop = new CancellationTokenSource();
        var worker = new JobWorker(new JobWorkerOptions
        {
            Logger = NullLogger.Instance,
            Connect = _cluster.Connect,
            TimeProvider = _time,
            Scheduler = _pump,
            HandlerScheduler = _pump,
        }).On(_type, (_, _) =>
        {
            _time.Advance(TimeSpan.FromSeconds(3));
            return ValueTask.FromResult(JobResult.Fail("broken"));
        });
        var running = worker.RunAsync(stop.Token);
        var stream = _cluster.NextStream();
        stream.Welcome();
        var dueMs = _time.GetUtcNow().ToUnixTimeMilliseconds() - 2_000;
        var lease = new Lease { JobSeq = 1, Attempt = 1, Id = "a", Type = _type, DueMs = dueMs };
        lease.Headers.Add("traceparent", Trace);
        stream.Send(new ServerMessage { Leases = new LeaseBlock { FirstToken = 1, Queue = "q", Leases = { lease } } });
        stream.Next(Kind.Ack);

        var run = Assert.Single(_activities);
        Assert.Equal(
            ($"run {_type}", Trace[3..35], ActivityStatusCode.Error, "broken"),
            (run.OperationName, $"{run.TraceId}", run.Status, run.StatusDescription));
        Assert.Equal(
            [
                ("messaging.client.consumed.messages", 1, ""),
                ("sched.worker.running", 1, ""),
                ("sched.worker.run.delay", 2, ""),
                ("sched.worker.running", -1, ""),
                ("messaging.process.duration", 3, "Fail"),
            ],
            _measured);
        stop.Cancel();
        _time.AdvanceUntil(_pump, () => running.IsCompleted);
    }

    [Fact]
    public void A_submit_is_an_activity_and_has_its_error()
    {
        _cluster.Serve = _ => throw FakeCluster.Error(StatusCode.NotFound, ErrorReasons.NamespaceNotFound);
        using var client = NewClient();
        var submit = client.SubmitAsync(new JobRequest { Type = _type }, CancellationToken.None);

        Assert.Throws<SchedException>(() => _pump.Run(submit));
        var activity = Assert.Single(_activities);
        Assert.Equal(
            ($"submit {_type}", ActivityKind.Producer, ActivityStatusCode.Error),
            (activity.OperationName, activity.Kind, activity.Status));
        Assert.Equal([("messaging.client.sent.messages", 1, "")], _measured);
    }

    [Theory]
    [InlineData(null, 0, true)]
    [InlineData("order-7", 0, true)]
    [InlineData(null, 4_050, false)]
    public void A_job_carries_its_submit_trace_unless_that_could_cause_a_rejection(
        string? id, int headerBytes, bool expected)
    {
        V1.JobSpec? job = null;
        _cluster.Serve = call =>
        {
            job = call.Request<SubmitJobsRequest>().Jobs.Single();
            return new SubmitJobsResponse { Results = { new V1.SubmitResult { Submitted = new() } } };
        };
        using var client = NewClient();
        using var request = new Activity("request") { TraceStateString = "vendor=1" }.Start();
        var headers = new Dictionary<string, string> { ["text"] = new('-', headerBytes) };
        _pump.Run(client.SubmitAsync(
            new JobRequest { Type = _type, Id = id, Headers = headers }, CancellationToken.None));

        var submit = Assert.Single(_activities);
        Assert.Equal(request.SpanId, submit.ParentSpanId);
        Assert.Equal(expected ? submit.Id : null, job!.Headers.GetValueOrDefault("traceparent"));
        Assert.Equal(expected ? "vendor=1" : null, job.Headers.GetValueOrDefault("tracestate"));
    }

    [Fact]
    public void Rejected_jobs_of_a_block_are_counted_with_their_error()
    {
        var rejected = new V1.SubmitResult { Error = new ItemError { Reason = ErrorReasons.QuotaExceeded } };
        _cluster.Serve = call => new SubmitJobsResponse
        {
            Results = { call.Request<SubmitJobsRequest>().Block.Lengths.Select(_ => rejected) },
        };
        using var client = NewClient();

        _pump.Run(client.TrySubmitManyAsync(
            [.. Enumerable.Repeat(new JobRequest { Type = _type }, 64)], CancellationToken.None));

        Assert.Equal(Enumerable.Repeat(ErrorReasons.QuotaExceeded, 64), _errors);
    }

    private SchedClient NewClient() => new(new SchedClientOptions
    {
        Connect = _cluster.Connect,
        TimeProvider = _time,
        Scheduler = _pump,
    });

    private void Note(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var facts = tags.ToArray().ToDictionary();
        if (Equals(facts.GetValueOrDefault("sched.job.type"), _type))
        {
            _measured.Add((instrument.Name, value, $"{facts.GetValueOrDefault("sched.job.outcome")}"));
            _errors.Add($"{facts.GetValueOrDefault("error.type")}");
        }
    }
}
