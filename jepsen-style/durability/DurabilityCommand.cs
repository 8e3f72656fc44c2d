using System.Collections.Concurrent;
using System.Text.Json;
using Sched.JepsenStyle.Cluster;
using Sched.Tests.Nodes;
using Spectre.Console;

namespace Sched.JepsenStyle.Durability;

/// <summary>Runs rounds of disk, process and membership faults under load.</summary>
internal static class DurabilityCommand
{
    // The number of suites that run in parallel. They mostly wait for elections and restarts.
    private const int KindsAtOnce = 2;

    private delegate IAsyncEnumerable<Round> Run(int seed, int rounds, string directory);

    public static Task<bool> RunAsync(ReadOnlyMemory<string> words, CancellationToken cancellation)
    {
        var arguments = Arguments.Parse(
            words.Span, "--schedd", "--seed", "--mode", "--only", "--except", "--rounds", "--next", "--baseline");
        var schedd = arguments.Text("--schedd") ?? Checkout.Schedd;
        var seed = arguments.Number("--seed", 1, 0, int.MaxValue);
        var form = arguments.Text("--mode") ?? "long";
        if (form is not ("short" or "long"))
        {
            throw new UsageException($"--mode must be short or long, not '{form}'.");
        }

        var upgrade = arguments.Text("--next") is { } next ? UpgradeSuite.ToNextVersion(schedd, next)
            : arguments.Text("--baseline") is { } baseline ? UpgradeSuite.FromBaseline(baseline, schedd)
            : null;
        var kinds = upgrade is not null ? [(UpgradeSuite.Kind, 1, 6, upgrade.RunAsync)] : Kinds(schedd);
        string[] known = [.. kinds.Select(static it => it.Kind)];
        var chosen = (ParseKinds(arguments, "--only", known) ?? known)
            .Except(ParseKinds(arguments, "--except", known) ?? []).ToHashSet();
        kinds = [.. kinds.Where(it => chosen.Contains(it.Kind))];

        var rounds = arguments.Number("--rounds", 0, 0, 10_000);
        kinds = [.. kinds.Where(it => rounds > 0 || form == "long" || it.Few > 0)];
        return TemporaryDirectory.UseAsync(
            "sched-durability-",
            async directory =>
            {
                var all = new ConcurrentQueue<Round>();
                var options = new ParallelOptions
                {
                    MaxDegreeOfParallelism = KindsAtOnce,
                    CancellationToken = cancellation,
                };

                // These suites have time limits, so no other cluster may starve them of CPU time.
                var isAlone =
                    kinds.ToLookup(static it => it.Kind is LeadershipTransferSuite.Kind or SiteLossSuite.Kind);
                await Parallel.ForEachAsync(isAlone[false], options, RunSuiteAsync);
                foreach (var suite in isAlone[true])
                {
                    await RunSuiteAsync(suite, cancellation);
                }

                return Report([.. all]);

                async ValueTask RunSuiteAsync((string Kind, int Few, int Many, Run Run) it, CancellationToken stop)
                {
                    // The directory name must not contain spaces, because LD_PRELOAD treats them as separators.
                    var own = Path.Combine(directory, it.Kind.Replace(' ', '-'));
                    Directory.CreateDirectory(own);
                    var count = rounds > 0 ? rounds : form == "short" ? it.Few : it.Many;
                    await CollectAsync(it.Kind, seed, it.Run(seed, count, own), all, stop);
                }
            });
    }

    // Returns null if the option is absent.
    private static string[]? ParseKinds(Arguments arguments, string option, string[] known)
    {
        var named = arguments.Text(option)?.Split(',');
        return named?.Except(known).FirstOrDefault() is { } unknown
            ? throw new UsageException($"{option} has the unknown kind '{unknown}'. Kinds: {string.Join(", ", known)}.")
            : named;
    }

