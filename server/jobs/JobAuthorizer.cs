using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Storage;

namespace Sched.Server.Jobs;

/// <summary>Checks whether a caller may modify existing jobs by ID.</summary>
internal sealed class JobAuthorizer(Replica node)
{
    // The maximum number of concurrent job lookups. It is enough to keep the store's readers busy, but small enough
    // that payload reads for dispatch do not queue up behind them.
    private const int MaxConcurrentLookups = 4 * StoreReaders.MaxReaders;

    private readonly JobLookup _jobLookup = new(node);

    /// <summary>
    /// Returns an error for each job that the caller cannot modify, and null for the rest. Also returns the
    /// restrictions that the command must carry, which keep it from applying to a job that does not exist yet.
    /// </summary>
    /// <param name="caller">The caller.</param>
    /// <param name="ns">The jobs' namespace.</param>
    /// <param name="ids">The job IDs, which need not exist.</param>
    /// <param name="canRunJobs">Whether the request can cause the jobs to run.</param>
    /// <param name="token">Cancels the wait for the read barrier.</param>
    public async Task<(ApiError?[] Errors, Restrictions Restrictions)> AuthorizeJobChangesAsync(
        Caller caller, string ns, IReadOnlyList<string> ids, bool canRunJobs, CancellationToken token)
    {
        await node.Runtime.ReadBarrierAsync(token);
        var restrictions = caller.GetRestrictions(ns, node.LastJobSeq);
        var errors = new List<ApiError?>(ids.Count);
        foreach (var chunk in ids.Chunk(MaxConcurrentLookups))
        {
            errors.AddRange(await Task.WhenAll(chunk.Select(id => AuthorizeJobAsync(caller, ns, id, canRunJobs))));
        }

        return ([.. errors], restrictions);
    }

    private async Task<ApiError?> AuthorizeJobAsync(Caller caller, string ns, string id, bool canRunJobs)
    {
        try
        {
            var job = await _jobLookup.FindAndVerifyRecordAsync(ns, id);
            return job.Seq == 0 ? null
                : !caller.CanSeeJob(in job) ? ApiErrors.FromResultCode(ResultCode.JobNotFound, id)
                : canRunJobs ? caller.CheckCommandRole(ShellJobDetector.HasCommand(job.Spec), ns)
                : null;
        }
        catch (CorruptRecordException error)
        {
            return ApiErrors.RecordCorrupt(error.Message);
        }
    }
}
