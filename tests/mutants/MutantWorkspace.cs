using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Sched.Tests.Mutants;

/// <summary>The result of running a range of seeds.</summary>
/// <param name="Property">The first property violated; null if none.</param>
/// <param name="Seeds">The number of seeds that were run.</param>
internal sealed record SeedRangeResult(string? Property, string Message, int Seeds, double CpuSeconds);

/// <summary>A copy of the simulator or test binaries with one assembly replaced.</summary>
internal sealed partial class MutantWorkspace : IDisposable
{
    private const string Program = "Sched.Tests.Simulator";

    // The CPU time after which a seed counts as hung. The largest seeds take over a minute without a mutant.
    private static readonly TimeSpan MaxSeedCpu = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(4);

    private readonly string _directory;

    public MutantWorkspace(string output, string directory)
    {
        _directory = directory;
        Copy(output, directory);
    }

    public static void Copy(string source, string target)
    {
        foreach (var file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy, overwrite: true);
        }
    }

    public string PathOf(string file) => Path.Combine(_directory, file);

    public void Put(string assemblyFile, byte[] assembly)
    {
        File.Delete(Path.Combine(_directory, Path.ChangeExtension(assemblyFile, ".pdb")));
        File.WriteAllBytes(Path.Combine(_directory, assemblyFile), assembly);
    }

    /// <summary>Runs seeds until one fails.</summary>
    public SeedRangeResult Run(int first, int count) => Run(["range", $"{first}", $"{count}"], count, rule: null);

    /// <summary>Runs black-box seeds until one violates the rule. Other failures do not end the run.</summary>
    public SeedRangeResult RunBlackBox(int first, int count, string rule) =>
        Run(["--black-box", "range", $"{first}", $"{count}"], count, rule);

    /// <summary>Whether a line of output reports a seed that violates a black-box rule.</summary>
    public static bool Reports(string line, string rule) =>
        Failure().Match(line).Groups["property"].Value.Split('+').Contains(rule);

    /// <summary>Runs one test.</summary>
    public SeedRangeResult Test(TestName test)
    {
        var name = $"{test.Class}.{test.Method}";
        using var tests = Process.Start(new ProcessStartInfo(Path.Combine(_directory, $"Sched.Tests.{test.Project}"))
        {
            RedirectStandardOutput = true,
            WorkingDirectory = _directory,
            ArgumentList = { "-method", $"*.{name}", "-noColor" },
        })!;
        var output = tests.StandardOutput.ReadToEndAsync();
        if (!tests.WaitForExit(TestTimeout))
        {
            tests.Kill(entireProcessTree: true);
            return new SeedRangeResult(name, "The test timed out.", 1, 0);
        }

        // If the process crashed but no test failed, report "crash": that does not prove that the test detected the
        // mutant.
        var hasFailed = output.Result.Contains("[FAIL]", StringComparison.Ordinal);
        var property = tests.ExitCode == 0 ? null : hasFailed ? test.Class : "crash";
        return new SeedRangeResult(property, name, 1, 0);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private SeedRangeResult Run(string[] arguments, int count, string? rule)
    {
        using var simulator = Process.Start(new ProcessStartInfo(PathOf(Program), arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = _directory,
        })!;
        using var lines = new BlockingCollection<string?>();
        simulator.OutputDataReceived += (_, line) => lines.Add(line.Data);
        simulator.ErrorDataReceived += static (_, _) => { };
        simulator.BeginOutputReadLine();
        simulator.BeginErrorReadLine();
        var result = Follow(simulator, lines, count, rule);
        simulator.Kill();
        simulator.WaitForExit();
        return result;
    }

    private static SeedRangeResult Follow(Process simulator, BlockingCollection<string?> lines, int count, string? rule)
    {
        var (seeds, cpu, cpuBefore) = (0, TimeSpan.Zero, TimeSpan.Zero);
        while (true)
        {
            cpu = simulator.HasExited ? cpu : simulator.TotalProcessorTime;
            if (!lines.TryTake(out var line, Look))
            {
                if (cpu - cpuBefore > MaxSeedCpu)
                {
                    return new SeedRangeResult("hang", "A seed timed out.", seeds + 1, cpu.TotalSeconds);
                }

                continue;
            }

            if (line is null)
            {
                return seeds == count
                    ? new SeedRangeResult(null, "", seeds, cpu.TotalSeconds)
                    : new SeedRangeResult("crash", "The program ended.", seeds + 1, cpu.TotalSeconds);
            }

            seeds += line.StartsWith("seed ", StringComparison.Ordinal) ? 1 : 0;
            cpuBefore = cpu;
            if (Failure().Match(line) is { Success: true } failure && (rule is null || Reports(line, rule)))
            {
                var property = rule ?? failure.Groups["property"].Value;
                return new SeedRangeResult(NameOf(property), failure.Groups["message"].Value, seeds, cpu.TotalSeconds);
            }
        }
    }

    private static string NameOf(string property) => property == nameof(UnreachableException) ? "invariant" : property;

    [GeneratedRegex(@"^seed \d+: \w+, FAILED (?<property>[^:]*): (?<message>.*)", RegexOptions.CultureInvariant)]
    private static partial Regex Failure();
}
