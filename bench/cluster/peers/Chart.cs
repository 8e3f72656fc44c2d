using static Sched.JepsenStyle.Svg;

namespace Sched.ClusterBench.Peers;

/// <summary>Draws the schedulers' results as an SVG image: one bar chart per metric, on a linear scale.</summary>
internal static class Chart
{
    private const int Columns = 2;
    private const int Margin = 20;
    private const int PanelWidth = 420;
    private const int TitleHeight = 44;
    private const int RowHeight = 22;
    private const int BarLeft = 104;
    private const int MaxBarWidth = 190;

    public static string ToSvg(Results results)
    {
        SystemProfile[] systems = [.. results.Systems.Where(static system => !system.IsReference)];

        // Skip workloads that only one system can run, since there is nothing to compare.
        var panels = (
            from workload in results.Workloads
            from metric in results.MetricsOf(workload, systems)
            where metric.IsCharted
            where systems.Count(system => results.Find(system, workload, metric) is not null)
                >= Math.Min(2, systems.Length)
            select Panel(results, systems, workload, metric)).ToList();
        var panelHeight = TitleHeight + (systems.Length * RowHeight) + Margin;
        var width = Margin + (Columns * PanelWidth);
        var height = (2 * Margin) + ((panels.Count + Columns - 1) / Columns * panelHeight);
        var placed = panels.Select((panel, i) =>
            $"<g transform=\"translate({Margin + (i % Columns * PanelWidth)} {Margin + (i / Columns * panelHeight)})\">"
            + $"\n{panel}\n</g>");
        return $"""
            <svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}">
            <title>Benchmark of job schedulers</title>
            {Style}
            <rect class="page" width="{width}" height="{height}" rx="6"/>
            {string.Join('\n', placed)}
            <text class="note" x="{Margin}" y="{height - 14}">Bars show the median of the rounds, lines their range.
            Servers, workers and load share one machine with {Environment.ProcessorCount} cores.</text>
            </svg>

            """;
    }

    private static string Panel(Results results, SystemProfile[] systems, Workload workload, Metric metric)
    {
        var summaries = Array.ConvertAll(systems, system => results.Find(system, workload, metric));
        var scale = MaxBarWidth / summaries.OfType<Summary>()
            .SelectMany(static summary => new[] { summary.Median, summary.Max })
            .Where(double.IsFinite)
            .Append(1)
            .Max();
        var rows = systems.Select((system, i) =>
        {
            var top = TitleHeight + (i * RowHeight);
            var absent = system.NotApplicable.ContainsKey(workload.Id) ? "n/a" : "failed";
            var value = summaries[i] is { Median: < double.PositiveInfinity } summary
                ? Bar(summary, scale, top, system.Id == "sched" ? "sched" : "peer", metric.Unit)
                : Text("note", BarLeft, top + 12, summaries[i] is null ? absent : "overloaded");
            return $"{Text("name", 0, top + 12, system.Name)}\n{value}";
        });
        return $"""
            {Text("title", 0, 12, workload.Title)}
            {Text("note", 0, 30, $"{metric.Name}; {(metric.IsHigherBetter ? "higher" : "lower")} is better")}
            {string.Join('\n', rows)}
            """;
    }

    private static string Bar(Summary summary, double scale, int top, string style, string unit)
    {
        var (from, to) = (BarLeft + (scale * summary.Min), BarLeft + Math.Min(MaxBarWidth, scale * summary.Max));
        return $"""
            <rect class="{style}" x="{BarLeft}" y="{top}" width="{Math.Max(1, scale * summary.Median):F1}" height="15"/>
            <path class="range" d="M{from:F1} {top + 7.5}H{to:F1}"/>
            {Text("value", (int)to + 7, top + 12, $"{Summary.Format(summary.Median)} {unit}")}
            """;
    }
}
