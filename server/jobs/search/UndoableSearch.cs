using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// The last part of the search of a cancel or a delete. It finds the cancelled jobs that an undo could bring back, and
/// that match the filter as they are or as they would be restored. Its cursor is a sequence number.
/// </summary>
internal static class UndoableSearch
{
    private const int MaxJobsScannedPerStep = 16_384;

    /// <summary>
    /// Whether an operation needs this part. One that has changed jobs during its search, before the upgrade to marks,
    /// would find its own.
    /// </summary>
    public static bool IsNeeded(JobEngine engine, BulkView operation, JobCondition condition) =>
        engine.Rules.MarksBeforeSweep && operation is { StartCommand.Change.IsRemoval: true, ChangedJobCount: 0 }
        && condition is { BatchId: null, WorkerName: "" }
        && engine.BulkOperations.HasUndoableJobs(condition.NamespaceId);

    public static async Task<BulkStep> NextAsync(Replica node, BulkView operation, JobCondition condition, int maxJobs)
    {
        var (seqs, lastSeq) = (new List<long>(), BulkStep.FindSeq(operation.SearchCursor)!.Value);
        var nowMs = node.Host.Read(engine =>
        {
            for (var left = MaxJobsScannedPerStep; left > 0 && seqs.Count < maxJobs; left--)
            {
                (lastSeq, var ns) = engine.BulkOperations.FindNextUndoable(lastSeq);
                if (lastSeq == 0)
                {
                    break;
                }

                seqs.AddRange(ns == condition.NamespaceId ? [lastSeq] : []);
            }

            return engine.Clock.NowMs;
        });
        var outcomes = seqs.Count == 0 ? [] : await node.RecordReader.ReadOutcomesAsync([.. seqs]);
        var outcomesBySeq = outcomes.Where(static each => each.Seq > 0).ToDictionary(static each => each.Seq);
        var matches = await node.RecordReader.SelectJobsAsync(outcomesBySeq.Keys, Matches);
        return new BulkStep(
            operation.Number, operation.AppliedStepCount + 1, [.. seqs.Where(matches.GetValueOrDefault)],
            lastSeq == 0 ? default : BulkStep.ToCursor(lastSeq));

        bool Matches(JobRecord job)
        {
            if (node.Host.Read(engine => engine.BulkOperations.FindUndoableDueMs(job.Seq)) is not { } dueMs)
            {
                return false;
            }

            var cancelled = new FoundJob(job, default, outcomesBySeq[job.Seq], default, null);
            var restored = default(RunView) with
            {
                State = dueMs > nowMs ? RunState.Scheduled : RunState.Ready,
                QueueNumber = cancelled.QueueId,
            };
            return condition.Matches(in cancelled) || condition.Matches(cancelled with { UnfinishedRun = restored });
        }
    }
}