    // An exception ends only its own suite, with a failed round.
    private static async Task CollectAsync(
        string kind, int seed, IAsyncEnumerable<Round> rounds, ConcurrentQueue<Round> all, CancellationToken stop)
    {
        var start = TimeProvider.System.GetTimestamp();
        try
        {
            await foreach (var round in rounds.WithCancellation(stop))
            {
                Add(round);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            Add(new Round(kind, seed, RoundResult.Failed, $"the suite ended early: {e}"));
        }

        void Add(Round round)
        {
            var seconds = TimeProvider.System.GetElapsedTime(start).TotalSeconds;
            Console.WriteLine($"{round.Kind} {round.Seed} {round.End} after {seconds:F0} s: {round.What}");
            all.Enqueue(round);
        }
    }

    // Lists each suite with its number of rounds in short mode and in long mode. The longest suites start first, so
    // that none runs alone at the end. The cases of the poisoned-entry suite are also covered by FailedEntryTests.
    private static (string Kind, int Few, int Many, Run Run)[] Kinds(string schedd) =>
    [
        (CrashPointSuite.Kind, 4, 10_000,
            (seed, rounds, directory) => new CrashPointSuite(schedd).RunAsync(seed, rounds, directory)),
        (DiskFullSuite.Kind, 0, 3, new DiskFullSuite(schedd, 600, 160, submitters: 4).RunAsync),
        (DiskErrorSuite.Kind, 1, 36, new DiskErrorSuite(schedd).RunAsync),
        (CrashSuite.Kind, 1, 30, new CrashSuite(schedd).RunAsync),
        (BadNetworkSuite.Kind, 1, 15, new BadNetworkSuite(schedd).RunAsync),
        (SyncTraceSuite.Kind, 1, 5, new SyncTraceSuite(schedd).RunAsync),
        (BitFlipSuite.Kind, 5, 300, new BitFlipSuite(schedd).RunAsync),
        (DiskLossSuite.Kind, 1, 5, new DiskLossSuite(schedd).RunAsync),
        (LeadershipTransferSuite.Kind, 1, 20, new LeadershipTransferSuite(schedd).RunAsync),
        (PowerLossSuite.OneKind, 1, 20, new PowerLossSuite(schedd, isForAll: false).RunAsync),
        (PowerLossSuite.AllKind, 1, 20, new PowerLossSuite(schedd, isForAll: true).RunAsync),
        (DiskFullSuite.LargeKind, 0, 1, new DiskFullSuite(schedd, 4_096, 1_024, submitters: 64).RunAsync),
        (SiteLossSuite.Kind, 0, 2, new SiteLossSuite(schedd).RunAsync),
        (SpikeSuite.Kind, 0, 2, new SpikeSuite(schedd).RunAsync),
        (PoisonEntrySuite.Kind, 0, 10, new PoisonEntrySuite(schedd).RunAsync),
    ];

    private static bool Report(Round[] rounds)
    {
        var table = new Table().Border(TableBorder.Simple).AddColumns(
            "Rounds", "held", "inconclusive", "skipped", "failed");
        foreach (var kind in rounds.GroupBy(static round => round.Kind))
        {
            table.AddRow([kind.Key, .. Enum.GetValues<RoundResult>().Select(
                end => $"{kind.Count(round => round.End == end)}")]);
        }

        AnsiConsole.Write(table);

        // The marker is the one of a failed test, so that .ci/run repeats these lines at its end.
        foreach (var round in rounds.Where(static round => round.End is RoundResult.Failed or RoundResult.Inconclusive))
        {
            Console.WriteLine($"{round.Kind} {round.Seed} {round.End}: {round.What} [FAIL]");
        }

        var isWell = rounds.All(
            round => round.End == RoundResult.Held || (Prerequisites.MayBeMissing && round.End == RoundResult.Skipped));
        Console.WriteLine(JsonSerializer.Serialize(new
        {
            work = "durability",
            rounds = rounds.GroupBy(static round => round.Kind).ToDictionary(
                static kind => kind.Key, static kind => kind.Count()),
            failed = rounds.Count(static round => round.End == RoundResult.Failed),
            inconclusive = rounds.Count(static round => round.End == RoundResult.Inconclusive),
            skipped = rounds.Count(static round => round.End == RoundResult.Skipped),
            acked = rounds.Sum(static round => round.Acknowledged),
            lost = rounds.Sum(static round => round.Lost),
        }));
        return isWell;
    }
}
