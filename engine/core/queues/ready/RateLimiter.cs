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
    private const long BatchWindowMs = 10;

    /// <summary>When the full burst is available again, in units of 2⁻²⁰ ms.</summary>
    public long FullAt;

    /// <summary>Whether this many leases are allowed now.</summary>
    public readonly bool Allows(in Rate rate, long nowMs, int count = 1) =>
        !rate.IsSet || Math.Max(0, FullAt - (nowMs << FractionBits)) <= (rate.Burst - count) * CostOf(in rate);

    public void Charge(in Rate rate, long nowMs, int count = 1)
    {
        if (rate.IsSet)
        {
            FullAt = Math.Max(FullAt, nowMs << FractionBits) + (count * CostOf(in rate));
        }
    }

    /// <summary>
    /// Changes the rate. Capacity that was already consumed stays consumed, up to one full burst at the new rate.
    /// </summary>
    public void Change(in Rate rate, long nowMs) => FullAt = rate.IsSet
        ? Math.Min(FullAt, (nowMs << FractionBits) + (rate.Burst * CostOf(in rate)))
        : 0;

    /// <summary>When a throttled queue or key should be checked again.</summary>
    public readonly long NextAllowedMs(in Rate rate)
    {
        var cost = CostOf(in rate);
        var batchSize = Math.Clamp((BatchWindowMs << FractionBits) / cost, 1, rate.Burst);
        return CeilingMs(FullAt - ((rate.Burst - batchSize) * cost));
    }

    /// <summary>The time at which the bucket is full again. The limiter can then be discarded.</summary>
    public readonly long FullMs => CeilingMs(FullAt);

    private static long CostOf(in Rate rate) => ((rate.PeriodMs << FractionBits) + rate.Count - 1) / rate.Count;

    private static long CeilingMs(long parts) =>
        Math.Min((Math.Max(0, parts) + (1L << FractionBits) - 1) >> FractionBits, Ticket.DueMax);
}
