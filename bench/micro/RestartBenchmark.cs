using System.Globalization;

namespace Sched.Bench;

/// <summary>
/// Compares the startup time of an empty node's store and engine with that of a node that has finished and purged many
/// jobs.
/// </summary>
internal static class RestartBenchmark
{
    private const int JobsPerSecond = 1_000;

    // The number of idle hours needed to purge all finished jobs: the last job runs after ten minutes, and its
    // retention period ends an hour later.
    private const int HoursOfRest = 2;
    private const int Starts = 5;

    /// <summary>Arguments: number of finished jobs, number of unfinished jobs.</summary>
    public static async Task RunAsync(string[] arguments)
    {
        var numbers = arguments.Select(static text => int.Parse(text, CultureInfo.InvariantCulture)).ToArray();
        var finished = numbers.ElementAtOrDefault(0) is > 0 and var first ? first : 10_000_000;
        var live = numbers.ElementAtOrDefault(1) is > 0 and var second ? second : 10_000;
        using var empty = new StoredEngine();
        using var worked = new StoredEngine();
        var day = new SimulatedDay(worked, JobsPerSecond);
        await day.RunAsync(finished / JobsPerSecond);
        await day.RestAsync(HoursOfRest);
        LargeStates.AddJobs(worked.Feeder, live);

        // Measure both states back to back, because the machine's speed varies over time.
        Console.WriteLine("| State | Put | Disk | Start, median | Slowest |");
        Console.WriteLine("|---|---|---|---|---|");
        await MeasureAsync("empty", empty);
        await MeasureAsync($"{finished:N0} finished and purged, {live:N0} waiting", worked);
    }

    private static async Task MeasureAsync(string state, StoredEngine engine)
    {
        var took = new List<double>();
        for (var i = 0; i < Starts; i++)
        {
            took.Add((await engine.StartAgainAsync()).TotalMilliseconds);
        }

        took.Sort();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {state} | {engine.BytesWritten >> 20} MB | {engine.DiskBytes >> 20} MB "
            + $"| {took[Starts / 2]:0} ms | {took[^1]:0} ms |"));
    }
}
