using System.Collections.Concurrent;

namespace Sched.Tests.Mutants;

/// <summary>Injects mutants into copies of this checkout's binaries.</summary>
internal sealed class MutationRunner(string root)
{
    // Stop testing a mutant once it has survived this many tries, because it can no longer be killed in the required
    // nine out of ten.
    private const int MaxSurvivals = 2;

    // These seeds only show that a recompiled project works. 'make sim' tests the unmutated code.
    private const int ControlSeeds = 3;

    private readonly BlackBoxRunner _blackBox = new(root);
    private readonly Dictionary<string, ProjectCompiler> _compilers = new(StringComparer.Ordinal);
    private readonly Lock _compilersLock = new();
    private readonly ConcurrentDictionary<(ProjectCompiler, TestName?), Lazy<SeedRangeResult>> _controls = new();
    private readonly string _scratch = Path.Combine(root, "artifacts/mutants");

    public string Mutated { get; } = Path.Combine(root, "tests/mutants/cases");

    /// <summary>Tests a mutant. Thread-safe. An invalid mutant gives a result with an error.</summary>
    public MutantResult Run(Mutant mutant, int tries, int seeds)
    {
        try
        {
            // Black-box mutants have their own control runs.
            return mutant.BlackBox is null && RunUnchanged(mutant) is { Property: not null } control
                ? new MutantResult(mutant, []) { Error = $"The unmutated code fails too: {control.Message}" }
                : RunMutated(mutant, tries, seeds);
        }
        catch (InvalidDataException e)
        {
            return new MutantResult(mutant, []) { Error = e.Message };
        }
    }

    // The control run, with the recompiled but unmutated project. If it fails, a kill would prove nothing.
    private SeedRangeResult RunUnchanged(Mutant mutant)
    {
        var compiler = CompilerOf(mutant.Path);
        return _controls.GetOrAdd((compiler, mutant.Test), _ => new Lazy<SeedRangeResult>(() =>
        {
            var assembly = compiler.Compile(new Dictionary<string, string>());
            using var workspace = NewWorkspace($"{mutant.Name}-control", mutant.Test?.Project);
            workspace.Put(compiler.AssemblyFile, assembly);
            return mutant.Test is null ? workspace.Run(1, ControlSeeds) : workspace.Test(mutant.Test);
        })).Value;
    }

    private MutantResult RunMutated(Mutant mutant, int tries, int seeds)
    {
        if (mutant.BlackBox == BlackBoxFeed.Processes)
        {
            // Real processes need the whole machine for a minute per seed, so there is only one try.
            return new MutantResult(mutant, [RunProcesses(mutant)]);
        }

        using var workspace = Mutate(mutant, mutant.Test?.Project);
        if (mutant.Test is not null)
        {
            // A test has no random seed, so one try is enough.
            return new MutantResult(mutant, [workspace.Test(mutant.Test)]);
        }

        var results = new SeedRangeResult?[tries];
        var survived = 0;
        Parallel.For(0, tries, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, number =>
        {
            if (Volatile.Read(ref survived) < MaxSurvivals)
            {
                var result = mutant.BlackBox is null
                    ? workspace.Run(1 + (number * seeds), seeds)
                    : _blackBox.RunSimulator(workspace, mutant.Expect, 1 + (number * seeds), seeds);
                Interlocked.Add(ref survived, result.Property is null ? 1 : 0);
                results[number] = result;
            }
        });
        return new MutantResult(mutant, [.. results.OfType<SeedRangeResult>()]);
    }

    private SeedRangeResult RunProcesses(Mutant mutant)
    {
        if (!mutant.Path.EndsWith(".cs", StringComparison.Ordinal))
        {
            using var clients = new ClientsCopy(root, Path.Combine(_scratch, mutant.Name), Changed(mutant));
            return _blackBox.RunProcesses(mutant.Expect, "--clients", clients.Location);
        }

        using var driver = Mutate(mutant, "ConformanceDriver");
        return _blackBox.RunProcesses(mutant.Expect, "--dotnet-driver", driver.PathOf("Sched.Tests.ConformanceDriver"));
    }

    private MutantWorkspace Mutate(Mutant mutant, string? project)
    {
        var compiler = CompilerOf(mutant.Path);
        var assembly = compiler.Compile(Changed(mutant));
        var workspace = NewWorkspace(mutant.Name, project);
        workspace.Put(compiler.AssemblyFile, assembly);
        return workspace;
    }

    private MutantWorkspace NewWorkspace(string name, string? project) =>
        new(Path.Combine(root, "artifacts/bin", project ?? "Simulator", "release"), Path.Combine(_scratch, name));

    private Dictionary<string, string> Changed(Mutant mutant)
    {
        var changed = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var edit in mutant.Edits)
        {
            var path = Path.Combine(root, edit.Path);
            changed[path] = edit.ApplyTo(changed.GetValueOrDefault(path) ?? File.ReadAllText(path));
        }

        return changed;
    }

    private ProjectCompiler CompilerOf(string path)
    {
        var directory = Path.GetDirectoryName(Path.Combine(root, path))!;
        while (Directory.GetFiles(directory, "*.csproj").Length == 0)
        {
            directory = Path.GetDirectoryName(directory)!;
        }

        lock (_compilersLock)
        {
            if (!_compilers.TryGetValue(directory, out var compiler))
            {
                compiler = ProjectCompiler.Of(Directory.GetFiles(directory, "*.csproj")[0]);
                _compilers.Add(directory, compiler);
            }

            return compiler;
        }
    }
}
