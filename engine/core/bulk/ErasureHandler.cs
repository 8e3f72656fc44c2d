namespace Sched.Engine;

/// <summary>
/// Applies the steps of an erasure. The leader decides which records belong to the key, because only it can read their
/// bodies. Jobs, batches and schedule revisions share one series of numbers, so one set of marks holds them all. A
/// sweep goes from the oldest, and so reaches a schedule, batch or parent before its jobs.
/// </summary>
internal sealed class ErasureHandler(
    ApplyContext entry,
    RunTable runs,
    QueueTable queues,
    RunHistory history,
    BatchTable batches,
    BulkMarks marks,
    RunLookup lookup,
    JobMutationHandler jobMutations,
    ScheduleHandler schedules)
{
    /// <summary>Adds each job's result to the counts, and returns the new <see cref="BulkView.Erased"/>.</summary>
    public ErasureCounts MarkOrErase(
        BulkView operation, uint ns, BulkStep step, SortedDictionary<ResultCode, long> counts)
    {
        var (start, erased, seqs) = (operation.StartCommand, operation.Erased, step.Runs[..^step.DeferredRunCount]);
        entry.SpendWorkUnits(seqs.Length);
        if (!operation.IsSweeping)
        {
            foreach (var seq in seqs.Where(seq => seq > 0 && seq <= runs.LastSeq))
            {
                marks.Mark(ns, start.Id, seq);
            }

            return erased;
        }

        foreach (var seq in seqs.Where(seq => marks.Unmark(ns, start.Id, seq)))
        {
            if (start.Restrictions.ForbidsChangingBatch(batches.FindByJob(seq)))
            {
                Count(ResultCode.CommandRoleRequired);
                continue;
            }

            erased = EraseBatch(ns, seq, EraseRevision(ns, seq, erased));
            if (IsJobOf(ns, seq) && jobMutations.Erase(seq) is not ResultCode.Duplicate and var code)
            {
                Count(code);
            }
        }

        var whyOmitted = start.Restrictions.LacksCommandRole ? ResultCode.CommandRoleRequired : ResultCode.JobNotFound;
        if (BulkStep.FindSeq(step.Cursor) is < 0 and var complement)
        {
            (step, whyOmitted) = (step with { Cursor = BulkStep.ToCursor(~complement) }, ResultCode.NotYourKey);
        }

        Array.ForEach(marks.UnmarkOmitted(ns, start.Id, step), _ => Count(whyOmitted));
        return erased;

        void Count(ResultCode code) => counts[code] = counts.GetValueOrDefault(code) + 1;
    }

    private ErasureCounts EraseRevision(uint ns, long seq, ErasureCounts erased) =>
        lookup.FindRevision(seq) is not { } revision || revision.NamespaceId != ns ? erased
        : schedules.EraseRevision(in revision) ? erased with { Schedules = erased.Schedules + 1 }
        : erased with { OldDefinitions = erased.OldDefinitions + 1 };

    private ErasureCounts EraseBatch(uint ns, long seq, ErasureCounts erased) =>
        batches.Index.Find(seq) is { } batch && batch.NamespaceNumber == ns && batches.TryDropFollowUps(batch)
            ? erased with { Batches = erased.Batches + 1 }
            : erased;

    // A job past its retention still counts if a wait, a parent, a batch or an undo keeps it.
    private bool IsJobOf(uint ns, long seq) => lookup.TryGetRunInfo(seq, out var run)
        ? queues[run.QueueId].NamespaceNumber == ns
        : history.IsIdReserved(seq) && queues[lookup.GetReservedOutcome(seq).QueueId].NamespaceNumber == ns;
}
