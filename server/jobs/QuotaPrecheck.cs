using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Rejects a submission without proposing it if the engine would reject all its jobs for a quota. The log holds a
/// block's common fields once per job, so rejected requests could otherwise fill the disk.
/// </summary>
internal sealed class QuotaPrecheck(Replica node)
{
    /// <summary>The quota that leaves no room for a job; Done if there is room, as far as this node knows.</summary>
    public ResultCode FindFullQuota(string ns, in NewJob job)
    {
        var size = job.Spec.SizeBytesLog2;
        return node.Host.Read(engine => engine.Namespaces.CheckJobQuota(ns, size));
    }

    /// <summary>Gives all jobs of a part their errors, or returns false if the engine must decide.</summary>
    public async ValueTask<bool> TryRejectAsync(Submission submission, List<int> part, CancellationToken token)
    {
        if (part.Count == 0 || FindFullQuota(submission.Namespace, in submission.Specs[part[0]]) == ResultCode.Done)
        {
            return false;
        }

        await node.Runtime.ReadBarrierAsync(token);
        var jobs = submission.GetSpecs(part);
        if (node.Host.Read(engine => ListNames(engine, submission, jobs)) is not { } names
            || Array.Exists(await node.RecordReader.ReadNamesAsync(names), static name => name.JobSeq > 0))
        {
            return false;
        }

        var codes = Array.ConvertAll(jobs, job => FindFullQuota(submission.Namespace, in job));
        if (codes.Contains(ResultCode.Done))
        {
            return false;
        }

        foreach (var (position, code) in part.Zip(codes))
        {
            submission.Reject(position, code);
        }

        return true;
    }

    // The IDs and unique keys by which the jobs could repeat or replace others. Null if another rule may answer first.
    private static NameKey[]? ListNames(JobEngine engine, Submission submission, NewJob[] jobs) =>
        !engine.Namespaces.TryGetNumber(submission.Namespace, out var ns) || Array.Exists(jobs, job =>
            job is { Dependencies: not null } or { Spec.Unique.Version: not 0 } or { BatchName.IsEmpty: false }
            || engine.Namespaces.HasAnswer(ns, submission.Call, in job))
            ? null
            :
            [
                .. jobs.Where(static job => !job.Id.IsEmpty)
                    .Select(job => JobIds.ComputeIdKey(engine.HashKey, ns, job.Id.Span)),
                .. jobs.Select(static job => job.Spec.Unique).OfType<UniqueRule>()
                    .Select(rule => JobIds.HashUniqueKey(engine.HashKey, ns, rule.Key.Span)).Distinct(),
            ];
}
