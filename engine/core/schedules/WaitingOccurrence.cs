using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// An occurrence that has fired but has not started, because it is not yet due or its schedule is at the concurrency
/// limit. Ordered by schedule, due time and fire time.
/// </summary>
internal readonly record struct WaitingOccurrence(
    long ScheduleId, long FireTimeMs, Ticket Ticket, RunOptionsRow OptionRow, bool IsLate)
    : IComparable<WaitingOccurrence>
{
    public long RunSeq => OptionRow.RunSeq;

    public static WaitingOccurrence CreateLowerBound(long schedule) =>
        new(schedule, long.MinValue, default, default, false);

    public int CompareTo(WaitingOccurrence other) =>
        (ScheduleId, Ticket.Due, FireTimeMs, RunSeq).CompareTo(
            (other.ScheduleId, other.Ticket.Due, other.FireTimeMs, other.RunSeq));
}
