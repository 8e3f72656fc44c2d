using System.Numerics;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// The retry delay after a failed attempt: the policy's delays, an exponential backoff with full jitter, or the default
/// delays with up to 20% jitter. All jitter comes from a fixed hash.
/// </summary>
public static class ModelBackoff
{
    // The default delay after each failed attempt, in seconds. The delays range from 10 s to 8 h.
    private static readonly long[] DefaultDelays =
        [10, 30, 120, 300, 900, 1_800, 3_600, 7_200, 14_400, 21_600, 28_800];

    public static long Ms(HashKey key, long seq, int attempt, RunPolicy policy)
    {
        long[] delays = [.. policy.Delays.DelaysMs];
        if (delays.Length > 0)
        {
            return delays.Take(attempt).Last();
        }

        if (policy.BackoffMs == 0)
        {
            var pause = DefaultDelays.Take(attempt).Last();
            return (800 * pause) + Draw(key, seq, attempt, 400 * pause);
        }

        var doubled = policy.BackoffMs * BigInteger.Pow(2, attempt - 1);
        return Draw(key, seq, attempt, (long)BigInteger.Max(1, BigInteger.Min(doubled, policy.BackoffMaxMs)));
    }

    /// <summary>
    /// Returns the delay after a worker reports that it does not support the job's type. The delay starts at 1 s and
    /// doubles with each such report, up to a minute. Jitter shortens it by up to half.
    /// </summary>
    public static long UnsupportedMs(HashKey key, long seq, int times)
    {
        var half = (long)Math.Min(60_000, 1_000 * Math.Pow(2, times)) / 2;
        return half + Draw(key, seq, -(times + 1), half);
    }

    private static long Draw(HashKey key, long seq, int number, long bound)
    {
        byte[] message = [.. BitConverter.GetBytes(seq), .. BitConverter.GetBytes(number)];
        return 1 + (long)(ModelHash.Of(key.Low, key.High, message).First % (ulong)bound);
    }
}
