using System.Globalization;
using Spectre.Console;

namespace Sched.JepsenStyle.Demo;

/// <summary>The result of <see cref="JobsDemo"/>.</summary>
/// <param name="LeaderlessUs">The longest gap between two acknowledged probe submits.</param>
/// <param name="Normal">Jobs of the steady load that were due before the leader was killed.</param>
/// <param name="Failover">Jobs of the steady load that were due after the leader was killed.</param>
internal sealed record JobsReport(
    JobsCheckResult Jobs, ScheduleKindResult Schedules, long LeaderlessUs, StartLatency Normal,
    StartLatency Failover, StartLatency Spike)
{
    public bool Holds => Jobs.Holds && Schedules.Holds;

    public void Print()
    {
        AnsiConsole.Write(CountTable());
        AnsiConsole.Write(LatencyTable());
        Console.WriteLine(
            $"Longest pause in accepting new jobs during the failover: {Format(LeaderlessUs / WallClock.UsPerMs)} ms.");
        Array.ForEach(Jobs.Violations, Console.WriteLine);
        Console.WriteLine(Holds
            ? "PASSED: no job was lost, started early or run twice without a record."
            : "FAILED: a count differs from its expected value.");
    }

    private Table CountTable()
    {
        (string Label, int Count, int? Expected)[] rows =
        [
            ("Jobs submitted", Jobs.Submitted, null),
            ("  accepted by the cluster", Jobs.Accepted, Jobs.Submitted),
            ("  succeeded", Jobs.Succeeded, Jobs.Submitted),
            ("  retried after a crash (recorded in history)", Jobs.Reruns, null),
            ("Guarantees violated (lost, early, silent rerun, ...)", Jobs.Violations.Length, 0),
            ("Schedule runs due", Schedules.Occurrences, null),
            ("  missed", Schedules.Missing, 0),
            ("  duplicated", Schedules.Doubled, 0),
            ("  run at another time", Schedules.Strange, 0),
        ];
        var table = NewTable("Checked against the workers' logs", "Count", "Expected");
        foreach (var (label, count, expected) in rows)
        {
            table.AddRow(label, Format(count), expected is { } value ? Format(value) : "");
        }

        return table;
    }

    private Table LatencyTable()
    {
        (string Label, StartLatency Latency)[] rows =
        [
            ("Normal operation", Normal),
            ("Failover (due after the kill)", Failover),
            ("Spike (all due at once)", Spike),
        ];
        var table = NewTable("Start latency (from due time)", "Jobs", "Median", "p99", "Max");
        foreach (var (label, (jobs, p50, p99, max)) in rows)
        {
            table.AddRow(label, Format(jobs), $"{Format(p50)} ms", $"{Format(p99)} ms", $"{Format(max)} ms");
        }

        return table;
    }

    private static Table NewTable(string title, params string[] numbers) => new Table()
        .AddColumn(title)
        .AddColumns([.. numbers.Select(static name => new TableColumn(name).RightAligned())]);

    private static string Format(double value) => value.ToString("N0", CultureInfo.InvariantCulture);
}
