using Microsoft.Extensions.Time.Testing;
using Sched.Server.Platform;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The memory level ignores garbage and does not flap.</summary>
public sealed class MemoryPressureTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly MemoryPressure _pressure;
    private int _live;
    private int _garbage;

    public MemoryPressureTests() => _pressure = new MemoryPressure(
        () => new MemoryUsage(_live + _garbage, 100),
        () =>
        {
            _garbage = 0;
            _time.Advance(TimeSpan.FromMilliseconds(100));
        },
        _time);

    [Fact]
    public void A_level_ends_three_percent_below_its_threshold()
    {
        int[] percents = [79, 80, 84, 85, 82, 81, 77, 76, 79, 95, 10];
        var levels = percents.Select(percent =>
        {
            _live = percent;
            _time.Advance(TimeSpan.FromSeconds(10));
            _pressure.MeasureAndUpdateLevel();
            return $"{_pressure.Level}";
        });
        Assert.Equal("Normal Low Low Full Full Low Low Normal Normal Full Normal", string.Join(' ', levels));
    }

    [Fact]
    public void Garbage_does_not_raise_the_level_and_collections_are_spaced_out_unless_urgent()
    {
        (_live, _garbage) = (50, 40);
        Assert.Equal((50, MemoryLevel.Normal), (_pressure.MeasureAndUpdateLevel().UsedBytes, _pressure.Level));

        _garbage = 39;
        Assert.Equal((89, MemoryLevel.Normal), (_pressure.MeasureAndUpdateLevel().UsedBytes, _pressure.Level));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(50, _pressure.MeasureAndUpdateLevel().UsedBytes);

        _garbage = 40;
        Assert.Equal(50, _pressure.MeasureAndUpdateLevel().UsedBytes);
    }
}
