namespace Sched.JepsenStyle.Soak;

/// <summary>Plots and checks a finished soak. It needs only the files of the run.</summary>
internal static class SoakReport
{
    private const int PartitionsPerMessage = 32;

    private static readonly string[] Clients = ["dotnet", "python", "node"];

    /// <summary>Prints the results, and returns whether the soak passed.</summary>
    public static bool Run(string directory, CancellationToken cancellation)
    {
        var (plan, samples) = (SoakPlan.Read(directory), SampleFile.Read(directory));
        var chart = Path.Combine(directory, "soak.svg");
        File.WriteAllText(chart, new SoakChart(samples, plan).ToSvg());
        Console.WriteLine($"The plot is {chart}.");
        var isStable = CheckGrowth(samples, plan);
        var isCorrect = CheckHistory(directory, plan, cancellation);
        return isStable && isCorrect;
    }

    private static bool CheckGrowth(Sample[] samples, SoakPlan plan)
    {
        var growths = GrowthRule.Check(samples, plan);
        Console.WriteLine($"Averages in the two halves of the last {plan.Window.TotalMinutes:0.##} minutes:");
        Array.ForEach(growths, static growth => Console.WriteLine($"  {growth}"));
        if (!plan.ReachesSteadyState)
        {
            Console.WriteLine($"These limits do not apply, because nodes grow for {plan.GrowthTime.TotalMinutes} min.");
        }

        return !plan.ReachesSteadyState || Array.TrueForAll(growths, static growth => growth.IsTolerated);
    }

    private static bool CheckHistory(string directory, SoakPlan plan, CancellationToken cancellation)
    {
        var check = PartitionedCheck.Run(directory, PrintProgress, cancellation);
        foreach (var violation in check.Violations)
        {
            Console.WriteLine(violation);
        }

        var violations = check.Violations.Sum(static each => each.Count);
        Console.WriteLine($"Checked {check.Jobs} jobs: {violations} violations.");
        var allRanJobs = CheckClients("Handler runs", check.HandlerRuns);
        var allRanParents = CheckClients("Runs of parents with steps and children", check.ParentRuns);

        // A short run has so few parents that a client may receive none, and its window is no longer than a reconnect.
        var isMixComplete = plan.ReachesSteadyState
            ? CheckStalls(check, plan) && allRanParents
            : check.ParentRuns.Count > 0;
        return violations == 0 && allRanJobs && isMixComplete;
    }

    // The other workers take over the jobs of a worker that has not reconnected after a kill, so no other check fails.
    private static bool CheckStalls(PartitionedCheck check, SoakPlan plan)
    {
        var stalled = check.FindStalledClients(plan.Window);
        foreach (var client in stalled)
        {
            Console.WriteLine($"FAILED: {client} ran no job in the last {plan.Window.TotalMinutes:0.##} minutes.");
        }

        return stalled.Length == 0;
    }

    // Prints the runs of each client, and returns whether every language has some.
    private static bool CheckClients(string title, SortedDictionary<string, long> runs)
    {
        var idle = Array.FindAll(
            Clients, client => !runs.Keys.Any(name => name.StartsWith(client, StringComparison.Ordinal)));
        var counts = runs.Select(static each => $"{each.Key} {each.Value}")
            .Concat(idle.Select(static client => $"{client} NONE"));
        Console.WriteLine($"{title}: {string.Join(", ", counts)}.");
        return idle.Length == 0;
    }

    private static void PrintProgress(int partitions)
    {
        if (partitions % PartitionsPerMessage == 0)
        {
            Console.WriteLine($"Checked {partitions} of {PartitionFormat.Partitions} partitions of the history.");
        }
    }
}
