using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// An occurrence that has fired but has not started, because it is not yet due or its schedule is at the concurrency
/// limit. Ordered by schedule, due time and fire time.
/// </summary>
internal readonly record struct WaitingOccurrence(
    long Schedule, long FireTimeMs, Ticket Ticket, RunOptionsRow OptionRow, bool IsLate)
    : IComparable<WaitingOccurrence>
{
    public long Seq => OptionRow.Seq;

    public static WaitingOccurrence FirstOf(long schedule) => new(schedule, long.MinValue, default, default, false);

    public int CompareTo(WaitingOccurrence other) =>
        (Schedule, Ticket.Due, FireTimeMs, Seq).CompareTo(
            (other.Schedule, other.Ticket.Due, other.FireTimeMs, other.Seq));
}
