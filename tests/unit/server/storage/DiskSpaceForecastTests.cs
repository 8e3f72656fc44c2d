using Microsoft.Extensions.Time.Testing;
using Sched.Server.Storage;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A disk that keeps filling is reported hours before it reaches the reserve.</summary>
public sealed class DiskSpaceForecastTests
{
    private const long Gb = 1_000_000_000;

    // 10,000 jobs per second of 350 bytes each.
    private const long BytesPerMinute = 210_000_000;

    private readonly FakeTimeProvider _time = new();
    private readonly DiskSpaceForecast _forecast;

    public DiskSpaceForecastTests() => _forecast = new DiskSpaceForecast(reserveBytes: Gb, _time);

    [Fact]
    public void Steady_growth_is_reported_after_a_quarter_of_an_hour()
    {
        var reports = Run(15, static minute => (20 * Gb) - (minute * BytesPerMinute));

        Assert.All(reports[..^1], static report => Assert.Null(report));
        Assert.InRange(reports[^1].GetValueOrDefault().TotalMinutes, 75, 76);
    }

    [Fact]
    public void A_large_disk_is_reported_six_hours_ahead()
    {
        var reports = Run(600, static minute => Gb + ((600 - minute) * BytesPerMinute));

        Assert.InRange(600 - Array.FindIndex(reports, static report => report is not null), 350, 361);
    }

    [Fact]
    public void One_large_file_is_not_reported() =>
        Assert.All(Run(60, static minute => minute < 20 ? 20 * Gb : 2 * Gb), static report => Assert.Null(report));

    [Fact]
    public void Space_that_checkpoints_take_and_return_is_not_reported() =>
        Assert.All(Run(120, static minute => (10 - (minute % 7)) * Gb), static report => Assert.Null(report));

    [Fact]
    public void The_report_ends_half_an_hour_after_the_growth()
    {
        var reports = Run(50, static minute => (20 * Gb) - (Math.Min(minute, 20) * BytesPerMinute));

        Assert.NotNull(reports[^2]);
        Assert.Null(reports[^1]);
    }

    private TimeSpan?[] Run(int minutes, Func<int, long> freeBytesAt) =>
    [
        .. Enumerable.Range(1, minutes).Select(minute =>
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            return _forecast.Update(freeBytesAt(minute));
        }),
    ];
}
