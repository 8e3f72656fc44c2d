using Sched.Leader;
using Sched.Tests.Simulation.Fakes;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class LeaderClockTests
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly VirtualTime _time = new(Start);
    private readonly LeaderClock _clock;

    public LeaderClockTests()
    {
        _clock = new LeaderClock(_time);
        _clock.StartTerm(new ClusterTime(1, _time.WallOffsetTicks(), RewindCount: 1), agreed: null);
        _clock.SetEpochAndSync(Start.ToUnixTimeMilliseconds(), clockMs: 0, rewinds: 1);
    }

    [Fact]
    public void Time_follows_the_uptime_clock_regardless_of_the_wall_clock()
    {
        Assert.Equal(0, _clock.NowMs());
        _time.WallOffset = TimeSpan.FromHours(1);
        Pass(1_234);
        Assert.Equal(1_234, _clock.NowMs());
    }

    [Theory]
    [InlineData(100, 0, 10_005)]
    [InlineData(-1_000, 1_000, 9_995)]
    public void A_small_lag_or_a_lead_within_the_uncertainty_is_corrected_slowly(
        int aheadMs, int uncertaintyMs, int expected)
    {
        Steer(aheadMs, uncertaintyMs);
        Pass(10_000);
        Assert.Equal(expected, _clock.NowMs());
    }

    [Fact]
    public void Time_that_is_behind_continues_until_a_step()
    {
        Steer(60_000);
        Pass(10);
        Assert.Equal((10, 60_010), (_clock.NowMs(), _clock.GetAgreedTimeMs()));

        _clock.SyncToLog(_clock.GetAgreedTimeMs(), rewinds: 1);
        Assert.Equal((60_010, TimeSpan.Zero), (_clock.NowMs(), _clock.LagBehindAgreedTime));
    }

    [Fact]
    public void Time_that_is_slightly_ahead_runs_at_half_speed()
    {
        Steer(-5_000);
        Pass(6_000);
        Assert.Equal(3_000, _clock.NowMs());

        Pass(4_000);
        Assert.Equal((5_000, TimeSpan.Zero), (_clock.NowMs(), _clock.LagBehindAgreedTime));
        Pass(1_000);
        Assert.Equal(6_000, _clock.NowMs());
    }

    [Theory]
    [InlineData(3_000, 20)]
    [InlineData(900, 2)]
    [InlineData(30, 0)]
    public void Time_slows_down_until_its_lead_is_within_the_uncertainty(int leadMs, int uncertaintyMs)
    {
        Steer(-leadMs, uncertaintyMs);
        Pass(2 * (leadMs - uncertaintyMs));
        Assert.Equal(TimeSpan.FromMilliseconds(-uncertaintyMs), _clock.LagBehindAgreedTime);
    }

    [Fact]
    public void Time_that_is_far_ahead_is_frozen()
    {
        Steer(-601_000);
        Pass(900);
        Assert.InRange(_clock.NowMs(), 0, 1);
        Pass(1_100);
        Assert.InRange(_clock.NowMs(), 500, 502);
    }

    [Fact]
    public void A_stopped_clock_does_not_advance_when_it_applies_its_own_time()
    {
        Steer(-3_600_000);
        for (var i = 0; i < 10_000; i++)
        {
            _time.After(TimeSpan.FromMicroseconds(300), static () => { });
            Assert.True(_time.RunNext());
            _clock.SyncToLog(_clock.NowMs(), rewinds: 1);
        }

        Assert.Equal(0, _clock.NowMs());
    }

    [Theory]
    [InlineData(-500, 100)]
    [InlineData(-5_000, 100)]
    [InlineData(-5_000, 20_000)]
    [InlineData(-601_000, 100)]
    public void The_time_is_reached_after_the_returned_wait(int aheadMs, int dueMs)
    {
        Steer(aheadMs);
        var wait = _clock.GetTimeUntil(dueMs);
        Pass((int)wait.TotalMilliseconds);
        Assert.InRange(_clock.NowMs(), dueMs - 1, dueMs + 1_000);
        Assert.True(wait > TimeSpan.FromMilliseconds(dueMs));
    }

    [Fact]
    public void Time_is_never_before_the_last_log_entry()
    {
        _clock.SetEpochAndSync(Start.ToUnixTimeMilliseconds(), clockMs: 500, rewinds: 1);
        Assert.Equal(500, _clock.NowMs());
        Pass(2);
        Assert.Equal(502, _clock.NowMs());
    }

    [Fact]
    public void Time_goes_back_only_with_the_log()
    {
        Pass(3_000);
        _clock.SyncToLog(clockMs: 1_000, rewinds: 2);
        Pass(5);
        Assert.Equal((1_005, 2), (_clock.NowMs(), _clock.RewindCount));

        // An entry from before the rewind is applied late. It must not move the clock forward again.
        _clock.SyncToLog(clockMs: 4_000, rewinds: 1);
        Assert.Equal((1_005, 2), (_clock.NowMs(), _clock.RewindCount));
    }

    private void Steer(int aheadMs, int uncertaintyMs = 0) => _clock.SteerToward(new ClockReading(
        _time.WallOffsetTicks() + (aheadMs * TimeSpan.TicksPerMillisecond),
        uncertaintyMs * TimeSpan.TicksPerMillisecond));

    // Advances time one millisecond at a time and reads the clock after each step, like a busy leader.
    private void Pass(int ms)
    {
        for (var i = 0; i < ms; i++)
        {
            _time.After(TimeSpan.FromMilliseconds(1), static () => { });
            Assert.True(_time.RunNext());
            var last = _clock.NowMs();
            Assert.True(_clock.NowMs() >= last);
        }
    }
}
