using Sched.Engine;
using Sched.Server.Membership;
using Sched.Server.Storage;

namespace Sched.Server.Jobs;

/// <summary>Checks whether a caller may modify existing jobs by ID.</summary>
internal sealed class JobAuthorizer(Replica node)
{
    // The maximum number of concurrent job lookups. It is enough to keep the store's readers busy, but small enough
    // that payload reads for dispatch do not queue up behind them.
    private const int ConcurrentLookupsMax = 4 * StoreReaders.ReadersMax;

    private readonly JobLookup _lookup = new(node);

    /// <summary>
    /// Returns an error for each job that the caller cannot modify, and null for the rest. Also returns the
    /// restrictions that the command must carry, which keep it from applying to a job that does not exist yet.
    /// </summary>
    /// <param name="caller">The caller.</param>
    /// <param name="space">The jobs' namespace.</param>
    /// <param name="ids">The job IDs, which need not exist.</param>
    /// <param name="runs">Whether the request can cause the jobs to run.</param>
    /// <param name="token">Cancels the wait for the read barrier.</param>
    public async Task<(ApiError?[] Errors, Restrictions Restrictions)> AuthorizeAsync(
        Caller caller, string space, IReadOnlyList<string> ids, bool runs, CancellationToken token)
    {
        await node.Runtime.BarrierAsync(token);
        var restrictions = caller.RestrictionsIn(space, node.LastSeq);
        var faults = new List<ApiError?>(ids.Count);
        foreach (var some in ids.Chunk(ConcurrentLookupsMax))
        {
            faults.AddRange(await Task.WhenAll(some.Select(id => ValidateAsync(caller, space, id, runs))));
        }

        return ([.. faults], restrictions);
    }

    private async Task<ApiError?> ValidateAsync(Caller caller, string space, string id, bool runs)
    {
        try
        {
            var job = await _lookup.FindForChangeAsync(space, id);
            return job.Seq == 0 ? null
                : !caller.Sees(in job) ? ApiErrors.Of(ResultCode.JobNotFound, id)
                : runs ? caller.RunError(ShellJobDetector.Has(job.Spec), space)
                : null;
        }
        catch (CorruptRecordException error)
        {
            return ApiErrors.RecordCorrupt(error.Message);
        }
    }
}
