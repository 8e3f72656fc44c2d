using Sched.Engine;
using Sched.Server.Jobs;
using Xunit;

namespace Sched.Tests.Server;

public sealed class BatchRatesTests
{
    private readonly BatchRateTracker _rates = new();

    [Fact]
    public void The_window_begins_at_the_opening_and_shrinks_while_the_batch_is_read()
    {
        Assert.Null(Read(second: 0, finished: 0));
        Assert.Equal((100, 100, 1_000), Read(second: 100, finished: 100));

        // The batch becomes ten times as fast.
        var rates = Enumerable.Range(1, 40).Select(i => Read(100 + i, 100 + (10 * i))).ToArray();

        Assert.Equal((300, 30, 190), rates[^1]);
    }

    [Fact]
    public void A_stalled_batch_has_no_estimate()
    {
        Read(second: 10, finished: 500);

        Assert.Equal((0, 30, null), Read(second: 40, finished: 500));
    }

    [Fact]
    public void A_requeue_starts_a_new_window()
    {
        Read(second: 100, finished: 900);

        Assert.Null(Read(second: 101, finished: 800));
        Assert.Equal((100, 10, 121), Read(second: 111, finished: 900));
    }

    // Reads a batch of 1,000 jobs that was opened at second 0.
    private (long Finished, long WindowSeconds, long? EndSecond)? Read(int second, long finished) =>
        _rates.MeasureRate(
            new BatchView(1, 1, "b") { JobCount = 1_000, FinishedCountsByState = [finished] },
            second * 1_000L, 0) is { } rate
            ? (rate.Finished, rate.Window.Seconds, rate.EstimatedFinishAt?.Seconds)
            : null;
}
