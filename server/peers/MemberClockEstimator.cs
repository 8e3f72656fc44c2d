using Sched.Leader;

namespace Sched.Server.Peers;

/// <summary>Estimates another member's wall clock from its responses.</summary>
internal sealed class MemberClockEstimator(TimeProvider time)
{
    private const int MaxSamples = 30;

    // Ignore responses older than this, because the clock may have been adjusted since.
    private static readonly long MaxSampleAgeTicks = TimeSpan.FromMinutes(1).Ticks;

    // Ignore slower responses: they are too imprecise to detect a one-second skew.
    private static readonly long MaxSampleErrorTicks = TimeSpan.FromSeconds(0.5).Ticks;

    // Extra error margin for a minute of clock drift and for the millisecond resolution of responses.
    private static readonly long ErrorMarginTicks = TimeSpan.FromMilliseconds(15).Ticks;

    // Guards the responses, which arrive on any thread.
    private readonly Lock _samplesLock = new();
    private readonly Queue<ClockOffsetSample> _samples = new();

    /// <summary>
    /// The member's wall clock minus this node's boot clock, in ticks; null if unknown. The estimate assumes that the
    /// member read its clock just as the response arrived. It may therefore be too low but never too high, so a slow
    /// request cannot make a job start early.
    /// </summary>
    public long? OffsetLowerBoundTicks => OffsetWithUncertainty?.OffsetTicks;

    /// <summary>
    /// <see cref="OffsetLowerBoundTicks"/> with its uncertainty, which is about the shortest round trip.
    /// </summary>
    public ClockReading? OffsetWithUncertainty
    {
        get
        {
            var usable = GetUsableSamples();
            return usable.Max(static sample => (long?)sample.MinOffsetTicks) is { } lowest
                ? new ClockReading(lowest, Math.Max(0, usable.Min(static sample => sample.MaxOffsetTicks) - lowest))
                : null;
        }
    }

    /// <summary>
    /// The best estimate of the clock offset, for display only because it may be too high. It uses the midpoint of the
    /// fastest round trip, so network latency does not make the member's clock look slow.
    /// </summary>
    public long? LikelyOffsetTicks => GetUsableSamples().MinBy(static sample => sample.ErrorTicks)?.OffsetTicks;

    /// <param name="sentAt">When the request was sent, on this node's boot clock, in ticks.</param>
    /// <param name="wallMs">The member's wall clock, in Unix milliseconds.</param>
    public void RecordSample(long sentAt, long wallMs)
    {
        var now = time.BootTicks();
        var error = (now - sentAt) / 2;
        var lowest = (wallMs * TimeSpan.TicksPerMillisecond) - now;
        var highest = ((wallMs + 1) * TimeSpan.TicksPerMillisecond) - sentAt;
        var sample = new ClockOffsetSample(now, lowest + error, error + ErrorMarginTicks, lowest, highest);
        lock (_samplesLock)
        {
            // If two responses contradict each other, the clock was adjusted in between.
            if (_samples.Any(
                old => Math.Abs(old.OffsetTicks - sample.OffsetTicks) > old.ErrorTicks + sample.ErrorTicks))
            {
                _samples.Clear();
            }

            _samples.Enqueue(sample);
            if (_samples.Count > MaxSamples)
            {
                _samples.Dequeue();
            }
        }
    }

    private ClockOffsetSample[] GetUsableSamples()
    {
        lock (_samplesLock)
        {
            var now = time.BootTicks();
            return [.. _samples.Where(sample => now - sample.ReceivedAtTicks < MaxSampleAgeTicks
                && sample.ErrorTicks <= MaxSampleErrorTicks)];
        }
    }

    private sealed record ClockOffsetSample(
        long ReceivedAtTicks, long OffsetTicks, long ErrorTicks, long MinOffsetTicks, long MaxOffsetTicks);
}
