using Sched.ClusterBench;
using Sched.ClusterBench.Peers;
using Xunit;

namespace Sched.Tests.Jepsen;

public sealed class SustainedBenchmarkTests
{
    private static readonly DateTimeOffset First = DateTimeOffset.UnixEpoch;
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(1);

    [Theory]
    [InlineData(0, 9.0, 9.0, 100.0, 9.0, 9.0)]
    [InlineData(3, 4_000.0, 9.0, 101.0, 9.0, 9.0, 9.0, 9.0, 9.0)]
    [InlineData(null, 4_000.0, 9.0, 9.0, 9.0, 9.0)]
    [InlineData(null, 7_000.0, 7_000.0, 7_000.0, 7_000.0, 7_000.0)]
    public void A_run_has_caught_up_at_the_first_of_five_seconds_within_100_ms(int? expected, params double[] ms) =>
        Assert.Equal(expected, SteadyState.FindCaughtUp(ms));

    [Theory]
    [InlineData(0, 2)]
    [InlineData(3, 3)]
    [InlineData(4, null)]
    public void Latency_is_stable_within_twice_the_typical_value_despite_a_later_stall(int earliest, int? expected) =>
        Assert.Equal(expected, SteadyState.FindStable([600, 21, 20, 10, 10, 10, 10, 10, 900, 10], earliest));

    [Theory]
    [InlineData(11, 0, false)]
    [InlineData(12, 0, true)]
    [InlineData(12, -10, true)]
    [InlineData(12, 5, true)]
    [InlineData(12, 10, false)]
    public void A_warm_up_ends_when_six_seconds_add_at_most_five_percent(int seconds, int gain, bool expected)
    {
        double[] rates = [.. Enumerable.Range(0, seconds).Select(second => 1_000.0 + (gain * second))];

        Assert.Equal(expected, SteadyState.HasRateStoppedRising(rates));
    }

    [Theory]
    [InlineData(0, 7.0)]
    [InlineData(2, 10.0, 89.0, 91.0, 100.0, 100.0, 100.0, 100.0, 100.0, 100.0)]
    public void A_rate_is_warm_from_90_percent_of_the_final_rate(int expected, params double[] rates) =>
        Assert.Equal(expected, SteadyState.FindWarmRate(rates));

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(0, 3_000, false)]
    [InlineData(10, 0, false)]
    [InlineData(12, 0, true)]
    public void A_backlog_grows_if_latency_keeps_rising_but_not_after_a_stall(int gainMs, int stallMs, bool expected)
    {
        double[] mediansMs = [.. Enumerable.Range(0, 60).Select(second => 20.0 + (gainMs * second))];
        mediansMs[^1] += stallMs;

        Assert.Equal(expected, SteadyState.IsBacklogGrowing(mediansMs));
    }

    [Fact]
    public void A_run_without_measured_starts_does_not_hold_its_rate() => Assert.True(SteadyState.IsBacklogGrowing([]));

    [Theory]
    [InlineData(50_000, 10_000)]
    [InlineData(10_000, 7_000)]
    [InlineData(3_333, 2_300)]
    [InlineData(455, 310)]
    [InlineData(112, 78)]
    [InlineData(1, 1)]
    public void The_offered_rate_is_70_percent_of_saturation_up_to_10_000(int saturating, int expected) =>
        Assert.Equal(expected, SustainedRate.Below(saturating));

    [Fact]
    public void Without_a_delay_a_job_is_due_at_its_planned_time() =>
        Assert.Equal(First.AddMilliseconds(7), new StartTimeRecorder(First, Step, jobs: 10).DueOf(7));

    [Fact]
    public void Delays_cover_their_range_evenly()
    {
        var recorder = new StartTimeRecorder(First, Step, jobs: 1_000) { DueWithin = TimeSpan.FromSeconds(1) };
        int[] numbers = [.. Enumerable.Range(0, recorder.Jobs)];

        var delaysMs = numbers.Select(each => (int)(recorder.DueOf(each) - recorder.PlannedOf(each)).TotalMilliseconds);

        Assert.Equal(numbers, delaysMs.Order());
        Assert.InRange(numbers.Max(recorder.DueOf), First, recorder.Last);
    }
}
