using Microsoft.Extensions.Time.Testing;
using Sched.Server.Membership;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Whether a follower counts as caught up, sampled every two seconds.</summary>
public sealed class CatchUpTrackerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly CatchUpTracker _tracker;

    public CatchUpTrackerTests() => _tracker = new CatchUpTracker(_time);

    [Fact]
    public void A_node_is_not_caught_up_while_it_replays_or_downloads()
    {
        Assert.False(Sample(3, null));
        Assert.False(Sample(3, 362));
        Assert.False(Sample(361, 362));
        Assert.True(Sample(362, 362));
        Assert.False(_tracker.IsCaughtUp(362, 362, isFetching: true));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(10, false)]
    public void A_steady_lag_under_load_does_not_flap(int lagSeconds, bool catchesUp)
    {
        Assert.Equal([catchesUp], Follow(1_000, lagSeconds).Skip(1).Distinct());

        // A node that has caught up tolerates the larger lag.
        Assert.True(Sample(2_000, 2_000));
        Assert.Equal([true], Follow(2_010, lagSeconds).Distinct());
    }

    [Fact]
    public void A_node_that_stops_applying_falls_behind()
    {
        Assert.True(Sample(10, 10));
        bool[] results = [.. Enumerable.Range(11, 10).Select(commit => Sample(10, commit))];
        Assert.Equal((true, false), (results[5], results[^1]));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(60, false)]
    public void The_result_outlasts_an_election_but_not_a_partition(int seconds, bool isCaughtUp)
    {
        Assert.True(Sample(10, 10));
        _time.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal(isCaughtUp, Sample(10, 500));
    }

    // The leader commits one entry per second.
    private bool[] Follow(long from, int lagSeconds) =>
        [.. Enumerable.Range(0, 30).Select(i => Sample(from + (2 * i) - lagSeconds, from + (2 * i)))];

    private bool Sample(long applied, long? commit)
    {
        _time.Advance(TimeSpan.FromSeconds(2));
        return _tracker.IsCaughtUp(applied, commit, isFetching: false);
    }
}
