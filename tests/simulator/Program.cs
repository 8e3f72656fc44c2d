using System.Globalization;
using System.Text.Json;
using Sched.Tests.Checker;
using Sched.Tests.Checker.History;
using Sched.Tests.Simulator.FailedEntries;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator;

internal static class Program
{
    private const string Usage = """
        simulator run COUNT [FIRST]      run seeds in parallel, one process per core
        simulator range FIRST COUNT      run seeds in this process and print one line per seed
        simulator watch SEED|FILE        run one case and print every event
        simulator shrink SEED|FILE OUT   minimize a failing case
        simulator record SEED|FILE OUT   write a run's history to a file
        simulator check HISTORY          check a recorded history
        simulator entries COUNT [DROP]   model clusters with unappliable entries; DROP disables one condition
        simulator entry SEED [DROP]      run one such cluster and print every event

        With --black-box as the first argument, seeds run the black-box workload and checker.
        """;

    private const string Failures = "artifacts/sim";

    public static int Main(string[] arguments)
    {
        var isBlackBox = arguments is [Campaign.BlackBoxFlag, ..];
        arguments = arguments[(isBlackBox ? 1 : 0)..];
        var campaign = new Campaign(Console.Out, Failures, isBlackBox);
        Case Read(string what) =>
            File.Exists(what) ? Case.Read(what) : isBlackBox ? Case.BlackBoxOf(Seed(what)) : Case.Of(Seed(what));
        switch (arguments)
        {
            case ["run", var count, .. var rest]:
                return Run(campaign, Number(count), rest.Length > 0 ? Seed(rest[0]) : 1);
            case ["range" or "part", var first, var count]:
                return Range(campaign, Seed(first), Number(count), isVerbose: arguments[0] == "range");
            case ["watch", var what]:
                return Watch(Read(what));
            case ["shrink", var what, var path]:
                return Shrink(Read(what), path);
            case ["record", var what, var path]:
                Simulation.Record(Read(what), path);
                return 0;
            case ["check", var path]:
                return Check(path);
            case ["entries", var count, .. var rest]:
                return SearchEntries(Number(count), Dropped(rest));
            case ["entry", var seed, .. var rest]:
                new ClusterModel(Seed(seed), Dropped(rest), Console.WriteLine).Run();
                return 0;
            default:
                Console.Error.WriteLine(Usage);
                return 2;
        }
    }

    private static int Run(Campaign campaign, int count, ulong first)
    {
        var result = campaign.RunParallel(first, count);
        var isConclusive = campaign.IsConclusive(result);
        if (!isConclusive)
        {
            Console.WriteLine("Inconclusive: some events were too rare in this run.");
        }

        Console.WriteLine(JsonSerializer.Serialize(result, CampaignResult.Format));
        return result.Failed > 0 || !isConclusive ? 1 : 0;
    }

    private static int Range(Campaign campaign, ulong first, int count, bool isVerbose)
    {
        var result = campaign.Run(first, count, isVerbose);
        Console.WriteLine(JsonSerializer.Serialize(result, CampaignResult.Format));
        return result.Failed > 0 ? 1 : 0;
    }

    private static int Watch(Case plan)
    {
        Console.WriteLine(plan.Options);
        var report = Simulation.Run(plan, Console.WriteLine);
        Console.WriteLine(report.Fault?.ToString() ?? "");
        Console.WriteLine(report);
        return report.IsGreen ? 0 : 1;
    }

    private static int Shrink(Case plan, string path)
    {
        if (Simulation.Shrink(plan) is not { } smallest)
        {
            Console.WriteLine("The case does not fail.");
            return 1;
        }

        smallest.Write(path);
        Console.WriteLine($"{smallest.Faults.Length} faults, {smallest.Operations.Length} operations: {smallest.Note}");
        return 0;
    }

    private static int Check(string path)
    {
        using var checker = new HistoryChecker(World.ClockError);
        var at = 0L;
        try
        {
            foreach (var seen in HistoryFile.Read(path))
            {
                at = seen.At;
                checker.Take(seen);
            }
        }
        catch (Exception fault)
        {
            Console.WriteLine(FormattableString.Invariant($"{at / (double)TimeSpan.TicksPerSecond:0.000000} {fault}"));
            return 1;
        }

        Console.WriteLine("No violations found.");
        return 0;
    }

    private static int SearchEntries(int count, Condition dropped)
    {
        var counts = new ClusterCounts();
        var faults = Search.Run(1, count, dropped, counts);
        foreach (var (seed, fault) in faults.Values)
        {
            Console.WriteLine($"Seed {seed}: {fault}");
        }

        Console.WriteLine(JsonSerializer.Serialize(counts, CampaignResult.Format));
        return faults.Count > 0 ? 1 : 0;
    }

    private static Condition Dropped(string[] rest) =>
        rest is [var name] ? Enum.Parse<Condition>(name) : Condition.None;

    private static ulong Seed(string text) => ulong.Parse(text, CultureInfo.InvariantCulture);

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
