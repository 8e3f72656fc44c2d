using System.Collections.Concurrent;
using System.Globalization;

namespace Sched.Tests.Mutants;

/// <summary>
/// Injects each mutant into a copy of the simulator and runs seeds until one kills it. Each try uses a different seed
/// range.
/// </summary>
internal static class Program
{
    private const int SeedsPerTry = 200;

    private const string Usage = """
        mutants [--tries N] [--seeds N] [NAME ...]     test the mutants; NAME may be a prefix: M04 S
        mutants next SOURCE DIR                        copy SOURCE's schedd as a next version, with and without a level
        """;

    public static int Main(string[] arguments)
    {
        if (arguments is ["next", var source, var directory])
        {
            WriteNext(source, directory);
            return 0;
        }

        var (tries, seeds, names) = (10, SeedsPerTry, new List<string>());
        for (var i = 0; i < arguments.Length; i++)
        {
            switch (arguments[i])
            {
                case "--tries" when i + 1 < arguments.Length:
                    tries = int.Parse(arguments[++i], CultureInfo.InvariantCulture);
                    break;
                case "--seeds" when i + 1 < arguments.Length:
                    seeds = int.Parse(arguments[++i], CultureInfo.InvariantCulture);
                    break;
                case ['-', ..]:
                    Console.Error.WriteLine(Usage);
                    return 2;
                default:
                    names.Add(arguments[i]);
                    break;
            }
        }

        var runner = new MutationRunner(NextVersion.Root);
        var all = Mutant.ReadAll(runner.Mutated);
        if (names.Find(name => Select(all, name).Length == 0) is { } unknown)
        {
            Console.Error.WriteLine($"No mutant in {runner.Mutated} has a name that starts with '{unknown}'.");
            return 2;
        }

        Mutant[] mutants = names.Count == 0 ? all : [.. names.SelectMany(name => Select(all, name)).Distinct()];
        return Run(runner, mutants, tries, seeds) ? 0 : 1;
    }

    // A full name selects one mutant, even if it is also a prefix of other names.
    private static Mutant[] Select(Mutant[] all, string name) => Array.Find(all, it => it.Name == name) is { } mutant
        ? [mutant]
        : Array.FindAll(all, it => it.Name.StartsWith(name, StringComparison.Ordinal));

    private static bool Run(MutationRunner mutationRunner, Mutant[] mutants, int tries, int seeds)
    {
        var results = new ConcurrentQueue<MutantResult>();

        // Seeds only compute, so mutants with one try share the cores. Tests and real processes have time limits, and
        // run alone.
        var concurrent = mutants.Where(mutant => mutant.IsSimulated && tries == 1).ToArray();
        Parallel.ForEach(
            Partitioner.Create(concurrent, EnumerablePartitionerOptions.NoBuffering),
            new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
            TestMutant);
        foreach (var serial in mutants.Except(concurrent))
        {
            TestMutant(serial);
        }

        Console.WriteLine(KillTable.Write(results.OrderBy(static each => each.Mutant.Name, StringComparer.Ordinal)));
        foreach (var result in results.Where(static each => !each.IsKilled))
        {
            Console.WriteLine(
                result.Error is null ? $"Survived: {result.Mutant.Name}" : $"Invalid: {result.Mutant.Name}");
        }

        Console.WriteLine($"{results.Count(static each => each.IsKilled)} of {results.Count} mutants killed.");
        return results.All(static each => each.IsKilled);

        void TestMutant(Mutant mutant)
        {
            var tested = mutationRunner.Run(mutant, tries, seeds);
            results.Enqueue(tested);
            var kill = tested.Tries.FirstOrDefault(static each => each.Property is not null);
            var detail = tested.Error ?? (kill is null ? "Survived." : $"{kill.Property}: {kill.Message}");
            Console.Error.WriteLine($"{KillTable.RowOf(tested)}\n    {detail}");
        }
    }

    private static void WriteNext(string source, string directory)
    {
        foreach (var (name, hasLevel) in new[] { ("next", true), ("forgotten", false) })
        {
            new MutantWorkspace(source, Path.Combine(directory, name)).Put(
                NextVersion.AssemblyFile, NextVersion.Compile(hasLevel));
        }
    }
}
