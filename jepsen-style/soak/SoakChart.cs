namespace Sched.JepsenStyle.Soak;

/// <summary>Draws the samples as an SVG image: one line chart per metric.</summary>
internal sealed class SoakChart(IReadOnlyList<Sample> samples, SoakPlan plan)
{
    private const int Columns = 2;
    private const int Margin = 20;
    private const int PanelWidth = 440;
    private const int PanelHeight = 200;
    private const int Left = 56;
    private const int Top = 30;
    private const int PlotWidth = 350;
    private const int PlotHeight = 130;
    private const int LegendLeft = 290;
    private const int LegendStep = 40;
    private const int Ticks = 4;

    private const string LineStyle = """
        <style>
        .grid { stroke: #8884 } .kill { stroke: #888; stroke-dasharray: 2 3 } .window { fill: #8882 }
        polyline { fill: none; stroke: currentColor } text.legend { fill: currentColor }
        .s0 { color: #2f81f7 } .s1 { color: #d4760a } .s2 { color: #2da44e }
        </style>
        """;

    private static readonly Metric[] Panels =
        [Metric.Memory, Metric.Disk, Metric.FileDescriptors, Metric.Threads, Metric.StartLatency, Metric.Throughput];

    public string ToSvg()
    {
        var width = Margin + (Columns * PanelWidth);
        var height = (2 * Margin) + (Panels.Length / Columns * PanelHeight);
        var placed = Panels.Select((metric, i) =>
            $"<g transform=\"translate({Margin + (i % Columns * PanelWidth)} {Margin + (i / Columns * PanelHeight)})\">"
            + $"\n{Panel(metric)}\n</g>");
        var note = $"{plan.Rate} jobs/s with a retention of {plan.RetentionHours} h, by minute. Dashed lines are "
            + "kills. Usage must not grow in the shaded area.";
        return $"""
            <svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}">
            <title>Soak test</title>
            {Svg.Style}
            {LineStyle}
            <rect class="page" width="{width}" height="{height}" rx="6"/>
            {string.Join('\n', placed)}
            {Svg.Text("note", Margin, height - 14, note)}
            </svg>

            """;
    }

    // The axis ends at a round multiple of the number of ticks.
    private static double AxisEndOf(double max)
    {
        var unit = Ticks * Math.Pow(10, Math.Max(0, Math.Floor(Math.Log10(max / Ticks))));
        return Math.Ceiling(max / unit) * unit;
    }

    private static int YOf(double share) => Top + (int)Math.Round(PlotHeight * (1 - share));

    private int XOf(double seconds) =>
        Left + (int)Math.Round(PlotWidth * Math.Min(1, seconds / plan.Duration.TotalSeconds));

    private string Panel(Metric metric)
    {
        var isLogarithmic = metric == Metric.StartLatency;
        var measured = samples.Where(sample => sample.Metric == metric.Name).ToArray();
        var max = measured.Select(HeightOf).Append(1).Max();
        var end = isLogarithmic ? Math.Ceiling(max) : AxisEndOf(max);
        var steps = isLogarithmic ? (int)end : Ticks;
        var grid = Enumerable.Range(0, steps + 1).Select(step =>
        {
            var (y, label) = (YOf((double)step / steps), isLogarithmic ? Math.Pow(10, step) : end * step / steps);
            return $"<path class=\"grid\" d=\"M{Left} {y}h{PlotWidth}\"/>{Svg.Text("note", 0, y + 4, $"{label:F0}")}";
        });
        var lines = measured.GroupBy(static sample => sample.Series).Select((series, i) =>
        {
            var points = series.Select(sample => $"{XOf(sample.Seconds)},{YOf(HeightOf(sample) / end)}").Distinct();
            return $"<polyline class=\"s{i}\" points=\"{string.Join(' ', points)}\"/>"
                + Svg.Text($"legend s{i}", LegendLeft + (i * LegendStep), 12, series.Key);
        });
        return string.Join('\n', TimeAxis().Concat(grid).Concat(lines).Append(Svg.Text("title", 0, 12, metric.Title)));

        double HeightOf(Sample sample) => isLogarithmic ? Math.Log10(Math.Max(1, sample.Value)) : sample.Value;
    }

    private IEnumerable<string> TimeAxis()
    {
        var x = XOf((plan.Duration - plan.Window).TotalSeconds);
        yield return
            $"<rect class=\"window\" x=\"{x}\" y=\"{Top}\" width=\"{Left + PlotWidth - x}\" height=\"{PlotHeight}\"/>";
        foreach (var kill in samples.Where(static sample => sample.Metric == Metric.Kills.Name))
        {
            yield return $"<path class=\"kill\" d=\"M{XOf(kill.Seconds)} {Top}v{PlotHeight}\"/>";
        }

        for (var tick = 0; tick <= Ticks; tick++)
        {
            var at = plan.Duration * tick / Ticks;
            yield return Svg.Text("note", XOf(at.TotalSeconds) - 8, Top + PlotHeight + 18, $"{at.TotalMinutes:0.##}");
        }
    }
}
