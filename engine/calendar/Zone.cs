namespace Sched.Calendar;

/// <summary>
/// A time zone, stored as a table of segments (periods with a constant UTC offset). A grid of 97-day cells indexes the
/// table, so finding an instant's segment takes one or two steps.
/// </summary>
internal sealed class Zone
{
    // A grid cell covers 2^23 seconds, or 97 days. That is shorter than most segments, so lookups are fast, yet 866
    // cells cover all supported years.
    private const int GridCellSecondsLog2 = 23;

    private readonly long[] _segmentStarts;
    private readonly int[] _segmentOffsets;
    private readonly ushort[] _segmentByGridCell;

    /// <param name="starts">Start of each segment in Unix seconds, ascending. The first must be before 1970.</param>
    /// <param name="offsets">
    /// UTC offset of each segment in seconds. Adjacent segments must have different offsets.
    /// </param>
    public Zone(long[] starts, int[] offsets)
    {
        if (!AreSegmentsValid(starts, offsets))
        {
            throw new CalendarException(
                CalendarError.CorruptZones, "", 0, "A time zone has two offset changes that are too close together.");
        }

        (_segmentStarts, _segmentOffsets) = (starts, offsets);
        _segmentByGridCell = new ushort[(int)(Limits.EndUnixSeconds >> GridCellSecondsLog2) + 1];
        for (var (cell, segment) = (0, 0); cell < _segmentByGridCell.Length; cell++)
        {
            while (segment + 1 < starts.Length && starts[segment + 1] <= (long)cell << GridCellSecondsLog2)
            {
                segment++;
            }

            _segmentByGridCell[cell] = (ushort)segment;
        }
    }

    public int SegmentCount => _segmentOffsets.Length;

    /// <summary>Start of a segment in Unix seconds; <see cref="long.MinValue"/> for the first.</summary>
    public long SegmentStart(int segment) => _segmentStarts[segment];

    /// <summary>End of a segment in Unix seconds; <see cref="long.MaxValue"/> for the last.</summary>
    public long SegmentEnd(int segment) =>
        segment + 1 < _segmentStarts.Length ? _segmentStarts[segment + 1] : long.MaxValue;

    public int SegmentOffset(int segment) => _segmentOffsets[segment];

    /// <summary>
    /// Change of the offset at the segment's start, in seconds. Positive: the clock is set forward. Negative: it is set
    /// back.
    /// </summary>
    public int OffsetChangeAtStart(int segment) =>
        segment == 0 ? 0 : _segmentOffsets[segment] - _segmentOffsets[segment - 1];

    public int OffsetChangeAtEnd(int segment) =>
        segment + 1 == _segmentOffsets.Length ? 0 : _segmentOffsets[segment + 1] - _segmentOffsets[segment];

    public int SegmentAt(long instant)
    {
        if (instant < 0)
        {
            return 0;
        }

        var cell = Math.Min(instant >> GridCellSecondsLog2, _segmentByGridCell.Length - 1);
        int segment = _segmentByGridCell[cell];
        while (segment + 1 < _segmentStarts.Length && _segmentStarts[segment + 1] <= instant)
        {
            segment++;
        }

        return segment;
    }

    public int OffsetAt(long instant) => _segmentOffsets[SegmentAt(instant)];

    public bool HasSameSegments(Zone other) =>
        _segmentStarts.AsSpan().SequenceEqual(other._segmentStarts)
        && _segmentOffsets.AsSpan().SequenceEqual(other._segmentOffsets);

    /// <summary>
    /// Checks that each segment is longer than the clock changes at its ends, so that no local time occurs three times
    /// and no two changes overlap. In real data the shortest segment is 167 hours and the largest change is 24 hours.
    /// </summary>
    private static bool AreSegmentsValid(long[] starts, int[] offsets)
    {
        if (starts.Length == 0 || starts.Length != offsets.Length || starts.Length > ushort.MaxValue)
        {
            return false;
        }

        for (var i = 0; i < offsets.Length; i++)
        {
            var jumps = (i > 0 ? Math.Abs(offsets[i] - offsets[i - 1]) : 0)
                + (i + 1 < offsets.Length ? Math.Abs(offsets[i + 1] - offsets[i]) : 0);
            var isLong = i == 0 || i + 1 == offsets.Length || starts[i + 1] - starts[i] > jumps;
            if (Math.Abs(offsets[i]) > Limits.MaxUtcOffsetSeconds || !isLong || (i > 1 && starts[i] <= starts[i - 1]))
            {
                return false;
            }
        }

        return true;
    }
}
