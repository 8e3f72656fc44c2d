using System.Collections.Concurrent;
using System.Diagnostics;

namespace Sched.Tests.Mutants;

/// <summary>
/// Searches for a seed with which a mutant violates a black-box rule, and the unmutated code does not. Any other
/// failure, including a crash, says nothing about that rule.
/// </summary>
internal sealed class BlackBoxRunner(string root)
{
    private const int ProcessSeeds = 8;

    // The output of the unmutated programs, by command line.
    private readonly ConcurrentDictionary<string, string[]> _controls = new(StringComparer.Ordinal);

    private readonly string _simulator = Path.Combine(root, "artifacts/bin/Simulator/release/Sched.Tests.Simulator");
    private readonly string _harness = Path.Combine(root, "artifacts/bin/JepsenStyle/release/jepsen-style");

    public SeedRangeResult RunSimulator(MutantWorkspace mutated, string rule, int first, int count)
    {
        var (seeds, cpuSeconds) = (0, 0.0);
        while (seeds < count)
        {
            var result = mutated.RunBlackBox(first + seeds, count - seeds, rule);
            (seeds, cpuSeconds) = (seeds + result.Seeds, cpuSeconds + result.CpuSeconds);
            var seed = first + seeds - 1;
            if (result.Property == rule && PassesUnmutated(rule, _simulator, ["--black-box", "range", $"{seed}", "1"]))
            {
                return new SeedRangeResult(rule, $"seed {seed}", seeds, cpuSeconds);
            }
        }

        return new SeedRangeResult(null, "", seeds, cpuSeconds);
    }

    /// <param name="option">The option of <c>jepsen-style guarantees</c> that selects the mutated copy.</param>
    public SeedRangeResult RunProcesses(string rule, string option, string copy)
    {
        for (var seed = 1; seed <= ProcessSeeds; seed++)
        {
            string[] arguments = ["guarantees", "--seed", $"{seed}", "--secs", "30"];
            var output = OutputOf(_harness, [.. arguments, option, copy]);
            if (output.Any(line => MutantWorkspace.Reports(line, rule)) && PassesUnmutated(rule, _harness, arguments))
            {
                return new SeedRangeResult(rule, $"seed {seed}", seed, 0);
            }
        }

        return new SeedRangeResult(null, "", ProcessSeeds, 0);
    }

    // Both programs end with a line of JSON, unless they crash.
    private bool PassesUnmutated(string rule, string program, string[] arguments) =>
        _controls.GetOrAdd(string.Join(' ', arguments), _ => OutputOf(program, arguments)) is [.., ['{', ..]] output
        && !output.Any(line => MutantWorkspace.Reports(line, rule));

    private static string[] OutputOf(string program, string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
