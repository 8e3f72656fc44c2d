using System.Xml.Linq;
using Sched.ClusterBench.Peers;
using Xunit;

namespace Sched.Tests.Jepsen;

public sealed class BenchmarkReportTests
{
    private static readonly Workload Batch = new("batch", "Batches", Stage.Submission, null!);

    private static readonly SystemProfile Ours = new("sched", "Sched", "three nodes.", null!);
    private static readonly SystemProfile Slow = new("slow", "A & B", "one node.", null!);
    private static readonly SystemProfile Broken = new("broken", "Broken", "one node.", null!);

    private static readonly SystemProfile Limited =
        new("limited", "Limited", "one node.", null!) { NotApplicable = { ["batch"] = "No batches." } };

    [Theory]
    [InlineData("11,200 (9,870–12,500)", 12_494.0, 9_871.0, 11_234.0)]
    [InlineData("15.0 (10.0–20.0)", 10.0, 20.0)]
    [InlineData("1.23", 1.234)]
    [InlineData("7.00 (5.00–overloaded)", 5.0, double.PositiveInfinity, 7.0)]
    public void A_summary_shows_median_and_range_with_three_digits(string expected, params double[] rounds) =>
        Assert.Equal(expected, Summary.Of(rounds).ToString());

    [Fact]
    public void The_table_distinguishes_measured_inapplicable_and_failed_cells()
    {
        var report = new Report(Sample()).ToMarkdown();

        Assert.Contains(
            "| throughput (jobs/s) | 200 (100–300) | 50.0  | n/a [1] | failed |", report, StringComparison.Ordinal);
        Assert.Contains("- [1] No batches.", report, StringComparison.Ordinal);
    }

    [Fact]
    public void The_chart_is_valid_XML_with_bars_in_proportion()
    {
        var svg = XDocument.Parse(Chart.ToSvg(Sample()));

        Assert.Equal(4, WidthOf("sched") / WidthOf("peer"), tolerance: 0.01);

        double WidthOf(string style) =>
            (double)svg.Descendants().Single(each => (string?)each.Attribute("class") == style).Attribute("width")!;
    }

    [Fact]
    public void A_system_that_held_no_rate_has_no_latency_in_the_table_or_the_chart()
    {
        var sustained = Workload.All(isSmoke: false).Single(static workload => workload.Id == "sustained");
        var (rate, p99) = (new Metric("rate", "jobs/s", IsCharted: true), new Metric("p99", "ms", IsCharted: true));
        var results = new Results([Ours, Slow], [sustained]);
        results.Add(Ours, sustained, [new(rate, 10_000), new(p99, 86)]);
        results.Add(Slow, sustained, [new(rate, 0), new(p99, double.PositiveInfinity)]);

        var report = new Report(results).ToMarkdown();
        var panels = XDocument.Parse(Chart.ToSvg(results)).Descendants().Where(each => each.Name.LocalName == "g");

        Assert.Matches(@"\| rate \(jobs/s\) +\| 10,000 +\| 0\.00 +\|", report);
        Assert.Matches(@"\| p99 \(ms\) +\| 86\.0 +\| overloaded +\|", report);
        Assert.Equal([2, 1], panels.Select(panel => panel.Elements().Count(each => each.Name.LocalName == "rect")));
    }

    [Fact]
    public void Data_stores_skip_every_workload_that_needs_workers_except_the_spike() => Assert.Equal(
        Workload.All(isSmoke: false)
            .Where(static workload => workload.Stage is Stage.Execution or Stage.ColdStart && workload.Id != "spike")
            .Select(static workload => workload.Id)
            .Order(),
        SystemProfile.DataStoreGaps().Keys.Order());

    private static Results Sample()
    {
        var results = new Results([Ours, Slow, Limited, Broken], [Batch]);
        results.Add(Ours, Batch, [new(Metric.Throughput, 300), new(Metric.Throughput, 100)]);
        results.Add(Slow, Batch, [new(Metric.Throughput, 50)]);
        return results;
    }
}
