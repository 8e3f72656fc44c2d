using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Sched.Tests.Checker;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator;

/// <summary>The result of a range of seeds, printed as JSON on the last line of output.</summary>
internal sealed record CampaignResult(
    int Seeds, int Failed, double SimulatedS, double CpuS, int Jobs, int Faults, int LeaderChanges, Counts Counts)
{
    public static JsonSerializerOptions Format { get; } = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
    };

    public static CampaignResult None => new(0, 0, 0, 0, 0, 0, 0, new Counts());

    public CampaignResult Plus(CampaignResult other)
    {
        Counts.Add(other.Counts);
        return new CampaignResult(
            Seeds + other.Seeds, Failed + other.Failed, SimulatedS + other.SimulatedS, CpuS + other.CpuS,
            Jobs + other.Jobs, Faults + other.Faults, LeaderChanges + other.LeaderChanges, Counts);
    }
}

/// <summary>Runs many seeds: one range in this process, or one range in each of several processes.</summary>
internal sealed class Campaign(TextWriter output, string failuresDirectory, bool isBlackBox = false)
{
    public const string BlackBoxFlag = "--black-box";

    private static readonly (string Name, string Value)[] Settings =
    [
        // A seed allocates 100 MB (600 MB with a spike of jobs), none of which outlives it. These settings defer
        // garbage collection until the seed has ended, when almost nothing is live, and keep the freed memory for the
        // next seed.
        ("DOTNET_GCgen0size", "0x40000000"),
        ("DOTNET_GCGen0MaxBudget", "0x40000000"),
        ("DOTNET_GCHeapHardLimit", "0x100000000"),
        ("DOTNET_GCRetainVM", "1"),

        // Disable W^X, which would make the runtime map code memory again for each method that it compiles.
        ("DOTNET_EnableWriteXorExecute", "0"),
    ];

    // Settings for short campaigns, which compile all code once with full optimization. The default tiered compilation
    // would take 12 s longer per process.
    private static readonly (string Name, string Value)[] SettingsOfShort =
    [
        ("DOTNET_TieredCompilation", "0"),
        ("DOTNET_ReadyToRun", "0"),
    ];

    // For long campaigns: hot code is recompiled with profile data, which makes it 20% faster.
    private static readonly (string Name, string Value)[] SettingsOfLong =
    [
        ("DOTNET_TieredPGO", "1"),
        ("DOTNET_TC_CallCountingDelayMs", "0"),
    ];

    // With at least this many seeds per process, SettingsOfLong is faster than SettingsOfShort.
    private const int MinSeedsOfLong = 500;

    /// <summary>
    /// Runs a range in this process. For each failed seed, its case and history are written to the directory.
    /// </summary>
    public CampaignResult Run(ulong first, int count, bool isVerbose)
    {
        var result = CampaignResult.None;
        for (var seed = first; seed < first + (ulong)count; seed++)
        {
            GC.Collect(generation: 0);
            var plan = isBlackBox ? Case.BlackBoxOf(seed) : Case.Of(seed);
            var report = Simulation.Run(plan);
            if (isVerbose || !report.IsGreen)
            {
                output.WriteLine(report);
            }

            if (!report.IsGreen && !isBlackBox)
            {
                Directory.CreateDirectory(failuresDirectory);
                plan.Write(Path.Combine(failuresDirectory, $"seed-{seed}.json"));
                Simulation.Record(plan, Path.Combine(failuresDirectory, $"seed-{seed}.jsonl"));
            }

            var counts = report.Counts;
            result = result.Plus(new CampaignResult(
                1, report.IsGreen ? 0 : 1, report.SimulatedS, 0, counts.Finished, counts.Faults,
                counts.LeaderChanges, counts));
        }

        using var self = Process.GetCurrentProcess();
        return result with { CpuS = self.TotalProcessorTime.TotalSeconds };
    }

    /// <summary>Runs a range in several processes and adds up their results.</summary>
    public CampaignResult RunParallel(ulong first, int count)
    {
        var parts = Math.Min(Environment.ProcessorCount, count);
        var children = new List<Process>();
        for (var part = 0; part < parts; part++)
        {
            var (from, to) = (count * part / parts, count * (part + 1) / parts);
            children.Add(Start(first + (ulong)from, to - from));
        }

        return children.Select(Read).Aggregate(CampaignResult.None, static (sum, each) => sum.Plus(each));
    }

    /// <summary>
    /// Prints each event's count and its minimum for this number of seeds. Returns false if any event was too rare.
    /// </summary>
    public bool IsConclusive(CampaignResult campaignResult)
    {
        var isConclusive = true;
        foreach (var (name, of, perHundred) in isBlackBox ? Counts.BlackBoxMinima : Counts.Minima)
        {
            var (seen, expected) = (of(campaignResult.Counts), perHundred * campaignResult.Seeds / 100);
            isConclusive &= seen >= expected || campaignResult.Seeds < (isBlackBox ? 50 : 100);
            output.WriteLine($"  {name,-20} {seen,8} of at least {expected}");
        }

        return isConclusive;
    }

    private Process Start(ulong first, int count)
    {
        string[] range = ["part", first.ToString(CultureInfo.InvariantCulture), $"{count}"];
        var start = new ProcessStartInfo(Environment.ProcessPath!, isBlackBox ? [BlackBoxFlag, .. range] : range)
        {
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in Settings.Concat(count < MinSeedsOfLong ? SettingsOfShort : SettingsOfLong))
        {
            start.Environment[name] = value;
        }

        return Process.Start(start) ?? throw new InvalidOperationException("A process could not be started.");
    }

    // Reads a child process's output. The last line is its result, and the earlier lines are human-readable messages.
    private CampaignResult Read(Process child)
    {
        string? last = null;
        while (child.StandardOutput.ReadLine() is { } line)
        {
            if (last is not null)
            {
                output.WriteLine(last);
            }

            last = line;
        }

        child.WaitForExit();
        child.Dispose();
        return JsonSerializer.Deserialize<CampaignResult>(last ?? "null", CampaignResult.Format)
            ?? throw new InvalidOperationException("A campaign process exited without a result.");
    }
}
