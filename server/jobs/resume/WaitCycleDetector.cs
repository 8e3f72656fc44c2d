using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Finds out whether a job that is about to suspend would wait for itself, through batches, other waits, ordered
/// keys or families. The engine checks only direct targets, because a batch is too large to search within a log entry.
/// </summary>
/// <param name="node">The leader, after a read barrier.</param>
/// <param name="seq">The job that is about to suspend.</param>
internal sealed class WaitCycleDetector(Replica node, long seq)
{
    // The search yields to the node's other work after this many jobs.
    private const int JobsPerStep = 4_096;

    // Enough for the largest batch. Beyond it the search gives up, and a cycle lasts until a timeout or a cancel.
    private const int MaxSteps = 2 * Limits.MaxJobsPerBatch / JobsPerStep;

    // A longer search takes much time and memory, and must not keep the seats that acks need. A small batch takes one
    // step for its jobs and one for what they await.
    private const int StepsBeforeScan = 2;

    private readonly HashSet<WaitTarget> _seen = [];
    private readonly Stack<(WaitTarget Target, long AfterSeq, WaitTarget Origin)> _pending = [];

    /// <summary>Returns one of the targets that cannot finish before the job does; null if there is none.</summary>
    /// <exception cref="ThrottledException">The search is long, and too many scans are waiting.</exception>
    public async Task<WaitTarget?> FindAsync(WaitTarget[] targets, Seat seat, CancellationToken token)
    {
        var batch = new WaitTarget(node.Host.Read(engine => engine.Batches.GetBatchNumberOfRun(seq)), IsBatch: true);
        if (Array.Find(targets, target => target == batch || target == new WaitTarget(seq, IsBatch: false))
            is { Seq: > 0 } own)
        {
            return own;
        }

        return node.Host.Read(MayBePrerequisite) ? await SearchAsync(targets, seat, token) : null;
    }

    /// <summary>Whether any of the job's unfinished children cannot finish before the job does.</summary>
    /// <exception cref="ThrottledException">The search is long, and too many scans are waiting.</exception>
    public async Task<bool> DoChildrenLeadBackAsync(Seat seat, CancellationToken token)
    {
        var children = node.Host.Read<WaitTarget[]>(
            engine => MayBePrerequisite(engine) ? [.. ListChildren(engine, seq)] : []);
        return await SearchAsync(children, seat, token) is not null;
    }

    private static IEnumerable<WaitTarget> ListChildren(JobEngine engine, long parent) =>
        engine.SavedStates.Find(parent) is { GroupCount: > 0 } && engine.Runs.IsLive(parent)
            ? engine.Families.ListAwaitedChildren(parent, Limits.MaxChildrenPerJob)
                .Select(static child => new WaitTarget(child, IsBatch: false))
            : [];

    private bool MayBePrerequisite(JobEngine engine) =>
        engine.Waits.MayBePrerequisite(seq, engine.Batches.GetBatchNumberOfRun(seq));

    private async Task<WaitTarget?> SearchAsync(WaitTarget[] targets, Seat seat, CancellationToken token)
    {
        Array.ForEach(targets, target => Push(target, origin: target));
        for (var step = 0; step < MaxSteps && _pending.Count > 0; step++)
        {
            if (step == StepsBeforeScan)
            {
                await seat.EnterScanClassAsync(token);
            }

            if (node.Host.Read(SearchOneStep) is { } origin)
            {
                return origin;
            }

            await node.Scheduler.YieldAsync();
            token.ThrowIfCancellationRequested();
        }

        return null;
    }

    private WaitTarget? SearchOneStep(JobEngine engine)
    {
        var (jobs, prerequisites) = (new List<long>(), new List<WaitTarget>());
        for (var work = 0; work < JobsPerStep && _pending.TryPop(out var next);)
        {
            jobs.Clear();
            if (!next.Target.IsBatch)
            {
                jobs.Add(next.Target.Seq);
            }
            else if (engine.Batches.ListJobs(next.Target.Seq, next.AfterSeq, deadOnly: false, JobsPerStep, jobs)
                is > 0 and var lastSeq)
            {
                // The batch's jobs may lie far apart, so a short page can have cost as much as a full one.
                _pending.Push(next with { AfterSeq = lastSeq });
                work = JobsPerStep;
            }

            if (jobs.Contains(seq))
            {
                return next.Origin;
            }

            prerequisites.Clear();
            foreach (var job in jobs)
            {
                engine.Waits.ListPrerequisites(job, prerequisites);
                if (next.Target.IsBatch && engine.SavedStates.Find(job) is { GroupCount: > 0 })
                {
                    // One page of a batch can have millions of children, so each parent is searched by itself.
                    prerequisites.Add(new WaitTarget(job, IsBatch: false));
                }
            }

            prerequisites.AddRange(next.Target.IsBatch ? [] : ListChildren(engine, next.Target.Seq));
            prerequisites.ForEach(target => Push(target, next.Origin));
            work += 1 + jobs.Count + prerequisites.Count;
        }

        return null;
    }

    private void Push(WaitTarget target, WaitTarget origin)
    {
        if (_seen.Add(target))
        {
            _pending.Push((target, 0, origin));
        }
    }
}
