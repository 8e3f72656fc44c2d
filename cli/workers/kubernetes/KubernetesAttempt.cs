using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>
/// One lease's work on the Kubernetes Job of an execution. Each step reads the Job and makes a change that is
/// conditional on that read, so a step can be repeated after any failure. The Job's fencing token only rises, and an
/// attempt changes nothing once it has read a higher token.
/// </summary>
internal sealed class KubernetesAttempt(
    KubernetesApi api, JobContext lease, JobTemplate template, TimeProvider time, TimeSpan pollInterval)
{
    /// <summary>How long a deletion may take: a pod's default grace period of 30 s, and some requests.</summary>
    public static readonly TimeSpan DeleteTimeout = TimeSpan.FromSeconds(40);

    // How long other failures count as an outage, before they show that the worker lacks a permission.
    private static readonly TimeSpan DenialGrace = TimeSpan.FromSeconds(15);

    // A reported Job stays this long, because the ack may be lost and the next lease must then find the Job.
    private const int ReportedTtlSeconds = 3_600;

    private readonly string _name = JobTemplate.NameOf(lease);
    private readonly string _submission = JobTemplate.SubmissionOf(lease);
    private readonly JsonObject _manifest = template.ToJob(lease);

    // The Job that this attempt follows. Once it is set, the attempt creates no Job.
    private string? _followedUid;

    // Whether a request to create the Job has failed in a way that may still let it take effect.
    private bool _isCreateInDoubt;
    private bool _hasSeenJob;
    private string? _lastOutage;
    private long? _deniedSinceTimestamp;

    private string Title => $"Kubernetes Job {template.Namespace}/{_name}";

    private bool IsStopped => lease.StopReason != StopReason.None;

    /// <summary>Runs the Job to its end. If the worker stops or loses the lease, the Job is left running.</summary>
    public async Task<JobResult> RunAsync(CancellationToken cancelled)
    {
        await using var pods = new PodFollower(api, lease, time);
        try
        {
            return await RepeatAsync((job, token) => AdvanceAsync(job, pods, token), cancelled);
        }
        catch (OperationCanceledException) when (lease.StopReason is StopReason.Cancelled or StopReason.RunTimeout)
        {
            using var timeout = new CancellationTokenSource(DeleteTimeout, time);
            try
            {
                return await RepeatAsync(DeleteAsync, timeout.Token);
            }
            catch (OperationCanceledException)
            {
                return JobResult.Retry(
                    $"{Title} may still be running: it was not deleted within {TimeText.Show(DeleteTimeout)}"
                    + $"{(_lastOutage is null ? "" : $" ({_lastOutage})")}. "
                    + $"Delete it with: kubectl delete job --namespace {template.Namespace} {_name}");
            }
        }
    }

    // Repeats a step until it returns a result.
    private async Task<JobResult> RepeatAsync(
        Func<KubernetesJob?, CancellationToken, Task<JobResult?>> step, CancellationToken token)
    {
        while (true)
        {
            var isReading = true;
            try
            {
                var job = await api.FindJobAsync(template.Namespace, _name, token);
                (isReading, _hasSeenJob) = (false, job is not null);
                _isCreateInDoubt &= job is null;
                if ((CheckOwner(job) ?? await step(job, token)) is { } result)
                {
                    return result;
                }

                (_lastOutage, _deniedSinceTimestamp) = (null, null);
            }
            catch (KubernetesApiException error) when (IsOutage(error, isReading))
            {
                ReportOutage(error.Message);
            }
            catch (KubernetesApiException error) when (error.Status != HttpStatusCode.Conflict)
            {
                var text = $"The API server rejected a request for {Title}: {error.Message}";
                return error.Status is HttpStatusCode.BadRequest or HttpStatusCode.UnprocessableEntity
                    ? JobResult.Fail(text)
                    : JobResult.Retry(text);
            }
            catch (KubernetesApiException)
            {
                // The Job has changed since it was read, so the next step decides again.
            }

            await Task.Delay(pollInterval, time, token);
        }
    }

    // An attempt that gave up on an existing Job would leave its pods running, and could lose their success.
    private bool IsOutage(KubernetesApiException error, bool isReading)
    {
        var jobMayExist = _hasSeenJob || _followedUid is not null || _isCreateInDoubt;
        if (error.IsOutage || (jobMayExist && (isReading || (error.IsAccessDenied && IsStopped))))
        {
            _deniedSinceTimestamp = null;
            return true;
        }

        // An earlier lease may have left a Job that this one has not been able to read or adopt.
        return (isReading || (jobMayExist && error.IsAccessDenied))
            && time.GetElapsedTime(_deniedSinceTimestamp ??= time.GetTimestamp()) < DenialGrace;
    }

    private JobResult? CheckOwner(KubernetesJob? job) => job switch
    {
        null => null,
        _ when job.ExecutionId != lease.ExecutionId || job.FencingToken is null => JobResult.Retry(
            $"{Title} exists, but does not belong to this execution. Delete it, or restore its labels."),
        _ when job.FencingToken > lease.FencingToken => JobResult.Retry(
            $"{Title} belongs to a later lease: its fencing token is {job.FencingToken}, not {lease.FencingToken}."),
        _ => null,
    };

    private async Task<JobResult?> AdvanceAsync(KubernetesJob? job, PodFollower pods, CancellationToken token)
    {
        if (_followedUid is null)
        {
            job = await AcquireAsync(job, token);
            _followedUid = job?.Uid;
            if (job is null)
            {
                return null;
            }
        }

        if (job is null || job.Uid != _followedUid || job is { IsDeleting: true, HasFinished: false })
        {
            return JobResult.Retry($"{Title} was deleted before it finished.");
        }

        if (!job.HasFinished)
        {
            await pods.PollAsync(job, token);
            return null;
        }

        await pods.FinishAsync(job, token);
        await MarkReportedAsync(job);
        return job.HasSucceeded ? JobResult.Success() : FailureOf(job, pods);
    }

    // Returns the Job to follow, or null while an obsolete Job is in the way.
    private async Task<KubernetesJob?> AcquireAsync(KubernetesJob? job, CancellationToken token)
    {
        if (job is null)
        {
            token.ThrowIfCancellationRequested();
            return await CreateAsync();
        }

        if (job.FencingToken < lease.FencingToken)
        {
            job = await AdoptAsync(job, token);
            lease.Print($"{(IsObsolete(job) ? "Replacing" : "Adopted")} {Title}.");
        }

        if (!IsObsolete(job))
        {
            return job;
        }

        if (!job.IsDeleting)
        {
            await api.DeleteJobAsync(job, token);
        }

        return null;
    }

    // Only a requeue, which starts again at attempt 1, follows a permanent failure. A later attempt means that the
    // report was lost, so that attempt repeats the report.
    private bool IsObsolete(KubernetesJob job) => job.Submission != _submission
        || job is { IsDeleting: true, HasSucceeded: false }
        || (job is { HasFailed: true, IsReported: true } && (!IsPermanentFailure(job) || lease.Attempt == 1));

    private bool IsPermanentFailure(KubernetesJob job) =>
        template.HasOwnRetries || job.FailureReason == "PodFailurePolicy";

    // The request is never aborted, because it could then take effect after the deletion has found no Job.
    private async Task<KubernetesJob> CreateAsync()
    {
        try
        {
            var job = await api.CreateJobAsync(template.Namespace, _manifest, CancellationToken.None);
            lease.Print($"Created {Title}.");
            return job;
        }
        catch (KubernetesApiException error) when (error.Status is null or >= HttpStatusCode.InternalServerError)
        {
            _isCreateInDoubt = true;
            throw;
        }
    }

    private Task<KubernetesJob> AdoptAsync(KubernetesJob job, CancellationToken token)
    {
        var labels = new JsonObject
        {
            [KubernetesJob.FencingTokenKey] = lease.FencingToken.ToString(CultureInfo.InvariantCulture),
        };
        return api.PatchJobAsync(job, new JsonObject { ["metadata"] = new JsonObject { ["labels"] = labels } }, token);
    }

    // The step after a cancellation or a timeout. It ends when the Job and its pods are gone.
    private async Task<JobResult?> DeleteAsync(KubernetesJob? job, CancellationToken token)
    {
        if (job is null)
        {
            return _isCreateInDoubt ? null : JobResult.Retry($"{Title} was stopped.");
        }

        if (job.HasSucceeded && job.Submission == _submission)
        {
            return JobResult.Success();
        }

        if (!job.IsDeleting)
        {
            await api.DeleteJobAsync(job.FencingToken < lease.FencingToken ? await AdoptAsync(job, token) : job, token);
        }

        return null;
    }

    // Also shortens the TTL. The request is never aborted, because the mark would then have no report.
    private async Task MarkReportedAsync(KubernetesJob job)
    {
        // Kubernetes counts the TTL from the end of the Job, which may be long ago if the Job was adopted.
        var age = (long?)(time.GetUtcNow() - job.FinishedAt)?.TotalSeconds ?? 0;
        var ttl = Math.Max(template.TtlSeconds, Math.Max(age, 0) + ReportedTtlSeconds);
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [KubernetesJob.ReportedKey] = "true" } },
            ["spec"] = new JsonObject { [JobTemplate.TtlKey] = ttl },
        };
        try
        {
            await api.PatchJobAsync(job, patch, CancellationToken.None);
        }
        catch (KubernetesApiException error)
            when (job.HasSucceeded || !(error.IsOutage || error.Status == HttpStatusCode.Conflict))
        {
            // The outcome matters more than the cleanup. Only a failed Job is worth another request, because the next
            // attempt would otherwise report the failure again.
        }
    }

    private JobResult FailureOf(KubernetesJob job, PodFollower pods)
    {
        var text = pods.Explain($"{Title} failed: {job.FailureReason}.");
        return IsPermanentFailure(job) ? JobResult.Fail(text) : JobResult.Retry(text);
    }

    private void ReportOutage(string reason)
    {
        if (reason != _lastOutage)
        {
            _lastOutage = reason;
            lease.Print($"Waiting for the Kubernetes API server: {reason}");
        }
    }
}
