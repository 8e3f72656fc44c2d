using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Checks whether a caller may modify existing jobs by ID.</summary>
internal sealed class JobAuthorizer(Replica node)
{
    // A chunk waits for its slowest job. With smaller chunks, a request on a slow disk outlasts the client's attempt.
    private const int JobsPerChunk = 64;

    private readonly JobLookup _jobLookup = new(node);

    /// <summary>
    /// Returns an error for each job that the caller cannot modify, and null for the rest. Also returns the
    /// restrictions that the command must carry, which keep it from applying to a job that does not exist yet.
    /// </summary>
    /// <param name="caller">The caller.</param>
    /// <param name="ns">The jobs' namespace.</param>
    /// <param name="ids">The job IDs, which need not exist.</param>
    /// <param name="canRunJobs">Whether the request can cause the jobs to run.</param>
    /// <param name="token">Cancels the reads.</param>
    public async Task<(ApiError?[] Errors, Restrictions Restrictions)> AuthorizeJobChangesAsync(
        Caller caller, string ns, IReadOnlyList<string> ids, bool canRunJobs, CancellationToken token)
    {
        await node.Runtime.ReadBarrierAsync(token);
        var restrictions = caller.GetRestrictions(ns, node.LastJobSeq);
        var errorsById = new Dictionary<string, ApiError?>(StringComparer.Ordinal);

        // A record can be a thousand times larger than its ID, so read each only once, and one chunk at a time.
        foreach (var chunk in ids.Distinct().Chunk(JobsPerChunk))
        {
            token.ThrowIfCancellationRequested();
            var errors = await Task.WhenAll(chunk.Select(id => AuthorizeJobAsync(caller, ns, id, canRunJobs)));
            foreach (var (id, error) in chunk.Zip(errors))
            {
                errorsById[id] = error;
            }
        }

        return ([.. ids.Select(id => errorsById[id])], restrictions);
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
