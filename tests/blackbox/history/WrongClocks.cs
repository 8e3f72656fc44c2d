using Google.Protobuf.WellKnownTypes;

namespace Sched.Tests.BlackBox;

/// <summary>
/// When cluster time may have been wrong, according to <c>docs/concepts/clocks.md</c>: from the moment that a majority
/// of the clocks was wrong, until twice the error after a majority responded again with correct clocks.
/// </summary>
internal sealed class WrongClocks(IReadOnlyList<InjectedFault> faults)
{
    // Cluster time corrects a smaller error by slowing down, so that its timestamps stay in order.
    private static readonly TimeSpan MaxErrorWithoutSetBack = TimeSpan.FromMinutes(10);

    private readonly Period[] _periods =
    [
        .. from fault in faults
           let error = fault.ClockError.Duration()
           where error > TimeSpan.Zero
           select new Period(fault.From, faults.Max(static each => each.To) + (2 * error), error),
    ];

    /// <summary>The first true time from this one at which cluster time may be wrong; else the maximum value.</summary>
    public DateTimeOffset RightUntil(DateTimeOffset from) => _periods.Where(period => from < period.To)
        .Select(period => period.From > from ? period.From : from).DefaultIfEmpty(DateTimeOffset.MaxValue).Min();

    /// <summary>Whether cluster time may have been wrong between two true times.</summary>
    public bool WereWrong(DateTimeOffset from, DateTimeOffset to) => RightUntil(from) <= to;

    /// <summary>How wrong a timestamp of the cluster may be.</summary>
    public TimeSpan ErrorOf(DateTimeOffset timestamp) => _periods.Where(period => period.MayStamp(timestamp, timestamp))
        .Select(static period => period.Error).DefaultIfEmpty().Max();

    /// <summary>Whether time may have been set back between timestamps, so that their order proves nothing.</summary>
    public bool MayReorder(params Timestamp?[] timestamps) => Array.Exists(
        _periods,
        period => period.Error > MaxErrorWithoutSetBack
            && period.MayStamp(timestamps.Min()!.ToDateTimeOffset(), timestamps.Max()!.ToDateTimeOffset()));

    private sealed record Period(DateTimeOffset From, DateTimeOffset To, TimeSpan Error)
    {
        // Whether the cluster can have issued a timestamp in this range during the period.
        public bool MayStamp(DateTimeOffset min, DateTimeOffset max) => From - Error <= max && min <= To + Error;
    }
}
