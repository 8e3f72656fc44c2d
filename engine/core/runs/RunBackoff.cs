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
    public static long ComputeDelayMs(HashKey key, long seq, int attempt, RunPolicy policy)
    {
        Invariant.Holds(attempt > 0);

        if (!policy.Delays.IsEmpty)
        {
            return policy.Delays.GetDelayAfterAttempt(attempt);
        }

        if (policy.BackoffMs == 0)
        {
            var fifth = RetryDelays.Default.GetDelayAfterAttempt(attempt) / 5;
            return (4 * fifth) + ComputeJitter(key, seq, attempt, 2 * fifth);
        }

        return ComputeJitter(key, seq, attempt, ComputeMaxDelayMs(attempt, policy));
    }

    /// <summary>The mean delay, without jitter.</summary>
    public static long ComputeMeanDelayMs(int attempt, RunPolicy policy) =>
        !policy.Delays.IsEmpty ? policy.Delays.GetDelayAfterAttempt(attempt)
        : policy.BackoffMs == 0 ? RetryDelays.Default.GetDelayAfterAttempt(attempt)
        : ComputeMaxDelayMs(attempt, policy) / 2;

    /// <summary>
    /// Returns the delay after a worker reports an unsupported job type. It starts at one second and doubles up to a
    /// minute. Up to half of it is subtracted as jitter, so that runs rejected together do not become ready together
    /// and go to the same workers again.
    /// </summary>
    /// <param name="key">The cluster's hash key.</param>
    /// <param name="seq">The run's sequence number.</param>
    /// <param name="returnCount">How many times the run was already returned as unsupported.</param>
    public static long ComputeUnsupportedDelayMs(HashKey key, long seq, int returnCount)
    {
        const long FirstMs = 1_000;
        const long LongestMs = 60_000;
        var half = Math.Min(DoubleRepeatedly(FirstMs, returnCount), LongestMs) / 2;
        return half + ComputeJitter(key, seq, -1 - returnCount, half);
    }

    /// <summary>A pseudorandom number from 1 to the bound, identical on all nodes.</summary>
    private static long ComputeJitter(HashKey key, long seq, int salt, long bound)
    {
        Span<byte> message = stackalloc byte[12];
        BinaryPrimitives.WriteInt64LittleEndian(message, seq);
        BinaryPrimitives.WriteInt32LittleEndian(message[8..], salt);
        return 1 + (long)(SipHash.Hash128(key, message).Low % (ulong)Math.Max(1, bound));
    }

    private static long ComputeMaxDelayMs(int attempt, RunPolicy policy) =>
        Math.Min(DoubleRepeatedly(policy.BackoffMs, attempt - 1), policy.BackoffMaxMs);

    private static long DoubleRepeatedly(long ms, int times)
    {
        var shift = Math.Min(times, 62);
        return ms > long.MaxValue >> shift ? long.MaxValue : ms << shift;
    }
}
