using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Sched.Engine;

/// <summary>
/// Cumulative stats of a queue or namespace. Counters only grow, so the stats for an hour are the values at its end
/// minus the values at its start.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
public record struct JobStats
{
    internal WorkCounts MutableCounts;
    internal Histogram StartDelayHistogram;
    internal Histogram RunTimeHistogram;

    public readonly WorkCounts Counts => MutableCounts;

    /// <summary>The delay between each attempt's due time and its start. The sum is in ms.</summary>
    public readonly Histogram StartDelays => StartDelayHistogram;

    /// <summary>Durations of successful handlers. The sum is in microseconds.</summary>
    public readonly Histogram RunTimesUs => RunTimeHistogram;

    /// <summary>All fields, as 64-bit integers.</summary>
    [UnscopedRef]
    internal Span<long> FieldsAsInt64Span => MemoryMarshal.Cast<JobStats, long>(new Span<JobStats>(ref this));

    internal readonly JobStats Subtract(in JobStats earlier)
    {
        var (difference, before) = (this, earlier);
        for (var i = 0; i < difference.FieldsAsInt64Span.Length; i++)
        {
            difference.FieldsAsInt64Span[i] -= before.FieldsAsInt64Span[i];
        }

        return difference;
    }
}
