using Sched.Wheel;

namespace Sched.Engine;

/// <summary>The undo of a bulk cancellation.</summary>
internal sealed partial class JobMutationHandler
{
    /// <summary>Makes a cancelled job live again. Its bytes still count toward the quota, so they always fit.</summary>
    public ResultCode Restore(in UndoRow cancelled)
    {
        var (job, outcome) = (lookup.GetJobRecord(cancelled.Seq), lookup.GetReservedOutcome(cancelled.Seq));
        var ns = queues.GetNamespace(job.NamespaceId);
        if (runs.IsFull || ns.UsedQuotaJobs >= ns.Quotas.Jobs)
        {
            return runs.IsFull ? ResultCode.TooManyJobs : ResultCode.JobQuota;
        }

        var code = AcquireQueueAndPolicy(in job, outcome.QueueId, out var queue, out var policy);
        if (code != ResultCode.Done)
        {
            return code;
        }

        // From here on the restore cannot fail.
        history.InvalidateCancellation(in outcome);
        transitions.MarkLive(in job, queues[queue], policy);
        var ticket = Ticket.Create(
            job.Seq, queue, cancelled.DueMs, job.Spec.Priority, job.Spec.SizeBytesLog2, TicketKind.Retry,
            job.HasDefaultOptions);
        runs.LateRuns.Add(job.Seq, cancelled.LatenessMs);
        EnqueueRestoredRun(in ticket, cancelled.FirstDueMs, cancelled.DueClockEra);
        return ResultCode.Done;
    }

    private void EnqueueRestoredRun(in Ticket ticket, long firstDueMs, int dueClockEra)
    {
        var wasImmediate = dueClockEra == RunRow.ImmediateDueEraMarker;
        var dueMs = wasImmediate ? Math.Min(ticket.Due, entry.ClockMs) : ticket.Due;

        // The same due time makes a run's stale ticket valid again, if it still exists. Only some of a key's jobs would
        // then get their old places back, and overtake the others.
        dueMs = ready.Lines.HasOrderedKey(in ticket) ? Math.Min(dueMs + 1, Limits.MaxDueMs) : dueMs;

        // An overdue run passes through the wheel if that may still hold an earlier run.
        var state = dueMs > runs.TimingWheel.Time ? RunState.Scheduled : RunState.Ready;
        var slot = runs.AddRow(ticket.At(dueMs), state);
        ref var restored = ref runs.EditRow(slot);
        restored.FirstDueMs = Math.Min(firstDueMs, restored.FirstDueMs);
        restored.DueClockEra = wasImmediate && state == RunState.Ready ? RunRow.ImmediateDueEraMarker
            : wasImmediate || dueClockEra == entry.ClockEra ? entry.ClockEra
            : RunRow.AbsoluteDueEraMarker;
        transitions.EnqueueRun(slot);
        runs.StartDeadlines.SetTimer(slot);
    }
}
