using FsCheck;
using FsCheck.Fluent;
using Sched.Wheel;

namespace Sched.Tests.Wheel;

public enum WheelVerb
{
    Insert,
    InsertBeside,
    Cancel,
    Reschedule,
    Advance,
    AdvanceToNextDue,
    Restore,
    Sweep,
}

/// <summary>
/// One random operation. Its time is an offset from now, rounded to a unit boundary, plus or minus a millisecond. This
/// covers all tiers and their boundaries, which random times would miss.
/// </summary>
public sealed record WheelOperation(
    WheelVerb Verb, long DistanceMs, long BorderMs, int Beside, int Count, int Units, int Pick, TicketKind Kind,
    bool IsPlain)
{
    public const long MinuteMs = 60_000;
    public const long HourMs = 60 * MinuteMs;
    public const long DayMs = 24 * HourMs;

    /// <summary>The time of the operation, at least <paramref name="earliest"/>.</summary>
    public long Time(long earliest)
    {
        var rounded = (earliest + DistanceMs + BorderMs - 1) / BorderMs * BorderMs;
        return Math.Clamp(rounded + Beside, earliest, Ticket.MaxDue);
    }
}

/// <summary>FsCheck generators for operations.</summary>
public static class WheelArbitraries
{
    private static readonly Gen<long> Distances = Gen.OneOf(
        Within(6),
        Within(5_000),
        Within(3 * WheelOperation.MinuteMs),
        Within(3 * WheelOperation.HourMs),
        Within(70 * WheelOperation.HourMs),
        Within(200 * WheelOperation.DayMs),
        Within(2_000 * WheelOperation.DayMs));

    private static readonly Gen<long> Borders = Gen.Frequency(
        (6, Gen.Constant(1L)),
        (5, Gen.Constant(WheelOperation.MinuteMs)),
        (1, Gen.Constant(WheelOperation.HourMs)),
        (1, Gen.Constant(WheelOperation.DayMs)));

    private static readonly Gen<WheelVerb> Verbs = Gen.Frequency(
        (5, Gen.Constant(WheelVerb.Insert)),
        (3, Gen.Constant(WheelVerb.InsertBeside)),
        (2, Gen.Constant(WheelVerb.Cancel)),
        (1, Gen.Constant(WheelVerb.Reschedule)),
        (3, Gen.Constant(WheelVerb.Advance)),
        (5, Gen.Constant(WheelVerb.AdvanceToNextDue)),
        (2, Gen.Constant(WheelVerb.Restore)),
        (1, Gen.Constant(WheelVerb.Sweep)));

    private static readonly Gen<TicketKind> Kinds = Gen.Frequency(
        (6, Gen.Constant(TicketKind.Job)),
        (2, Gen.Constant(TicketKind.Retry)),
        (1, Gen.Constant(TicketKind.Schedule)));

    public static Arbitrary<WheelOperation> Operation() => Arb.From(
        from verb in Verbs
        from distance in Distances
        from border in Borders
        from beside in Gen.Elements(-1, 0, 0, 1)
        from count in Gen.Elements(1, 1, 2, 8, 40, 200)
        from units in Gen.Elements(0, 1, 2, 3, 7, 50, 100_000)
        from pick in Gen.Choose(0, 1_000_000)
        from kind in Kinds
        from isPlain in Gen.Elements(true, true, false)
        select new WheelOperation(verb, distance, border, beside, count, units, pick, kind, isPlain));

    private static Gen<long> Within(long ms) => Gen.Choose(0, int.MaxValue).Select(x => (long)x * ms / int.MaxValue);
}
