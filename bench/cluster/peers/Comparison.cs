using Sched.ClusterBench.Peers.Systems;
using Sched.JepsenStyle;
using Sched.JepsenStyle.Cluster;
using Sched.Tests.Nodes;

namespace Sched.ClusterBench.Peers;

/// <summary>
/// The <c>bench</c> command: runs the workloads on one system at a time, in alternating rounds, and prints a report.
/// Progress goes to standard error.
/// </summary>
internal sealed class Comparison(Results results, double seconds, bool isSmoke)
{
    private static readonly string[] OptionNames =
        ["--systems", "--rows", "--rounds", "--secs", "--size", "--schedd", "--baseline", "--chart"];

    /// <summary>
    /// Runs the comparison and prints the report. Returns false if a measurement failed, in which case the report
    /// contains only the successful measurements.
    /// </summary>
    public static async Task<bool> MeasureAsync(ReadOnlyMemory<string> words, CancellationToken cancellation)
    {
        var options = Arguments.Parse(words.Span, OptionNames);
        var isSmoke = options.Text("--size") switch
        {
            null or "full" => false,
            "smoke" => true,
            var size => throw new UsageException($"--size must be full or smoke, not '{size}'."),
        };
        var rounds = options.Number("--rounds", isSmoke ? 1 : 3, 1, 100);
        var seconds = isSmoke ? 0.3 : options.Number("--secs", 2, 1, 60);
        var workloads = Select(options, "--rows", Workload.All(isSmoke), static row => row.Id)
            ?? [.. Workload.All(isSmoke).Where(static row => row.IsDefault)];
        var results = new Results(SelectSystems(options), workloads);

        using var scratch = new TemporaryDirectory("sched-");
        var machine = Machine.Describe(scratch.Path);
        var succeeded = await new Comparison(results, seconds, isSmoke).RunAsync(rounds, cancellation);
        Console.WriteLine($"{machine}Rounds: {rounds}. Submit and steady workloads run for {seconds} s per round.\n");
        Console.Write(new Report(results).ToMarkdown());
        if (options.Text("--chart") is { } path)
        {
            await File.WriteAllTextAsync(path, Chart.ToSvg(results), cancellation);
        }

        return succeeded;
    }

    // Selects the systems to measure. A system that is not installed is an error if --systems names it, and is skipped
    // otherwise.
    private static List<SystemProfile> SelectSystems(Arguments options)
    {
        SystemProfile[] all =
        [
            SchedSystem.Profile(options.Text("--schedd") ?? Checkout.Schedd),
            HangfireSystem.Profile, QuartzSystem.Profile, BullMqSystem.Profile,
            RedisSystem.Profile, PostgreSqlSystem.Profile, EtcdSystem.Profile,
        ];
        var named = Select(options, "--systems", all, static system => system.Id);
        List<SystemProfile> wanted = named ?? [.. all];
        if (options.Text("--baseline") is { } directory)
        {
            wanted.Insert(0, SchedSystem.Baseline(directory));
        }

        return wanted.FindAll(system =>
        {
            if (system.Requires.FirstOrDefault(static file => !InstalledPrograms.Has(file)) is not { } missing)
            {
                return true;
            }

            var problem = $"{system.Name} requires '{missing}'. Run: {system.InstallCommand}";
            Console.Error.WriteLine(named is null ? $"Skipped: {problem}" : throw new UsageException(problem));
            return false;
        });
    }

    // Returns the items that a comma-separated option names, or null if the option is absent.
    private static List<T>? Select<T>(Arguments options, string option, IReadOnlyList<T> all, Func<T, string> idOf)
    {
        var ids = options.Text(option)?.Split(',');
        if (ids?.Except(["all", .. all.Select(idOf)]).FirstOrDefault() is { } unknown)
        {
            throw new UsageException($"{option} has no '{unknown}'. Use all, {string.Join(", ", all.Select(idOf))}.");
        }

        return ids is null ? null : [.. all.Where(each => ids.Contains("all") || ids.Contains(idOf(each)))];
    }

    private async Task<bool> RunAsync(int rounds, CancellationToken cancellation)
    {
        var succeeded = true;
        for (var round = 1; round <= rounds; round++)
        {
            // Even rounds run in reverse, so that a drift in the machine's speed favors no system.
            var systems = round % 2 == 0 ? results.Systems.Reverse() : results.Systems;
            foreach (var stage in results.Workloads.GroupBy(static workload => workload.Stage))
            {
                foreach (var system in systems)
                {
                    Workload[] workloads = [.. stage.Where(each => !system.NotApplicable.ContainsKey(each.Id))];
                    succeeded &= workloads.Length == 0 || await TemporaryDirectory.UseAsync(
                        "sched-", directory => RunStageAsync(round, system, workloads, directory, cancellation));
                }
            }
        }

        return succeeded;
    }

    private async Task<bool> RunStageAsync(
        int round, SystemProfile profile, Workload[] workloads, string directory, CancellationToken cancellation)
    {
        // Limit the duration, because waiting for a lost job would otherwise block the benchmark forever.
        var timeout = TimeSpan.FromMinutes(isSmoke ? 2 : 15);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        var (step, start) = ("start", TimeProvider.System.GetTimestamp());
        await using var system = profile.Create(directory);
        try
        {
            results.SetVersion(profile, await system.StartAsync(deadline.Token));
            var experiment = new Experiment(system, profile, seconds, isSmoke, deadline.Token);
            step = "warm-up";
            await experiment.PrepareAsync(workloads[0].Stage);
            if (experiment.WarmUpRates.Count > 0)
            {
                Log($"jobs/s in each second: {string.Join(' ', experiment.WarmUpRates.Select(Summary.Format))}");
            }

            foreach (var workload in workloads)
            {
                step = workload.Id;
                var stats = await workload.RunAsync(experiment);
                results.Add(profile, workload, stats);
                Log(string.Join<Measurement>(", ", stats));
            }

            return true;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            // Log the failure and continue with the other systems. The exit code reports that something failed.
            Log($"FAILED: {(deadline.IsCancellationRequested ? $"timeout after {timeout}" : failure.Message)}");
            return false;
        }

        void Log(string text) => Console.Error.WriteLine(
            $"Round {round}, {profile.Name}, {step} (+{TimeProvider.System.GetElapsedTime(start).TotalSeconds:F0} s): "
            + text);
    }
}
