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
    // The search yields to the node's other work after it has looked at this many jobs and prerequisites.
    private const int JobsPerStep = 1_024;

    // Enough for the largest batch, whose jobs are listed and then visited, and for all their prerequisites. Beyond it
    // the search gives up, and a cycle lasts until a timeout or a cancel.
    private const int MaxSteps = ((4 * Limits.MaxJobsPerBatch) + Limits.MaxWaitReferences) / JobsPerStep;

    // A longer search takes much time and memory, and must not keep the seats that acks need. A small batch takes one
    // step to list its jobs and one to visit them.
    private const int StepsBeforeScan = 2;

    private readonly HashSet<WaitTarget> _seen = [];
    private readonly Stack<(WaitTarget Target, long AfterSeq, WaitTarget Origin)> _pending = [];
    private bool _isScan;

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
        var children = node.Host.Read(engine => MayBePrerequisite(engine) ? ListChildren(engine, seq) : []);
        if (children is null)
        {
            await BecomeScanAsync(seat, token);
            await node.Scheduler.YieldAsync();
            children = node.Host.Read(engine => ListChildren(engine, seq))!;
        }

        return await SearchAsync(children, seat, token) is not null;
    }

    // Returns null if the parent has so many children that only a scan may list them.
    private WaitTarget[]? ListChildren(JobEngine engine, long parent)
    {
        var children = engine.SavedStates.Find(parent) is { GroupCount: > 0 } && engine.Runs.IsLive(parent)
            ? engine.Families.ListAwaitedChildren(parent, _isScan ? Limits.MaxChildrenPerJob : JobsPerStep + 1)
            : [];
        return _isScan || children.Count <= JobsPerStep
            ? [.. children.Select(static child => new WaitTarget(child, IsBatch: false))]
            : null;
    }

    private bool MayBePrerequisite(JobEngine engine) =>
        engine.Waits.MayBePrerequisite(seq, engine.Batches.GetBatchNumberOfRun(seq));

    private async Task BecomeScanAsync(Seat seat, CancellationToken token)
    {
        if (!_isScan)
        {
            await seat.EnterScanClassAsync(token);
            _isScan = true;
        }
    }

    private async Task<WaitTarget?> SearchAsync(WaitTarget[] targets, Seat seat, CancellationToken token)
    {
        Array.ForEach(targets, target => Push(target, origin: target));
        for (var step = 0; step < MaxSteps && _pending.Count > 0; step++)
        {
            if (step == StepsBeforeScan)
            {
                await BecomeScanAsync(seat, token);
            }

            // The first step yields too, because hundreds of requests can arrive at once.
            await node.Scheduler.YieldAsync();
            token.ThrowIfCancellationRequested();
            if (node.Host.Read(SearchOneStep) is { } origin)
            {
                return origin;
            }
        }

        return null;
    }

    private WaitTarget? SearchOneStep(JobEngine engine)
    {
        var prerequisites = new List<WaitTarget>();
        for (var work = 0; work < JobsPerStep && _pending.TryPop(out var next);)
        {
            if (next.Target.IsBatch)
            {
                work += PushPageOfBatch(engine, next.Target, next.AfterSeq, next.Origin);
                continue;
            }

            if (next.Target.Seq == seq)
            {
                return next.Origin;
            }

            if (ListChildren(engine, next.Target.Seq) is not { } children)
            {
                _pending.Push(next);
                break;
            }

            prerequisites.Clear();
            engine.Waits.ListPrerequisites(next.Target.Seq, prerequisites);
            prerequisites.AddRange(children);
            foreach (var target in prerequisites)
            {
                Push(target, next.Origin);
            }

            work += 1 + prerequisites.Count;
        }

        return null;
    }

    // Returns the work that it took. The jobs are not remembered as seen, because a batch can have millions.
    private int PushPageOfBatch(JobEngine engine, WaitTarget batch, long afterSeq, WaitTarget origin)
    {
        var jobs = new List<long>();
        var lastSeq = engine.Batches.ListJobs(batch.Seq, afterSeq, deadOnly: false, JobsPerStep, jobs);
        if (lastSeq > 0)
        {
            _pending.Push((batch, lastSeq, origin));
        }

        jobs.ForEach(job => _pending.Push((new WaitTarget(job, IsBatch: false), 0, origin)));

        // The batch's jobs may lie far apart, so a short page can have cost as much as a full one.
        return lastSeq > 0 ? JobsPerStep : 1 + jobs.Count;
    }

    private void Push(WaitTarget target, WaitTarget origin)
    {
        if (_seen.Add(target))
        {
            _pending.Push((target, 0, origin));
        }
    }
}
