using System.Diagnostics;
using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;

namespace Sched.Tests.Mutants;

/// <summary>
/// Compiles a project in-process with the same compiler arguments as the build. After the first time this takes about a
/// second.
/// </summary>
internal sealed class ProjectCompiler
{
    private readonly CSharpCommandLineArguments _arguments;
    private readonly Dictionary<string, SyntaxTree> _trees;
    private readonly MetadataReference[] _references;
    private readonly ISourceGenerator[] _generators;

    private ProjectCompiler(CSharpCommandLineArguments arguments)
    {
        (_arguments, _generators) = (arguments, GeneratorsOf(arguments));
        _trees = arguments.SourceFiles.ToDictionary(
            static file => file.Path, file => Parse(file.Path, File.ReadAllText(file.Path)));
        _references =
        [
            .. arguments.MetadataReferences.Select(static reference =>
                MetadataReference.CreateFromFile(reference.Reference, reference.Properties)),
        ];
    }

    /// <summary>The file name of the assembly.</summary>
    public string AssemblyFile => Path.GetFileName(_arguments.OutputFileName)!;

    public static ProjectCompiler Of(string projectFile) => new(CSharpCommandLineParser.Default.Parse(
        AskBuild(projectFile), Path.GetDirectoryName(projectFile), sdkDirectory: null));

    /// <summary>Compiles the assembly, overriding the contents of some files.</summary>
    public byte[] Compile(IReadOnlyDictionary<string, string> changed)
    {
        var trees = _trees.Select(tree =>
            changed.TryGetValue(tree.Key, out var text) ? Parse(tree.Key, text) : tree.Value);

        // Suppress warnings, because a mutant may leave code unused.
        var options = _arguments.CompilationOptions.WithGeneralDiagnosticOption(ReportDiagnostic.Suppress);
        var compilation = CSharpCompilation.Create(_arguments.CompilationName, trees, _references, options);
        var driver = CSharpGeneratorDriver.Create(_generators, parseOptions: _arguments.ParseOptions);
        driver.RunGeneratorsAndUpdateCompilation(compilation, out var whole, out _);
        using var output = new MemoryStream();
        var emitted = whole.Emit(
            output, manifestResources: _arguments.ManifestResources, options: _arguments.EmitOptions
                .WithDebugInformationFormat(Microsoft.CodeAnalysis.Emit.DebugInformationFormat.PortablePdb));
        if (!emitted.Success)
        {
            var errors = emitted.Diagnostics.Where(static each => each.Severity == DiagnosticSeverity.Error);
            throw new InvalidDataException($"Compilation failed:\n{string.Join('\n', errors)}");
        }

        return output.ToArray();
    }

    private SyntaxTree Parse(string path, string text) =>
        CSharpSyntaxTree.ParseText(SourceText.From(text, System.Text.Encoding.UTF8), _arguments.ParseOptions, path);

    private static ISourceGenerator[] GeneratorsOf(CSharpCommandLineArguments arguments)
    {
        // Each reference adds its path to the loader, so all are created before any generator is loaded.
        var loader = new Loader();
        AnalyzerFileReference[] analyzers = [.. arguments.AnalyzerReferences.Select(analyzer =>
            new AnalyzerFileReference(Path.GetFullPath(analyzer.FilePath, arguments.BaseDirectory!), loader))];
        return [.. analyzers.SelectMany(static analyzer => analyzer.GetGenerators(LanguageNames.CSharp))];
    }

    // Asks MSBuild for the project's compiler arguments. This runs every build step except the compiler itself, so that
    // generated files exist. A nonexistent output file is named so that MSBuild does not skip the compile target as up
    // to date.
    private static string[] AskBuild(string projectFile)
    {
        var start = new ProcessStartInfo("dotnet") { RedirectStandardOutput = true };
        string[] arguments =
        [
            "msbuild", projectFile, "-target:Compile", "-getItem:CscCommandLineArgs", "-property:Configuration=Release",
            "-property:SkipCompilerExecution=true", "-property:ProvideCommandLineArgs=true",
            "-property:BuildProjectReferences=false", "-property:NonExistentFile=none/none",
        ];
        Array.ForEach(arguments, start.ArgumentList.Add);
        using var build = Process.Start(start)!;
        var answer = build.StandardOutput.ReadToEnd();
        build.WaitForExit();
        if (build.ExitCode != 0)
        {
            throw new InvalidOperationException($"The build does not tell the arguments of {projectFile}:\n{answer}");
        }

        return
        [
            .. JsonDocument.Parse(answer).RootElement.GetProperty("Items").GetProperty("CscCommandLineArgs")
                .EnumerateArray().Select(static item => item.GetProperty("Identity").GetString()!),
        ];
    }

    // Each project has its own context, because projects use different builds of generators with the same name.
    private sealed class Loader : AssemblyLoadContext, IAnalyzerAssemblyLoader
    {
        private readonly List<string> _paths = [];

        public Loader() => Resolving += (_, name) =>
            _paths.Find(path => Path.GetFileNameWithoutExtension(path) == name.Name) is { } found
                ? LoadFromAssemblyPath(found)
                : null;

        public void AddDependencyLocation(string fullPath) => _paths.Add(fullPath);

        public Assembly LoadFromPath(string fullPath) => LoadFromAssemblyPath(fullPath);
    }
}
