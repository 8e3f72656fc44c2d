namespace Sched.Engine;

/// <summary>
/// A fencing token that identifies a lease. A later lease of the same run always has a greater token, so a database can
/// reject writes from a worker that lost its lease. Tokens have at most 52 bits, to fit in a JavaScript number.
/// </summary>
public readonly record struct FencingToken(long Value) : IComparable<FencingToken>
{
    private const int MaxValueBits = 52;

    /// <summary>No lease, or a lease that was revoked.</summary>
    public static FencingToken None => default;

    public bool IsNone => Value == 0;

    public static FencingToken Create(long value)
    {
        Invariant.Holds(value is > 0 and < (1L << MaxValueBits));
        return new FencingToken(value);
    }

    public FencingToken Plus(int count) => new(Value + count);

    public int CompareTo(FencingToken other) => Value.CompareTo(other.Value);

    public static bool operator <(FencingToken left, FencingToken right) => left.Value < right.Value;
    public static bool operator >(FencingToken left, FencingToken right) => left.Value > right.Value;
    public static bool operator <=(FencingToken left, FencingToken right) => left.Value <= right.Value;
    public static bool operator >=(FencingToken left, FencingToken right) => left.Value >= right.Value;

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>The ID of a worker's session. It is random, so that no other client can guess it.</summary>
public readonly record struct SessionId(ulong High, ulong Low);

/// <summary>
/// The cluster's secret key for hashing IDs. Keeping it secret prevents clients from crafting IDs that collide.
/// </summary>
public readonly record struct HashKey(ulong Low, ulong High);

/// <summary>
/// The store key of a <see cref="NameRecord"/>: 128 bits with the top bit set. The next bit is set if the job ID
/// belongs to a series of consecutive IDs (<see cref="JobIds"/>). In that case the low bits hold the ID's position in
/// the series, and the other bits are the same for all IDs in the series.
/// </summary>
public readonly record struct NameKey(ulong High, ulong Low)
{
    private const int PositionMask = (1 << JobIds.SeriesPositionBits) - 1;

    public bool IsInSeries => High >> 62 == 3;

    /// <summary>The position of this ID in its series of consecutive job IDs.</summary>
    public int PositionInSeries => (int)(Low & PositionMask);

    /// <summary>Returns the key at the given position in the same series of job IDs.</summary>
    public NameKey WithPosition(int position) => new(High, (Low & ~(ulong)PositionMask) | (uint)position);

    /// <summary>
    /// Returns this key's position minus the other key's position, or null if they belong to different ID series.
    /// </summary>
    public int? DistanceFrom(NameKey other) =>
        WithPosition(0) == other.WithPosition(0) ? PositionInSeries - other.PositionInSeries : null;
}
