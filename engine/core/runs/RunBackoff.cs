using System.Buffers.Binary;

namespace Sched.Engine;

/// <summary>
/// Computes the retry delay after a failed attempt: from the policy's delay list, an exponential backoff, or the
/// defaults. Jitter keeps jobs that failed together from retrying together. The jitter is derived from a hash of the
/// run and attempt numbers, so that all nodes compute the same delay.
/// </summary>
public static class RunBackoff
{
    /// <param name="attempt">The number of the failed attempt, starting at 1.</param>
    public static long Ms(HashKey key, long seq, int attempt, RunPolicy policy)
    {
        Invariant.Holds(attempt > 0);

        if (!policy.Delays.IsEmpty)
        {
            return policy.Delays.After(attempt);
        }

        if (policy.BackoffMs == 0)
        {
            var fifth = RetryDelays.Default.After(attempt) / 5;
            return (4 * fifth) + Jitter(key, seq, attempt, 2 * fifth);
        }

        return Jitter(key, seq, attempt, BoundMs(attempt, policy));
    }

    /// <summary>The mean delay, without jitter.</summary>
    public static long MeanMs(int attempt, RunPolicy policy) =>
        !policy.Delays.IsEmpty ? policy.Delays.After(attempt)
        : policy.BackoffMs == 0 ? RetryDelays.Default.After(attempt)
        : BoundMs(attempt, policy) / 2;

    /// <summary>
    /// Returns the delay after a worker reports an unsupported job type. It starts at one second and doubles up to a
    /// minute. Up to half of it is subtracted as jitter, so that runs rejected together do not become ready together
    /// and go to the same workers again.
    /// </summary>
    /// <param name="key">The cluster's hash key.</param>
    /// <param name="seq">The run's sequence number.</param>
    /// <param name="returns">How many times the run was already returned as unsupported.</param>
    public static long UnsupportedMs(HashKey key, long seq, int returns)
    {
        const long FirstMs = 1_000;
        const long LongestMs = 60_000;
        var half = Math.Min(Doubled(FirstMs, returns), LongestMs) / 2;
        return half + Jitter(key, seq, -1 - returns, half);
    }

    /// <summary>A pseudorandom number from 1 to the bound, identical on all nodes.</summary>
    private static long Jitter(HashKey key, long seq, int number, long bound)
    {
        Span<byte> message = stackalloc byte[12];
        BinaryPrimitives.WriteInt64LittleEndian(message, seq);
        BinaryPrimitives.WriteInt32LittleEndian(message[8..], number);
        return 1 + (long)(SipHash.Hash128(key, message).Low % (ulong)Math.Max(1, bound));
    }

    private static long BoundMs(int attempt, RunPolicy policy) =>
        Math.Min(Doubled(policy.BackoffMs, attempt - 1), policy.BackoffMaxMs);

    private static long Doubled(long ms, int times)
    {
        var shift = Math.Min(times, 62);
        return ms > long.MaxValue >> shift ? long.MaxValue : ms << shift;
    }
}
