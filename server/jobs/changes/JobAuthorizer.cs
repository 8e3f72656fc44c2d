using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Checks whether a caller may modify existing jobs by ID.</summary>
internal sealed class JobAuthorizer(Replica node)
{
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
        // A change of jobs that this node has needs no barrier, because a deposed leader cannot commit it. Its outcome
        // is then unknown, though, and a change that runs jobs could not be retried.
        var term = node.Runtime.Term;
        if (!canRunJobs && node.IsLeading && node.Host.Read(engine => engine.Namespaces.TryGetNumber(ns, out _))
            && await ReadAndAuthorizeAsync(caller, ns, ids, canRunJobs, token) is { MayChangeAll: true } local
            && node.IsLeading && node.Runtime.Term == term)
        {
            return (local.Errors, local.Restrictions);
        }

        await node.ReadBarrierAsync(caller, token);
        var (errors, restrictions, _) = await ReadAndAuthorizeAsync(caller, ns, ids, canRunJobs, token);
        return (errors, restrictions);
    }

    private async Task<(ApiError?[] Errors, Restrictions Restrictions, bool MayChangeAll)> ReadAndAuthorizeAsync(
        Caller caller, string ns, IReadOnlyList<string> ids, bool canRunJobs, CancellationToken token)
    {
        var (restrictions, areAllFound) = (caller.GetRestrictions(ns, node.LastJobSeq), true);
        string[] distinctIds = [.. ids.Distinct()];
        var results = await ChangedRecords.ReadEachAsync(
            distinctIds, ChangedRecords.ForNamespace(node, ns).ReadJobsAsync,
            (id, job) =>
            {
                areAllFound &= job.Seq > 0;
                return AuthorizeJob(caller, ns, id, in job, canRunJobs);
            },
            token);
        var errorsById = distinctIds.Zip(results)
            .ToDictionary(static each => each.First, static each => each.Second.Error ?? each.Second.Value);
        var mayChangeAll = areAllFound && errorsById.Values.All(static error => error is null);
        return ([.. ids.Select(id => errorsById[id])], restrictions, mayChangeAll);
    }

    private static ApiError? AuthorizeJob(Caller caller, string ns, string id, in JobRecord job, bool canRunJobs) =>
        job.Seq == 0 ? null
        : !caller.CanSeeJob(in job) ? ApiErrors.FromResultCode(ResultCode.JobNotFound, id)
        : canRunJobs ? caller.CheckCommandRole(ShellJobDetector.HasCommand(job.Spec), ns)
        : null;
}
