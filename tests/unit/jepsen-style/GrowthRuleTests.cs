using System.Xml.Linq;
using Sched.JepsenStyle.Soak;
using Xunit;

namespace Sched.Tests.Jepsen;

/// <summary>Checks the soak's growth rule against synthetic series, with one sample per minute.</summary>
public sealed class GrowthRuleTests
{
    private static readonly SoakPlan Plan = new(Minutes: 120, Rate: 3_000, RetentionHours: 1);

    [Fact]
    public void Usage_that_levels_off_after_the_retention_is_tolerated() =>
        Assert.True(IsTolerated(Metric.Disk, static minute => (100 * Math.Min(minute, 60)) + (minute % 10 * 50)));

    [Fact]
    public void Usage_that_keeps_growing_is_reported()
    {
        Assert.False(IsTolerated(Metric.Disk, static minute => 300 + (20 * minute)));
        Assert.False(IsTolerated(Metric.Memory, static minute => 450 + (10 * minute)));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(20, false)]
    public void A_sawtooth_with_one_high_peak_neither_fails_nor_hides_growth(int growth, bool isTolerated) =>
        Assert.Equal(isTolerated, IsTolerated(
            Metric.Disk, minute => 2_300 + (minute == 119 ? 600 : minute % 5 * 75) + (growth * (minute - 90))));

    [Fact]
    public void A_peak_before_the_window_does_not_hide_growth() =>
        Assert.False(IsTolerated(Metric.Memory, static minute => minute == 55 ? 9_000 : 10 * minute));

    [Fact]
    public void A_few_more_threads_are_tolerated() =>
        Assert.True(IsTolerated(Metric.Threads, static minute => minute == 110 ? 28 : 20));

    [Fact]
    public void One_slow_election_is_tolerated_but_a_growing_backlog_is_reported()
    {
        Assert.True(IsTolerated(Metric.StartLatency, static minute => minute == 105 ? 5_000 : 20));
        Assert.False(IsTolerated(Metric.StartLatency, static minute => Math.Max(20, 100 * (minute - 90))));
    }

    [Fact]
    public void Missing_samples_are_reported()
    {
        var growths = GrowthRule.Check(SeriesOf(Metric.Memory, static _ => 100)[..90], Plan);

        Assert.Equal(5, growths.Length);
        Assert.All(growths, static growth => Assert.False(growth.IsTolerated));
    }

    [Theory]
    [InlineData(120, true)]
    [InlineData(130, true)]
    [InlineData(119, false)]
    [InlineData(10, false)]
    public void The_rule_applies_if_the_window_starts_half_an_hour_after_jobs_expire(int minutes, bool applies) =>
        Assert.Equal(applies, (Plan with { Minutes = minutes }).ReachesSteadyState);

    [Fact]
    public void The_chart_has_a_line_for_each_series()
    {
        var samples = SeriesOf(Metric.Disk, static minute => minute)
            .Concat(SeriesOf(Metric.StartLatency, static _ => 0)).ToArray();

        var image = XDocument.Parse(new SoakChart(samples, Plan).ToSvg());

        Assert.Equal(2, image.Descendants().Count(static element => element.Name.LocalName == "polyline"));
    }

    private static bool IsTolerated(Metric metric, Func<int, double> valueAt) =>
        GrowthRule.Check(SeriesOf(metric, valueAt), Plan).Single(growth => growth.Metric == metric.Name).IsTolerated;

    private static Sample[] SeriesOf(Metric metric, Func<int, double> valueAt) =>
        [.. Enumerable.Range(1, 120).Select(minute => new Sample(60 * minute, metric.Name, "n1", valueAt(minute)))];
}
