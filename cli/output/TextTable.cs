using System.Text;

namespace Sched.Cli.Output;

/// <summary>
/// A column of a table. <paramref name="MayBeCut"/>: its cells may be shortened on a narrow terminal.
/// <paramref name="MayBeBelow"/>: on a narrow terminal this column and the next ones go to a second line.
/// </summary>
internal readonly record struct Column(
    string Heading, bool MayBeCut = false, bool IsNumber = false, bool MayBeBelow = false);

/// <summary>
/// Formats rows under headings. Numbers are never truncated, because a partial number would be misleading.
/// </summary>
internal static class TextTable
{
    private const int Gap = 2;
    private const int MinCutWidth = 5;

    // If a text column would have to be truncated below this width, the columns marked MayBeBelow move to a second
    // line.
    private const int MinBesideWidth = 40;

    /// <param name="columns">The columns, from left to right.</param>
    /// <param name="rows">The cells of each row, in the order of the columns.</param>
    /// <param name="width">Width of the terminal; null for no limit.</param>
    public static IEnumerable<string> Lay(
        IReadOnlyList<Column> columns, IReadOnlyList<string[]> rows, int? width)
    {
        string[][] lines =
        [
            [.. columns.Select(static column => column.Heading)],
            .. rows.Select(static row => row.Select(PlainText.Line).ToArray()),
        ];
        var above = columns.TakeWhile(static column => !column.MayBeBelow).Count();
        if (width is { } known && above < columns.Count && !FitsBeside(columns, lines, known))
        {
            int[] narrow = Fit(columns, [.. lines.Select(line => line[..above])], known);
            return lines.SelectMany((line, i) => (string[])
                [Lay(columns, line[..above], narrow), .. i == 0 ? [] : Below(line[above..], known)]);
        }

        var widths = Fit(columns, lines, width ?? int.MaxValue);
        return lines.Select(line => Lay(columns, line, widths));
    }

    private static bool FitsBeside(IReadOnlyList<Column> columns, string[][] lines, int width)
    {
        var needed = WidthsOf(lines)
            .Select((cell, i) => columns[i].MayBeCut ? Math.Min(cell, MinBesideWidth) : cell);
        return needed.Sum() + (Gap * (columns.Count - 1)) <= width;
    }

    private static string[] Below(string[] cells, int width)
    {
        var text = string.Join("  ", cells.Where(static cell => cell.Length > 0));
        return text.Length == 0 ? [] : [Cut($"  {text}", width)];
    }

    private static int[] WidthsOf(string[][] lines) =>
        [.. Enumerable.Range(0, lines[0].Length).Select(i => lines.Max(line => line[i].Length))];

    private static int[] Fit(IReadOnlyList<Column> columns, string[][] lines, int width)
    {
        int[] widths = WidthsOf(lines);
        for (var excess = widths.Sum() + (Gap * (widths.Length - 1)) - (long)width; excess > 0; excess--)
        {
            var widest = -1;
            for (var i = 0; i < widths.Length; i++)
            {
                if (columns[i].MayBeCut && widths[i] > MinCutWidth && (widest < 0 || widths[i] > widths[widest]))
                {
                    widest = i;
                }
            }

            if (widest < 0)
            {
                break;
            }

            widths[widest]--;
        }

        return widths;
    }

    private static string Lay(IReadOnlyList<Column> columns, string[] cells, int[] widths)
    {
        var line = new StringBuilder();
        for (var i = 0; i < cells.Length; i++)
        {
            var cell = Cut(cells[i], widths[i]);
            line.Append(columns[i].IsNumber ? cell.PadLeft(widths[i]) : cell.PadRight(widths[i])).Append(' ', Gap);
        }

        return line.ToString().TrimEnd();
    }

    private static string Cut(string text, int width)
    {
        if (text.Length <= width)
        {
            return text;
        }

        var kept = width - 1;
        return text[..(char.IsHighSurrogate(text[kept - 1]) ? kept - 1 : kept)] + '\u2026';
    }
}
