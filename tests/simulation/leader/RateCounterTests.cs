using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class RateCounterTests
{
    [Fact]
    public void The_rate_is_the_greater_of_this_second_and_the_last()
    {
        var count = new RateCounter();
        Assert.Equal(0, count.GetRatePerSecond(500));

        count.Add(7, 900);
        Assert.Equal(7, count.GetRatePerSecond(999));
        Assert.Equal(7, count.GetRatePerSecond(1_500));

        count.Add(3, 1_600);
        count.Add(6, 1_700);
        Assert.Equal(9, count.GetRatePerSecond(1_999));
        Assert.Equal(9, count.GetRatePerSecond(2_999));
        Assert.Equal(0, count.GetRatePerSecond(3_000));
    }

    [Fact]
    public void Counts_reset_after_an_idle_period()
    {
        var count = new RateCounter();
        count.Add(7, 900);
        Assert.Equal(0, count.GetRatePerSecond(60_000));
    }
}
