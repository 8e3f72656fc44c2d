using Sched.ClusterBench;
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
