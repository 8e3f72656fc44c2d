using Sched.Leader;

namespace Sched.Server.Peers;

/// <summary>Estimates another member's wall clock from its responses.</summary>
internal sealed class MemberClock(TimeProvider time)
{
    private const int ResponsesMax = 30;

    // Ignore responses older than this, because the clock may have been adjusted since.
    private static readonly long AgeMax = TimeSpan.FromMinutes(1).Ticks;

    // Ignore slower responses: they are too imprecise to detect a one-second skew.
    private static readonly long ErrorMax = TimeSpan.FromSeconds(0.5).Ticks;

    // Extra error margin for a minute of clock drift and for the millisecond resolution of responses.
    private static readonly long Slack = TimeSpan.FromMilliseconds(15).Ticks;

    // Guards the responses, which arrive on any thread.
    private readonly Lock _responsesLock = new();
    private readonly Queue<PeerResponse> _responses = new();

    /// <summary>
    /// The member's wall clock minus this node's boot clock, in ticks; null if unknown. The estimate assumes that the
    /// member read its clock just as the response arrived. It may therefore be too low but never too high, so a slow
    /// request cannot make a job start early.
    /// </summary>
    public long? OffsetTicks => Reading?.OffsetTicks;

    /// <summary><see cref="OffsetTicks"/> with its uncertainty, which is about the shortest round trip.</summary>
    public ClockReading? Reading
    {
        get
        {
            var usable = UsableResponses();
            return usable.Max(static response => (long?)response.Lowest) is { } lowest
                ? new ClockReading(lowest, Math.Max(0, usable.Min(static response => response.Highest) - lowest))
                : null;
        }
    }

    /// <summary>
    /// The best estimate of the clock offset, for display only because it may be too high. It uses the midpoint of the
    /// fastest round trip, so network latency does not make the member's clock look slow.
    /// </summary>
    public long? LikelyOffsetTicks => UsableResponses().MinBy(static response => response.Error)?.Offset;

    /// <param name="sentAt">When the request was sent, on this node's boot clock, in ticks.</param>
    /// <param name="wallMs">The member's wall clock, in Unix milliseconds.</param>
    public void Record(long sentAt, long wallMs)
    {
        var now = time.BootTicks();
        var error = (now - sentAt) / 2;
        var lowest = (wallMs * TimeSpan.TicksPerMillisecond) - now;
        var highest = ((wallMs + 1) * TimeSpan.TicksPerMillisecond) - sentAt;
        var response = new PeerResponse(now, lowest + error, error + Slack, lowest, highest);
        lock (_responsesLock)
        {
            // If two responses contradict each other, the clock was adjusted in between.
            if (_responses.Any(old => Math.Abs(old.Offset - response.Offset) > old.Error + response.Error))
            {
                _responses.Clear();
            }

            _responses.Enqueue(response);
            if (_responses.Count > ResponsesMax)
            {
                _responses.Dequeue();
            }
        }
    }

    private PeerResponse[] UsableResponses()
    {
        lock (_responsesLock)
        {
            var now = time.BootTicks();
            return [.. _responses.Where(response => now - response.At < AgeMax && response.Error <= ErrorMax)];
        }
    }

    private sealed record PeerResponse(long At, long Offset, long Error, long Lowest, long Highest);
}
