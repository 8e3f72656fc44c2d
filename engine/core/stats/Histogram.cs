using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Sched.Engine;

/// <summary>A histogram of durations.</summary>
public record struct Histogram
{
    /// <summary>The upper bound of each bucket, in ms. The last bucket is unbounded.</summary>
    public static ReadOnlySpan<long> BucketBoundsMs =>
        [10, 50, 250, 1_000, 5_000, 20_000, 60_000, 300_000, 1_200_000, 3_600_000, 14_400_000];

    private HistogramCounts _bucketCounts;

    /// <summary>The sum of all durations, in the caller's unit.</summary>
    public long DurationSum { get; private set; }

    /// <summary>The count in each bucket, including a final overflow bucket.</summary>
    [UnscopedRef]
    public readonly ReadOnlySpan<long> BucketCounts => _bucketCounts;

    public readonly long SampleCount
    {
        get
        {
            long count = 0;
            foreach (var each in BucketCounts)
            {
                count += each;
            }

            return count;
        }
    }

    /// <summary>
    /// The upper bound, in ms, of the bucket that contains the given percentile; 0 if there are no samples.
    /// </summary>
    /// <param name="percent">The percentile, for example 50 for the median.</param>
    public readonly long GetPercentileMs(int percent)
    {
        var (count, cumulativeCount) = (SampleCount, 0L);
        for (var i = 0; i < BucketBoundsMs.Length; i++)
        {
            cumulativeCount += BucketCounts[i];
            if (cumulativeCount * 100 >= count * percent)
            {
                return count == 0 ? 0 : BucketBoundsMs[i];
            }
        }

        return BucketBoundsMs[^1];
    }

    public readonly bool Equals(Histogram other) =>
        DurationSum == other.DurationSum && BucketCounts.SequenceEqual(other.BucketCounts);

    public override readonly int GetHashCode() => DurationSum.GetHashCode();

    /// <param name="ms">The duration in ms, which selects the bucket.</param>
    /// <param name="duration">The same duration, in the unit that <see cref="DurationSum"/> uses.</param>
    /// <param name="samples">The number of samples with this duration.</param>
    internal void Add(long ms, long duration, int samples = 1)
    {
        var bucket = 0;
        while (bucket < BucketBoundsMs.Length && ms > BucketBoundsMs[bucket])
        {
            bucket++;
        }

        _bucketCounts[bucket] += samples;
        DurationSum = Math.Min(DurationSum, long.MaxValue - (duration * samples)) + (duration * samples);
    }
}

[InlineArray(12)]
internal struct HistogramCounts
{
    private long _element0;
}
