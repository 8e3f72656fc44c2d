using System.Diagnostics;

namespace Sched.Sdk.Internal;

/// <summary>A job waiting to be sent or acknowledged. It is created on the caller's thread.</summary>
internal sealed class PendingSubmit(
    string namespaceName, V1.JobSpec spec, TimeProvider time, CancellationToken cancellationToken)
{
    private readonly TaskCompletionSource<SubmittedJob> _completion = new();
    private readonly long _begun = time.GetTimestamp();
    private SubmittedJob? _job;
    private Exception? _error;

    public string Namespace => namespaceName;

    public V1.JobSpec Spec => spec;

    /// <summary>True if the SDK generates the job's ID.</summary>
    public required bool HasNewId { get; init; }

    public required Activity? Activity { get; init; }

    /// <summary>The encoded size, in bytes.</summary>
    public int Size => field > 0 ? field : field = spec.CalculateSize();

    /// <summary>The deadline, as a time provider timestamp.</summary>
    public required long Deadline { get; init; }

    /// <summary>The call number of the job's first request, which its retries keep; 0 until it is sent.</summary>
    public long Call { get; set; }

    /// <summary>True if the caller has cancelled. An unsent job can then be dropped.</summary>
    public bool IsAbandoned => cancellationToken.IsCancellationRequested;

    public Task<SubmittedJob> Completion => _completion.Task;

    // Records a successful submission. If the client generated the ID, the duplicate flag is cleared, because a
    // duplicate can only come from the client's own retry.
    public void Succeed(SubmittedJob job) =>
        _job = HasNewId && job.IsDuplicate ? job with { IsDuplicate = false } : job;

    public void Fail(Exception error) => _error = error;

    /// <summary>Completes the caller's task. The caller's continuation may run inside this call.</summary>
    public void Complete()
    {
        try
        {
            EndTelemetry();
        }
        catch (Exception)
        {
            // One of the application's telemetry listeners threw. Ignore it, so that this submission and the others in
            // the same response still complete.
        }

        _ = _job is not null ? _completion.TrySetResult(_job)
            : _error is null || IsAbandoned ? _completion.TrySetCanceled(cancellationToken)
            : _completion.TrySetException(_error);
    }

    private void EndTelemetry()
    {
        if (_job is not null || _error is SchedException)
        {
            Telemetry.EndSubmit(spec, _error as SchedException, Activity);
            Telemetry.MeasureSubmit(time.GetElapsedTime(_begun), _error as SchedException);
        }

        if (Activity is { } activity)
        {
            var current = Activity.Current;
            activity.Dispose();
            Activity.Current = current;
        }
    }
}
