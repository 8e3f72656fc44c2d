using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Finds out whether a job that is about to suspend would wait for itself, through batches, other waits or ordered
/// keys. The engine checks only the direct targets, because a batch is too large to search within a log entry.
/// </summary>
/// <param name="node">The leader, after a read barrier.</param>
/// <param name="seq">The job that is about to suspend.</param>
internal sealed class WaitCycleDetector(Replica node, long seq)
{
    // The search yields to the node's other work after this many jobs.
    private const int JobsPerStep = 4_096;

    // Enough for the largest batch. Beyond it the search gives up, and a cycle ends at the suspension's timeout.
    private const int MaxSteps = 2 * Limits.MaxJobsPerBatch / JobsPerStep;

    // A longer search takes much time and memory, and must not keep the seats that acks need. A small batch takes one
    // step for its jobs and one for what they await.
    private const int StepsBeforeScan = 2;

    private readonly HashSet<WaitTarget> _seen = [];
    private readonly Stack<(WaitTarget Target, long AfterSeq)> _pending = [];

    /// <summary>Whether any of the targets cannot finish before the job does.</summary>
    /// <exception cref="ThrottledException">The search is long, and too many scans are waiting.</exception>
    public async Task<bool> LeadsBackAsync(IEnumerable<WaitTarget> targets, Seat seat, CancellationToken token)
    {
        if (!node.Host.Read(engine => engine.Waits.MayBePrerequisite(seq, engine.Batches.GetBatchNumberOfRun(seq))))
        {
            return false;
        }

        Push(targets);
        for (var step = 0; step < MaxSteps && _pending.Count > 0; step++)
        {
            if (step == StepsBeforeScan)
            {
                await seat.EnterScanClassAsync(token);
            }

            if (node.Host.Read(SearchOneStep))
            {
                return true;
            }

            await Task.Yield();
            token.ThrowIfCancellationRequested();
        }

        return false;
    }

    private bool SearchOneStep(JobEngine engine)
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
                _pending.Push((next.Target, lastSeq));
                work = JobsPerStep;
            }

            if (jobs.Contains(seq))
            {
                return true;
            }

            prerequisites.Clear();
            jobs.ForEach(job => engine.Waits.ListPrerequisites(job, prerequisites));
            Push(prerequisites);
            work += 1 + jobs.Count + prerequisites.Count;
        }

        return false;
    }

    private void Push(IEnumerable<WaitTarget> targets)
    {
        foreach (var target in targets.Where(_seen.Add))
        {
            _pending.Push((target, 0));
        }
    }
}
