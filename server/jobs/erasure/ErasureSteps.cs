using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>Builds the next step of an erasure.</summary>
internal sealed class ErasureSteps(Replica node, BulkView erasure, int maxJobs)
{
    private string Namespace => erasure.StartCommand.Namespace;

    public Task<BulkStep> NextAsync()
    {
        var matcher = new ErasureMatcher(
            node, erasure, node.Host.Read(engine => RequestDefaults.GetNamespaceId(engine, Namespace)));
        return erasure.IsSweeping ? SweepAsync(matcher) : SearchAsync(matcher);
    }

    private async Task<BulkStep> SearchAsync(ErasureMatcher matcher)
    {
        var (matches, next) = await new ErasureSearch(node, erasure, matcher, maxJobs).FindNextAsync();
        if (next is null && matches.Length == 0 && ListMarked(1).Length == 0)
        {
            await PrepareEndAsync();
        }

        return new BulkStep(erasure.Number, erasure.AppliedStepCount + 1, matches, next?.ToBytes() ?? []);
    }

    // The caller retries after an exception.
    private async Task PrepareEndAsync()
    {
        if (node.IsStoreCorrupt)
        {
            throw new InvalidOperationException(
                "This node has a corrupt record, so the erasure may have missed data. Stop the erasure, and repeat it "
                    + "once a healthy node leads.");
        }

        if (erasure.ChangedJobCount > 0)
        {
            await QuotedErrors.RemoveAsync(node, Namespace);
        }
    }

    // The records are read here, so that the step can leave out those that are corrupt, which would stop the nodes.
    private async Task<BulkStep> SweepAsync(ErasureMatcher matcher)
    {
        var (runs, bytes, work, lastSeq) = (new List<long>(), 0, 0L, 0L);
        bool? areOfOtherKey = null;
        bool HasRoom() => bytes < BulkSearch.MaxBytesPerStep && work < maxJobs;
        foreach (var seqs in ListMarked(maxJobs).Chunk(BulkSearch.JobsPerRead).TakeWhile(_ => HasRoom()))
        {
            var areLive = node.Host.Read(engine => Array.ConvertAll(seqs, engine.Runs.IsLive));
            var outcomes = await node.RecordReader.ReadOutcomesAsync(seqs);
            var records = await node.RecordReader.ReadJobsAsync(seqs);
            for (var i = 0; i < seqs.Length && HasRoom(); i++)
            {
                // A step has only one reason for the records that it leaves out.
                var canRun = areLive[i] || outcomes[i].State is RunState.Dead or RunState.Unknown;
                var isOfOtherKey = (areLive[i] || !outcomes[i].IsDeleted)
                    && (await matcher.BelongsToOtherKeyAsync(records[i])
                        || (canRun && records[i].Seq > 0 && await matcher.ServesOtherKeysAsync(records[i])));
                if ((areOfOtherKey ??= isOfOtherKey) != isOfOtherKey)
                {
                    return CreateStep();
                }

                var isWhole = records[i].Seq > 0
                    && (areLive[i] || outcomes[i].Seq > 0 || records[i].ScheduleTemplate is not null);
                if ((isWhole || !node.IsStoreCorrupt) && !(records[i].Seq > 0 && matcher.IsForbidden(records[i])))
                {
                    runs.Add(seqs[i]);
                    (bytes, work) = (bytes + records[i].Spec.Body.Length, work + 1 + CountScheduleRuns(records[i]));
                }

                lastSeq = seqs[i];
            }
        }

        return CreateStep();

        BulkStep CreateStep() => areOfOtherKey == true
            ? BulkStep.LeaveToOtherKey(erasure.Number, erasure.AppliedStepCount + 1, lastSeq)
            : BulkStep.Sweep(erasure.Number, erasure.AppliedStepCount + 1, [.. runs], lastSeq);
    }

    // The engine deletes a schedule with all its runs in one log entry.
    private long CountScheduleRuns(JobRecord record) => record.ScheduleTemplate is not null
        && node.Host.Read(engine => engine.Schedules.Find(record.NamespaceId, record.Id.Span)) is { } schedule
            ? schedule.LiveRunSeqs.Count + schedule.WaitingOccurrenceCount
            : 0;

    private long[] ListMarked(int maxCount) =>
        node.Host.Read(engine => engine.BulkOperations.ListMarked(Namespace, erasure.StartCommand.Id, maxCount));
}
