namespace Sched.Sdk.Internal;

/// <summary>
/// Bounds how long ago the node wrote a message, without synchronized clocks. The node counts <i>stream time</i> from
/// the arrival of the hello, and reports when each keep-alive arrived. A message cannot arrive before it was sent, so
/// each report gives an earliest local time for every later stream time.
/// </summary>
/// <param name="time">The local clock.</param>
/// <param name="helloSentAt">When the stream's hello was sent, as a timestamp of <paramref name="time"/>.</param>
internal sealed class StreamClock(TimeProvider time, long helloSentAt)
{
    // The local clock may run this much slower than the node's.
    private const double MinClockRate = 0.99;

    // The report that gives the tightest bound.
    private (long SentAt, long StreamTimeMs) _best = (helloSentAt, 0);

    /// <summary>Records that a keep-alive, which was sent at a local timestamp, arrived at a stream time.</summary>
    public void Observe(long sentAt, long streamTimeMs)
    {
        // A negative age means that the local clock has stood still, so the old report no longer holds.
        var age = ComputeAge(streamTimeMs);
        if (streamTimeMs > 0 && (age < TimeSpan.Zero || time.GetElapsedTime(sentAt) < age))
        {
            _best = (sentAt, streamTimeMs);
        }
    }

    /// <summary>The most time that can have passed since a stream time; zero if the node reported none.</summary>
    public TimeSpan GetMaxAge(long streamTimeMs) =>
        streamTimeMs > 0 && ComputeAge(streamTimeMs) is { Ticks: > 0 } age ? age : TimeSpan.Zero;

    private TimeSpan ComputeAge(long streamTimeMs) => time.GetElapsedTime(_best.SentAt)
        - TimeSpan.FromMilliseconds((streamTimeMs - _best.StreamTimeMs) * MinClockRate);
}
