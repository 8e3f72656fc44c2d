using Sched.Store;
using Xunit;

namespace Sched.Tests.Store;

/// <summary>A slow store call is not a fault while it makes progress. The tests poll instead of the thread.</summary>
public sealed class HangDetectorTests : IDisposable
{
    private readonly FaultLatch _latch = new();
    private readonly HangDetector _detector;
    private long _completedWrites;

    public HangDetectorTests() => _detector = new HangDetector(_latch, TimeSpan.FromDays(1), () => _completedWrites);

    public void Dispose() => _detector.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_call_trips_the_latch_only_after_its_progress_stops(bool isRead)
    {
        using var call = _detector.MonitorCall();
        for (var step = 0; step < 3; step++)
        {
            Poll(HangDetector.PollsUntilHang);
            if (isRead)
            {
                _detector.ReportCompletedRead();
            }
            else
            {
                _completedWrites++;
            }
        }

        Poll(HangDetector.PollsUntilHang);
        Assert.False(_latch.IsTripped);

        Poll(1);
        Assert.True(_latch.IsTripped);
    }

    [Fact]
    public void An_idle_store_is_not_hung()
    {
        using (_detector.MonitorCall())
        {
            _detector.ReportCompletedRead();
        }

        Poll(2 * HangDetector.PollsUntilHang);

        Assert.False(_latch.IsTripped);
    }

    private void Poll(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _detector.Poll();
        }
    }
}
