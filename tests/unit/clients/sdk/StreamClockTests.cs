using Sched.Sdk.Internal;
using Xunit;

namespace Sched.Tests.Sdk;

public sealed class StreamClockTests
{
    private readonly ManualClock _time = new();

    [Fact]
    public void A_quick_keep_alive_replaces_a_slow_hello_and_a_slow_one_changes_nothing()
    {
        // The hello takes 2 s, so stream time is 2 s behind the local time.
        var clock = new StreamClock(_time, helloSentAt: 0);
        _time.Ms = 3_000;
        Assert.InRange(clock.GetMaxAge(1_000).TotalMilliseconds, 2_000, 2_020);

        clock.Observe(sentAt: 2_990, streamTimeMs: 1_000);
        _time.Ms = 9_000;
        clock.Observe(sentAt: 5_000, streamTimeMs: 7_000);

        Assert.InRange(clock.GetMaxAge(7_000).TotalMilliseconds, 0, 80);
        Assert.InRange(clock.GetMaxAge(4_000).TotalMilliseconds, 3_000, 3_080);
    }

    [Fact]
    public void A_report_from_before_the_local_clock_stood_still_is_dropped()
    {
        var clock = new StreamClock(_time, helloSentAt: 0);
        _time.Ms = 1_000;

        clock.Observe(sentAt: 1_000, streamTimeMs: 60_000);
        _time.Ms = 4_000;

        Assert.Equal(3_000, clock.GetMaxAge(60_000).TotalMilliseconds);
    }

    [Fact]
    public void A_node_that_reports_no_stream_time_causes_no_age()
    {
        var clock = new StreamClock(_time, helloSentAt: 0);
        _time.Ms = 60_000;

        Assert.Equal(TimeSpan.Zero, clock.GetMaxAge(0));
    }

    private sealed class ManualClock : TimeProvider
    {
        public long Ms { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => Ms;
    }
}
