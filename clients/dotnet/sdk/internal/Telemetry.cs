using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text;
using Google.Protobuf.Collections;

namespace Sched.Sdk.Internal;

/// <summary>
/// The activities and instruments described in <see cref="SchedTelemetry"/>. Names follow the OpenTelemetry conventions
/// where they exist.
/// </summary>
internal static class Telemetry
{
    private const string TraceParent = "traceparent";
    private const string TraceState = "tracestate";

    private static readonly ActivitySource Source = new(SchedTelemetry.Name);
    private static readonly Meter Meter = new(SchedTelemetry.Name);

    private static readonly Counter<long> Sent = Meter.CreateCounter<long>(
        "messaging.client.sent.messages", "{message}", "Jobs that were submitted, or that the cluster rejected.");

    private static readonly Histogram<double> CallDuration = NewHistogram(
        "messaging.client.operation.duration", "Duration of submit requests.");

    private static readonly Counter<long> Consumed = Meter.CreateCounter<long>(
        "messaging.client.consumed.messages", "{message}", "Job attempts started by handlers.");

    private static readonly Histogram<double> RunDuration = NewHistogram(
        "messaging.process.duration", "Handler run time.");

    private static readonly Histogram<double> RunDelay = NewHistogram(
        "sched.worker.run.delay", "Time from a job's due time to the start of its handler.");

    private static readonly UpDownCounter<long> Running = Meter.CreateUpDownCounter<long>(
        "sched.worker.running", "{run}", "Handlers currently running.");

    private static readonly Counter<long> FailedAttempts = Meter.CreateCounter<long>(
        "sched.client.failed_attempts", "{attempt}", "Failed RPC attempts that may be retried.");

    /// <summary>Starts the activity for a submission. Returns null if there are no listeners.</summary>
    public static Activity? StartSubmit(JobRequest job, string namespaceName) => !Source.HasListeners() ? null
        : Describe(
            Source.StartActivity($"submit {job.Type}", ActivityKind.Producer),
            TagsOf("submit", job.Queue, job.Type),
            namespaceName)?
            .SetTag("messaging.operation.type", "send");

    /// <summary>
    /// Injects the current activity into the job's headers, so that its attempts join the same trace.
    /// </summary>
    public static void Link(V1.JobSpec job)
    {
        if (Activity.Current is not { IdFormat: ActivityIdFormat.W3C, Id: { } id } current
            || job.Headers.ContainsKey(TraceParent))
        {
            return;
        }

        if (TryAdd(job.Headers, TraceParent, id) && current.TraceStateString is { Length: > 0 } state)
        {
            TryAdd(job.Headers, TraceState, state);
        }
    }

    /// <summary>Counts a completed submission, and records any error on its activity.</summary>
    public static void EndSubmit(V1.JobSpec job, SchedException? error, Activity? activity = null)
    {
        if (Sent.Enabled)
        {
            Sent.Add(1, TagsOf("submit", job.Queue, job.Type, ErrorOf(error)));
        }

        activity?.SetTag("messaging.message.id", job.Id);
        if (error is not null)
        {
            activity?.SetTag("error.type", ErrorOf(error)).SetStatus(ActivityStatusCode.Error, error.Message);
        }
    }

    /// <summary>Records the duration of a submit request.</summary>
    public static void MeasureSubmit(TimeSpan duration, SchedException? error)
    {
        if (CallDuration.Enabled)
        {
            CallDuration.Record(duration.TotalSeconds, TagsOf("submit", error: ErrorOf(error)));
        }
    }

