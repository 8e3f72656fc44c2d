namespace Sched.Engine;

/// <summary>
/// Stats for a completed hour, day or month. A later record with the same key replaces it, because an hour can repeat
/// after a clock rewind.
/// </summary>
/// <param name="Key">The owner and the period.</param>
/// <param name="ExpiresMs">
/// When the store may drop the record, on <see cref="ClockQueries.SteadyMs"/>; 0 if there is no such record.
/// </param>
/// <param name="SerializedStats">The serialized stats. The layout depends on the owner's kind.</param>
public readonly record struct PeriodRecord(PeriodKey Key, long ExpiresMs, ReadOnlyMemory<byte> SerializedStats);

/// <summary>Identifies one period of a namespace, queue or schedule.</summary>
/// <param name="OwnerKind">The owner's kind.</param>
/// <param name="OwnerId">The ID of the namespace, queue or schedule.</param>
/// <param name="PeriodLength">The period's length.</param>
/// <param name="PeriodIndex">The period's index. Its origin depends on the owner's kind.</param>
public readonly record struct PeriodKey(
    PeriodOwner OwnerKind, long OwnerId, PeriodLength PeriodLength, int PeriodIndex);

public enum PeriodOwner : byte
{
    Namespace = 1,
    Queue = 2,
    Schedule = 3,
}

public enum PeriodLength : byte
{
    Hour = 1,
    Day = 2,
    Month = 3,
}
