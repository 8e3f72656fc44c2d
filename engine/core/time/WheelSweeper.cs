using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// Removes cancelled and replaced tickets from the wheel; otherwise they use memory until they are due.
/// </summary>
internal sealed class WheelSweeper(RunTable runs, ScheduleTable schedules)
{
    // Allow this many extra stale tickets (1 MiB) before sweeping, so that a small wheel is never swept.
    private const int MaxSurplusTickets = 65_536;

    // Detects duplicate tickets in the bucket being swept.
    private DuplicateTickets? _duplicateDetector;

    /// <summary>Sweeps some buckets if the wheel has far more tickets than its jobs and schedules need.</summary>
    public void SweepIfTooManyStaleTickets()
    {
        if (runs.TimingWheel.SweepableCount > (2 * (runs.LiveSeqs.Count + schedules.MaxTimerCount)) + MaxSurplusTickets)
        {
            runs.TimingWheel.Sweep(IsTicketNeeded, OnBucketSwept);
        }
    }

    private bool IsTicketNeeded(in Ticket ticket)
    {
        // A job without a row has never been changed, so its ticket cannot be stale.
        if (ticket.Kind is not (TicketKind.Schedule or TicketKind.DoneBackfill) && !runs.TryGetSlot(ticket.Seq, out _))
        {
            return true;
        }

        var isCurrent = ticket.Kind switch
        {
            TicketKind.Schedule => schedules.NeedsTimer(ticket.Seq, ticket.Due),
            TicketKind.DoneBackfill => schedules.TryGetSlot(ticket.Seq, out _),
            TicketKind.StartDeadline => runs.StartDeadlines.IsTimerCurrent(in ticket),
            _ => runs.IsWheelTicketValid(in ticket),
        };
        return isCurrent && (_duplicateDetector ??= new DuplicateTickets()).TryAdd(in ticket);
    }

    private void OnBucketSwept()
    {
        _duplicateDetector?.Dispose();
        _duplicateDetector = null;
    }
}
