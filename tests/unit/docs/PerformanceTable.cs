using System.Text.RegularExpressions;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>Generates the README's performance table from the medians in docs/concepts/benchmarks.md.</summary>
internal static partial class PerformanceTable
{
    private const string Header = """
        | Workload | Sched | Hangfire (PostgreSQL) | Quartz.NET (PostgreSQL) | BullMQ (Redis) |
        |---|--:|--:|--:|--:|

        """;

    // Workload and Measure are the beginnings of a workload's title and of one of its rows in the results.
    private static readonly (string Label, string Workload, string Measure)[] Rows =
    [
        ("Jobs submitted and run per second, sustained (the test offers at most 10,000)", "Sustained", "held rate"),
        ("p99 start latency at that rate (ms)", "Sustained", "p99"),
        ("p99 start latency at 100 jobs per second (ms)", "Steady 100 ", "p99"),
        ("Jobs submitted per second, 64 callers", "Submit through the client library, 64", "throughput"),
        ("The same in the first five seconds after a start", "Cold start", "throughput"),
        ("Jobs submitted per second, one caller", "Submit through the client library, 1 ", "throughput"),
        ("Jobs run per second in a spike, when all are due at the same time", "Drain a spike", "throughput"),
        ("p99 start latency of 1,000 schedules that fire together (ms)", "1,000 schedules", "p99"),
    ];

    /// <summary>Returns the README with a current table.</summary>
    public static string Update(string readme, string benchmarks)
    {
        var results = benchmarks.Split("\n### Job schedulers\n\n")[1].Split("\n\n")[0].Split('\n')
            .Select(static line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries))
            .ToArray();
        Assert.Equal(["Workload", "Sched", "Hangfire", "Quartz.NET", "BullMQ"], results[0]);
        var rows =
            from row in Rows
            let medians = Find(results, row.Workload, row.Measure).Skip(1).Select(static cell => cell.Split(' ')[0])
            select $"| {row.Label} | {string.Join(" | ", medians)} |\n";
        return readme.Replace(
            Assert.Single(Table().Matches(readme)).Value, Header + string.Concat(rows), StringComparison.Ordinal);
    }

    private static string[] Find(string[][] results, string workload, string measure) => Assert.Single(
        results.SkipWhile(cells => !cells[0].StartsWith($"**{workload}", StringComparison.Ordinal)).Skip(1)
            .TakeWhile(static cells => !cells[0].StartsWith("**", StringComparison.Ordinal)),
        cells => cells[0].StartsWith(measure, StringComparison.Ordinal));

    [GeneratedRegex(@"^\| Workload .*\n(\|.*\n)+", RegexOptions.Multiline)]
    private static partial Regex Table();
}
