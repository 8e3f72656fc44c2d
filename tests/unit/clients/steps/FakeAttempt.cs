using System.Text;
using Microsoft.Extensions.Time.Testing;
using Sched.Sdk;
using Sched.Tests.Fakes;
using Sched.Wire.Api;
using Kind = Sched.V1.WorkerMessage.KindOneofCase;

namespace Sched.Tests.Sdk;

/// <summary>How an attempt ended, as the cluster sees it.</summary>
internal enum AttemptEnding
{
    Success,
    Retry,
    Fail,
    Unsupported,
    Release,

    /// <summary>The worker sent nothing, because the lease had ended.</summary>
    Silence,
}

/// <summary>Runs one attempt of a handler on a real worker, against a fake cluster that records its requests.</summary>
internal sealed class FakeAttempt(string savedState = "")
{
    private List<V1.Step>? _steps = StateSteps.Parse(Encoding.UTF8.GetBytes(savedState));
    private Action? _shutDown;

    /// <summary>Returns a request's response, or throws its error. Null selects the default response.</summary>
    public Func<object, object?> Respond { get; set; } = static _ => null;

    public Func<JobWorkerOptions, JobWorkerOptions> Configure { get; init; } = static options => options;

    /// <summary>The requests, except those that read the steps.</summary>
    public List<object> Requests { get; } = [];

    public bool HasReportedCaughtInterruption { get; private set; }

    public LineLog Log { get; } = new();

    /// <summary>The error of the ack.</summary>
    public string Error { get; private set; } = "";

    public V1.SaveStepRequest[] Saves => [.. Requests.OfType<V1.SaveStepRequest>()];

    /// <summary>The job's steps after each save, in the notation of <see cref="State"/>.</summary>
    public List<string> States { get; } = [];

    /// <summary>Returns the saved state that has these steps, written with single quotes.</summary>
    public static string State(string steps) => $$"""{"steps":[{{steps.Replace('\'', '"')}}]}""";

    /// <summary>Awaits a call as a handler with a catch-all block would.</summary>
    public static Task Swallow(Task call) => call.ContinueWith(
        static _ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Current);

    /// <summary>Starts the worker's shutdown, and lets the worker notice it.</summary>
    public async Task ShutDownAsync()
    {
        _shutDown!();
        await Task.Yield();
    }

    public AttemptEnding Run(Func<JobContext, CancellationToken, Task> handler)
    {
        var (pump, time, hasEnded) = (new PumpedScheduler(), new FakeTimeProvider(), false);
        var cluster = new FakeCluster(pump) { Serve = Serve };
        using var stop = new CancellationTokenSource();
        _shutDown = stop.Cancel;
        var worker = new JobWorker(Configure(NewOptions(cluster, pump, time)), HandleAsync).RunAsync(stop.Token);
        var stream = cluster.NextStream();
        stream.AcknowledgesKeepAlives = true;
        stream.Welcome();
        stream.Send(NewLease());
        time.AdvanceUntil(pump, () => hasEnded);
        stop.Cancel();
        var message = stream.Next(Kind.Ack, Kind.Release, Kind.Goodbye);
        time.AdvanceUntil(pump, () => worker.IsCompleted);
        return ToEnding(message);

        async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken token)
        {
            try
            {
                await handler(job, token);
                return JobResult.Success();
            }
            finally
            {
                hasEnded = true;
            }
        }
    }

    private object Serve(FakeCall call)
    {
        var request = call.Request<object>();
        if (request is V1.ReportCaughtInterruptionRequest)
        {
            HasReportedCaughtInterruption = true;
            return new V1.ReportCaughtInterruptionResponse();
        }

        if (request is V1.ListStepsRequest list)
        {
            return Respond(request) ?? ListOneStep(list.FirstIndex);
        }

        Requests.Add(request);
        return Respond(request) ?? Save((V1.SaveStepRequest)request);
    }

    private V1.ListStepsResponse ListOneStep(int index) => new()
    {
        Steps = { _steps?.Skip(index).Take(1) ?? [] },
        NextIndex = index + 1 < _steps?.Count ? index + 1 : 0,
        HasRawState = _steps is null,
    };

    private V1.SaveStepResponse Save(V1.SaveStepRequest request)
    {
        var state = StateSteps.Write(_steps!, request.Step);
        _steps = StateSteps.Parse(state);
        States.Add(Encoding.UTF8.GetString(state.Span));
        return new V1.SaveStepResponse { Suspended = request.SuspensionCase != default };
    }

    private AttemptEnding ToEnding(V1.WorkerMessage message)
    {
        var item = message.Ack?.Items.SingleOrDefault();
        Error = item?.Error ?? "";
        return (message.KindCase, item?.Kind) switch
        {
            (Kind.Goodbye, _) => AttemptEnding.Silence,
            (Kind.Release, _) => AttemptEnding.Release,
            (_, null or V1.AckKind.AckSuccess) => AttemptEnding.Success,
            (_, V1.AckKind.AckRetry) => AttemptEnding.Retry,
            (_, V1.AckKind.AckFail) => AttemptEnding.Fail,
            (_, V1.AckKind.AckUnsupportedType) => AttemptEnding.Unsupported,
            _ => throw new InvalidOperationException($"Unexpected ack: {message}"),
        };
    }

    private V1.ServerMessage NewLease()
    {
        var lease = new V1.Lease { JobSeq = 7, Attempt = 1, Id = "job-1", Type = "t", HasSaved = savedState is not "" };
        return new() { Leases = new() { FirstToken = 1, Queue = "q", Namespace = "ns", Leases = { lease } } };
    }

    private JobWorkerOptions NewOptions(FakeCluster cluster, PumpedScheduler pump, TimeProvider time) => new()
    {
        Endpoints = ["http://one:1"],
        Namespace = "ns",
        Queues = ["q"],
        ShutdownTimeout = TimeSpan.FromSeconds(1),
        ShutdownGrace = TimeSpan.FromSeconds(1),
        Connect = cluster.Connect,
        TimeProvider = time,
        Random = static () => 0,
        Logger = Log,
        Scheduler = pump,
        HandlerScheduler = pump,
    };
}
