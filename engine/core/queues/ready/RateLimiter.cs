using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// An integer GCRA rate limiter. Each lease advances the time at which the full burst is available by one emission
/// interval. Rounding lowers the rate, never raises it.
/// </summary>
internal struct RateLimiter
{
    private const int FractionBits = 20;

    // A throttled limiter waits until it can grant 10 ms worth of leases at a time. Otherwise, at high rates, each
    // lease would need its own log entry.
    private const long PermitBatchWindowMs = 10;

    /// <summary>When the full burst is available again, in units of 2⁻²⁰ ms.</summary>
    public long BucketFullAtFixedPoint;

    /// <summary>Whether this many leases are allowed now.</summary>
    public readonly bool CanAcquire(in Rate rate, long nowMs, int count = 1) =>
        !rate.IsSet
        || Math.Max(0, BucketFullAtFixedPoint - (nowMs << FractionBits))
            <= (rate.Burst - count) * GetEmissionInterval(in rate);

    public void ConsumePermits(in Rate rate, long nowMs, int count = 1)
    {
        if (rate.IsSet)
        {
            BucketFullAtFixedPoint =
                Math.Max(BucketFullAtFixedPoint, nowMs << FractionBits) + (count * GetEmissionInterval(in rate));
        }
    }

    /// <summary>
    /// Changes the rate. Capacity that was already consumed stays consumed, up to one full burst at the new rate.
    /// </summary>
    public void ChangeRate(in Rate rate, long nowMs) => BucketFullAtFixedPoint = rate.IsSet
        ? Math.Min(BucketFullAtFixedPoint, (nowMs << FractionBits) + (rate.Burst * GetEmissionInterval(in rate)))
        : 0;

    /// <summary>When a throttled queue or key should be checked again.</summary>
    public readonly long GetNextAllowedMs(in Rate rate)
    {
        var interval = GetEmissionInterval(in rate);
        var batchSize = Math.Clamp((PermitBatchWindowMs << FractionBits) / interval, 1, rate.Burst);
        return RoundUpToMs(BucketFullAtFixedPoint - ((rate.Burst - batchSize) * interval));
    }

    /// <summary>The time at which the bucket is full again. The limiter can then be discarded.</summary>
    public readonly long BucketFullAtMs => RoundUpToMs(BucketFullAtFixedPoint);

    private static long GetEmissionInterval(in Rate rate) =>
        ((rate.PeriodMs << FractionBits) + rate.Count - 1) / rate.Count;

    private static long RoundUpToMs(long fixedPointTime) =>
        Math.Min((Math.Max(0, fixedPointTime) + (1L << FractionBits) - 1) >> FractionBits, Ticket.MaxDue);
}
