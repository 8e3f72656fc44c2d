using System.Globalization;
using System.Text;

namespace Sched.Tests.Mutants;

/// <summary>The result of testing one mutant.</summary>
internal sealed record MutantResult(Mutant Mutant, IReadOnlyList<SeedRangeResult> Tries)
{
    /// <summary>Why the mutant could not be tested, such as a compiler error; null if it was tested.</summary>
    public string? Error { get; init; }

    public int Kills => Tries.Count(static each => each.Property is not null);

    /// <summary>Whether at least nine in ten tries killed the mutant.</summary>
    public bool IsKilled => Error is null && Kills * 10 >= Tries.Count * 9;
}

/// <summary>Writes the results as a Markdown table.</summary>
internal static class KillTable
{
    public static string Write(IEnumerable<MutantResult> results)
    {
        var text = new StringBuilder("""
            | Mutant | The bug | Found by | Tries | Seeds, median | CPU s, median |
            |---|---|---|---|---|---|

            """);
        foreach (var result in results)
        {
            text.AppendLine(RowOf(result));
        }

        return text.ToString();
    }

    public static string RowOf(MutantResult mutantResult)
    {
        var kills = mutantResult.Tries.Where(static each => each.Property is not null).ToArray();
        var foundBy = kills.GroupBy(static each => each.Property!, StringComparer.Ordinal)
            .OrderByDescending(static group => group.Count())
            .Select(static group => group.Key);
        var names = kills.Length > 0 ? string.Join(", ", foundBy) : "–";
        var seeds = kills.Length > 0 ? $"{Median(kills.Select(static each => (double)each.Seeds)):0}" : "–";
        var cpu = kills.Length > 0 ? Median(kills.Select(static each => each.CpuSeconds)) : 0;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"| {mutantResult.Mutant.Name} | {mutantResult.Mutant.Breaks} | {names} | {kills.Length} of "
            + $"{mutantResult.Tries.Count} | {seeds} | "
            + $"{(cpu > 0 ? cpu.ToString("0.0", CultureInfo.InvariantCulture) : "–")} |");
    }

    private static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted[sorted.Length / 2];
    }
}
