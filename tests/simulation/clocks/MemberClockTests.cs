using Sched.Leader;
using Sched.Server.Monitors;
using Sched.Server.Peers;
using Sched.Tests.Simulation.Fakes;
using Xunit;

namespace Sched.Tests.Simulation.Clocks;

public sealed class MemberClockTests
{
    private readonly VirtualTime _time = new(new DateTimeOffset(2026, 3, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly MemberClockEstimator _clock;

    public MemberClockTests() => _clock = new MemberClockEstimator(_time);

    /// <summary>The measured offset of the other clock in milliseconds; null if unknown.</summary>
    private double? AheadMs =>
        (_clock.LikelyOffsetTicks - _time.WallOffsetTicks()) / (double)TimeSpan.TicksPerMillisecond;

    [Fact]
    public void The_fastest_response_determines_the_offset()
    {
        Exchange(aheadMs: 5_000, toMs: 300, backMs: 20);
        Assert.Equal(5_140, AheadMs);
        Exchange(aheadMs: 5_000, toMs: 2, backMs: 2);
        Exchange(aheadMs: 5_000, toMs: 10, backMs: 200);
        Assert.Equal(5_000, AheadMs);
    }

    [Fact]
    public void Slow_responses_from_correct_clocks_do_not_push_cluster_time_ahead()
    {
        Exchange(aheadMs: 0, toMs: 200, backMs: 3);
        Exchange(aheadMs: 0, toMs: 100, backMs: 9);

        // The other two members agree with each other, so they outvote this node.
        var own = _time.WallOffsetTicks();
        var time = InitialClusterTime.ChooseOffset(
            [own, _clock.OffsetLowerBoundTicks, _clock.OffsetLowerBoundTicks], logOffset: null);
        Assert.Equal(-3 * TimeSpan.TicksPerMillisecond, time - own);
    }

    [Fact]
    public void The_agreed_time_has_the_uncertainty_of_the_best_measurement()
    {
        const long Ms = TimeSpan.TicksPerMillisecond;
        Exchange(aheadMs: 0, toMs: 200, backMs: 3);
        Exchange(aheadMs: 0, toMs: 10, backMs: 90);
        var own = ClockReading.ReadLocal(_time);
        var behind = new ClockReading(own.OffsetTicks - TimeSpan.TicksPerHour);
        var member = new ClockReading(own.OffsetTicks - (3 * Ms), (3 + 10 + 1) * Ms);

        Assert.Equal(member, _clock.OffsetWithUncertainty);
        Assert.Equal(member, ClockVote.FindMajorityReading([behind, member, member]));
        Assert.Equal(member with { UncertaintyTicks = 3 * Ms }, ClockVote.FindMajorityReading([own, member, member]));
    }

    [Fact]
    public void The_agreed_time_can_rise_to_the_median_clock()
    {
        const long Ms = TimeSpan.TicksPerMillisecond;
        ClockReading low = new(0, 100 * Ms), middle = new(300 * Ms, 10 * Ms), high = new(400 * Ms);
        var wrong = new ClockReading(TimeSpan.TicksPerHour);

        Assert.Equal(0, ClockVote.FindMajorityReading([high, low, null])?.OffsetTicks);
        Assert.Equal(300 * Ms, ClockVote.FindMajorityReading([high, low, middle])?.OffsetTicks);

        Assert.Equal(400 * Ms, ClockVote.FindMaxMajorityOffset([high, low, null]));
        Assert.Equal(400 * Ms, ClockVote.FindMaxMajorityOffset([high, low, wrong]));
        Assert.Equal(310 * Ms, ClockVote.FindMaxMajorityOffset([high, low, middle]));
        Assert.Equal(310 * Ms, ClockVote.FindMaxMajorityOffset([high, low, middle, null]));
        Assert.Equal(100 * Ms, ClockVote.FindMaxMajorityOffset([low]));
        Assert.Null(ClockVote.FindMaxMajorityOffset([wrong, low, null]));
    }

    [Fact]
    public void A_slow_response_is_ignored()
    {
        Assert.Null(AheadMs);
        Exchange(aheadMs: 0, toMs: 20, backMs: 3_000);
        Assert.Null(AheadMs);
    }

    [Fact]
    public void A_clock_change_is_detected_on_the_next_response()
    {
        Exchange(aheadMs: 0, toMs: 1, backMs: 1);
        Exchange(aheadMs: 700, toMs: 10, backMs: 10);
        Assert.Equal(700, AheadMs);
    }

    [Fact]
    public void Responses_older_than_a_minute_are_ignored()
    {
        Exchange(aheadMs: 0, toMs: 1, backMs: 1);
        Pass(59_000);
        Assert.Equal(0, AheadMs);
        Pass(1_000);
        Assert.Null(AheadMs);
    }

    private void Exchange(int aheadMs, int toMs, int backMs)
    {
        var askedAt = _time.BootTicks();
        Pass(toMs);
        var wallMs = _time.UnixMs + aheadMs;
        Pass(backMs);
        _clock.RecordSample(askedAt, wallMs);
    }

    private void Pass(int ms)
    {
        _time.After(TimeSpan.FromMilliseconds(ms), static () => { });
        Assert.True(_time.RunNext());
    }
}