    /// <summary>
    /// Records the start of an attempt and starts its activity. Returns null if there are no listeners.
    /// </summary>
    public static Activity? StartRun(JobContext job, TimeProvider time)
    {
        if (!Consumed.Enabled && !Source.HasListeners())
        {
            return null;
        }

        var tags = TagsOf("run", job.Queue, job.Type);
        Consumed.Add(1, tags);
        Running.Add(1, tags);
        RunDelay.Record(Math.Max(0, (time.GetUtcNow() - job.Due).TotalSeconds), tags);
        if (!Source.HasListeners())
        {
            return null;
        }

        // Clear the current activity, so that the attempt does not become a child of the activity that started the
        // worker.
        Activity.Current = null;
        ActivityContext.TryParse(
            job.Headers.GetValueOrDefault(TraceParent),
            job.Headers.GetValueOrDefault(TraceState),
            isRemote: true,
            out var parent);
        return Describe(Source.StartActivity($"run {job.Type}", ActivityKind.Consumer, parent), tags, job.Namespace)?
            .SetTag("messaging.operation.type", "process")
            .SetTag("messaging.message.id", job.Id)
            .SetTag("sched.job.attempt", job.Attempt);
    }

    /// <summary>Ends the activity from <see cref="StartRun"/>.</summary>
    public static void EndRun(Activity? activity, JobContext job, JobResult result, TimeSpan duration)
    {
        if (activity is null && !RunDuration.Enabled)
        {
            return;
        }

        var ack = job.IsSuspended ? "Suspended" : $"{result.Kind}";
        var error = result.Kind is JobResultKind.Retry or JobResultKind.Fail ? ack : null;
        Running.Add(-1, TagsOf("run", job.Queue, job.Type));
        var tags = TagsOf("run", job.Queue, job.Type, error);
        tags.Add("sched.job.outcome", ack);
        RunDuration.Record(duration.TotalSeconds, tags);
        activity?.SetTag("sched.job.outcome", ack);
        if (error is not null)
        {
            activity?.SetTag("error.type", error).SetStatus(ActivityStatusCode.Error, result.Error);
        }

        activity?.Dispose();
    }

    public static void CountFailure(SchedException error, string endpoint) => FailedAttempts.Add(
        1, new("error.type", ErrorOf(error)), new("server.address", endpoint));

    // Creates a histogram in seconds with OpenTelemetry's recommended bucket boundaries, extended for long-running
    // jobs. The default boundaries are unsuitable because they assume milliseconds.
    private static Histogram<double> NewHistogram(string name, string description) => Meter.CreateHistogram(
        name, "s", description, tags: null, new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries =
            [
                0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10, 30, 60, 300, 900, 3_600,
            ],
        });

    private static Activity? Describe(Activity? activity, TagList tags, string namespaceName)
    {
        foreach (var (name, value) in tags)
        {
            activity?.SetTag(name, value);
        }

        return activity?.SetTag("sched.namespace", namespaceName);
    }

    private static TagList TagsOf(string operation, string? queue = null, string? type = null, string? error = null)
    {
        var tags = new TagList { { "messaging.system", "sched" }, { "messaging.operation.name", operation } };
        AddKnown(ref tags, "messaging.destination.name", queue);
        AddKnown(ref tags, "sched.job.type", type);
        AddKnown(ref tags, "error.type", error);
        return tags;
    }

    private static void AddKnown(ref TagList tags, string name, string? value)
    {
        if (value is not null)
        {
            tags.Add(name, value);
        }
    }

    private static string? ErrorOf(SchedException? error) =>
        error is null ? null : error.Reason.Length > 0 ? error.Reason : $"{error.Code}";

    // Skips a trace header that would exceed the header limits, so that tracing never causes a job to be rejected.
    private static bool TryAdd(MapField<string, string> headers, string name, string value)
    {
        var bytes = headers.Sum(static each => Encoding.UTF8.GetByteCount(each.Key + each.Value));
        if (headers.Count >= FieldRanges.JobSpec.HeadersLength.Max
            || bytes + name.Length + value.Length > FieldRanges.JobSpec.HeadersTotalBytes.Max)
        {
            return false;
        }

        headers.Add(name, value);
        return true;
    }
}
