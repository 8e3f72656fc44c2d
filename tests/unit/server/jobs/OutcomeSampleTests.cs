using Sched.Engine;
using Sched.Server.Jobs;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The sample from which job type stats are estimated.</summary>
public sealed class OutcomeSampleTests
{
    private const int MaxSize = 2_000;

    private readonly OutcomeSample _sample = new(MaxSize);

    [Fact]
    public void A_spike_does_not_crowd_out_other_queues_dead_jobs_or_quiet_times()
    {
        Offer(30, queue: 1, RunState.Succeeded, pace: 3);
        Offer(100_000, queue: 1, RunState.Succeeded, pace: 0);
        Offer(20, queue: 2, RunState.Succeeded, pace: 0);
        Offer(10, queue: 1, RunState.Dead, pace: 0);
        Offer(100_000, queue: 1, RunState.Succeeded, pace: 0);
        Assert.Equal(
            [(10, 10), (20, 20), (30, 30), (200_000, MaxSize - 60)],
            _sample.ListSampledOutcomes().CountBy(static each => each.Stratum.OfferedCount)
                .Select(static each => (each.Key, each.Value)).Order());
    }

    [Theory]
    [InlineData(MaxSize)]
    [InlineData(400)]
    public void Every_prefix_is_spread_over_time_and_over_alternating_types(int size)
    {
        Offer(100_000, queue: 1, RunState.Succeeded, pace: 0);
        long[] numbers = [.. _sample.ListSampledOutcomes().Take(size).Select(static each => each.OutcomeNumber)];
        Assert.InRange(numbers.Count(static number => number % 2 == 0), size * 0.4, size * 0.6);
        Assert.InRange(numbers.Count(static number => number > 50_000), size * 0.4, size * 0.6);
    }

    [Fact]
    public void Any_number_of_queues_gives_a_bounded_sample_that_represents_all_outcomes()
    {
        for (var queue = 1U; queue <= 5_000; queue++)
        {
            Offer(2, queue, RunState.Succeeded, pace: 0);
        }

        Assert.Equal(MaxSize, _sample.ListSampledOutcomes().Count());
        Assert.Equal(
            10_000,
            _sample.ListSampledOutcomes().Select(static each => each.Stratum).Distinct()
                .Sum(static each => each.OfferedCount));
    }

    [Fact]
    public void Counts_and_percentiles_are_weighted()
    {
        var stats = JobTypeSummary.Summarize(
        [
            new("t", 9_000, 0), new("t", 8_000, 0), new("t", 2_000, 1, SamplingWeight: 8),
            new("t", 1_000, 0, SamplingWeight: 90), new("t", null, 3),
        ]);
        Assert.Equal((100, 1, 11, true), (stats.Succeeded, stats.Dead, stats.FailedAttempts, stats.IsEstimate));
        Assert.Equal((1, 2), (stats.P50.Seconds, stats.P95.Seconds));
    }

    private void Offer(int count, uint queue, RunState state, int pace)
    {
        for (var i = 0; i < count; i++)
        {
            _sample.OfferOutcome(_sample.OfferedCount + 1, new OutcomeRef(1, state, queue, 0), pace);
        }
    }
}
