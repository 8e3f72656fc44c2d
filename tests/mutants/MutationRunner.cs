namespace Sched.Tests.Mutants;

/// <summary>Injects mutants into copies of this checkout's binaries.</summary>
internal sealed class MutationRunner(string root)
{
    // Stop testing a mutant once it has survived this many tries, because it can no longer be killed in the required
    // nine out of ten.
    private const int MaxSurvivals = 2;

    private readonly BlackBoxRunner _blackBox = new(root);
    private readonly Dictionary<string, ProjectCompiler> _compilers = new(StringComparer.Ordinal);
    private readonly string _scratch = Path.Combine(root, "artifacts/mutants");

    public string Mutated { get; } = Path.Combine(root, "tests/mutants/cases");

    /// <summary>
    /// Control run: runs the seeds and the mutants' tests against the recompiled but unmutated projects. Black-box
    /// mutants have their own control runs.
    /// </summary>
    public SeedRangeResult RunUnchanged(IReadOnlyCollection<Mutant> mutants, int seeds)
    {
        var last = new SeedRangeResult(null, "", 0, 0);
        foreach (var group in mutants.Where(static each => each.BlackBox is null).GroupBy(static each => each.Test))
        {
            using var workspace = NewWorkspace("control", group.Key?.Project);
            foreach (var compiler in group.Select(mutant => CompilerOf(mutant.Path)).Distinct())
            {
                workspace.Put(compiler.AssemblyFile, compiler.Compile(new Dictionary<string, string>()));
            }

            last = group.Key is null ? workspace.Run(1, seeds) : workspace.Test(group.Key);
            if (last.Property is not null)
            {
                break;
            }
        }

        return last;
    }

    public MutantResult Run(Mutant mutant, int tries, int seeds)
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

        if (!_compilers.TryGetValue(directory, out var compiler))
        {
            compiler = ProjectCompiler.Of(Directory.GetFiles(directory, "*.csproj")[0]);
            _compilers.Add(directory, compiler);
        }

        return compiler;
    }
}
