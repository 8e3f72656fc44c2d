using System.Text;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Rejects new work before it is proposed, if the cluster is full or would fail to apply it.</summary>
internal sealed class SubmitPrecheck(Replica node)
{
    private readonly JobLookup _lookup = new(node);

    /// <summary>False if <see cref="GetSubmitRejectionsAsync"/> has no reason to reject a job now.</summary>
    public bool MayRejectSubmits(string ns) =>
        node.Runtime.FailedRequestHashes().Count > 0 || node.IsStoreCorrupt || GetSubmitRejection(ns) is not null;

    /// <summary>
    /// The error to return for new submissions; null if they are accepted. A development node that is inspecting a
    /// backup rejects submissions, because its data directory is temporary.
    /// </summary>
    public ApiError? GetSubmitRejection(string ns) =>
        node.Settings.IsDev && node.Host.Read(static engine => engine.IsPaused)
            ? ApiErrors.CannotResumeDevRestore()
            : node.GetNewWorkRejection(ns);

    /// <summary>
    /// Returns an error for each job that must be rejected, and null for the others. A job that already exists is not
    /// rejected for lack of capacity, because a retried submission must get the original response.
    /// </summary>
    /// <param name="ns">The jobs' namespace.</param>
    /// <param name="jobs">The jobs.</param>
    /// <param name="capacityError">The error for jobs that do not exist yet; null if there is capacity.</param>
    /// <param name="token">Cancels the reads.</param>
    /// <param name="call">See <see cref="SubmitJobs.Call"/>.</param>
    public async Task<ApiError?[]> GetSubmitRejectionsAsync(
        string ns, IReadOnlyList<NewJob> jobs, ApiError? capacityError, CancellationToken token, long call = 0)
    {
        var rejections = new ApiError?[jobs.Count];
        if (node.Runtime.FailedRequestHashes() is { Count: > 0 } failed)
        {
            for (var i = 0; i < rejections.Length; i++)
            {
                rejections[i] = RequestFingerprint.IncludesJob(failed, ns, jobs[i])
                    ? ApiErrors.RequestSkipped(Encoding.UTF8.GetString(jobs[i].Id.Span))
                    : null;
            }
        }

        for (var i = 0; i < rejections.Length && node.IsStoreCorrupt; i++)
        {
            rejections[i] ??= await CheckForCorruptionAsync(ns, jobs[i]);
        }

        if (capacityError is null)
        {
            return rejections;
        }

        await node.Runtime.ReadBarrierAsync(token);
        var (number, hashKey) = _lookup.FindNamespace(ns);
        for (var i = 0; i < rejections.Length; i++)
        {
            var isRepeated = node.Host.Read(engine => engine.Namespaces.HasAnswer(number, call, jobs[i]))
                || await IsDuplicateSubmitAsync(number, hashKey, jobs[i]);
            rejections[i] ??= isRepeated ? null : capacityError;
        }

        return rejections;
    }

    /// <summary>
    /// Returns an error if the batch cannot be opened now; otherwise null. Opening an existing batch is always allowed.
    /// </summary>
    public async Task<ApiError?> GetOpenBatchRejectionAsync(string ns, string name, CancellationToken token)
    {
        if (GetSubmitRejection(ns) is not { } rejection)
        {
            return null;
        }

        await node.Runtime.ReadBarrierAsync(token);
        var (number, _) = _lookup.FindNamespace(ns);
        return node.Host.Read(engine => engine.Batches.Find(number, name)) is null ? rejection : null;
    }

    // Returns an error if the submission would read a corrupt record. The check doubles the cost of a submission, so it
    // runs only when the store is known to be corrupt.
    private async Task<ApiError?> CheckForCorruptionAsync(string ns, NewJob job)
    {
        var (number, hashKey) = node.Host.Read(
            engine => (engine.Namespaces.TryGetNumber(ns, out var found) ? found : 0, engine.HashKey));
        try
        {
            await _lookup.VerifyIndexedRecordsAsync(JobIds.ComputeIdKey(hashKey, number, job.Id.Span));
            await _lookup.VerifyUniqueKeyRecordsAsync(number, hashKey, job.Spec.Unique);
            return null;
        }
        catch (CorruptRecordException error)
        {
            return ApiErrors.RecordCorrupt(error.Message);
        }
    }

    private async Task<bool> IsDuplicateSubmitAsync(uint ns, HashKey hashKey, NewJob job)
    {
        var name = job.Id.IsEmpty ? default : await _lookup.FindIdIndexRecordAsync(ns, hashKey, job.Id);
        if (name.JobSeq == 0 || name.ContentHash != job.ContentHash)
        {
            return false;
        }

        if (node.Host.Read(engine => engine.Runs.IsLive(name.JobSeq)))
        {
            return true;
        }

        var outcome = await node.RecordReader.ReadOutcomeAsync(name.JobSeq);
        return node.Host.Read(engine => engine.History.MustKeepFinishedJob(outcome));
    }
}
