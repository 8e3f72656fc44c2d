using System.Reflection;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Sched.Tests.Mutants;

/// <summary>
/// The engine of a hypothetical next version. It adds a feature level that changes a default retry delay, a command
/// result and the attempt record.
/// </summary>
internal static class NextVersion
{
    public const string AssemblyFile = "Sched.Engine.dll";

    private const string Latest = "public static int MaxSupported => Version1Rc3;";
    private const string WithLevel =
        "public const int Next = Version1Rc3 + 1; public static int MaxSupported => Next;";
    private const string WithoutLevel = $"public const int Next = Initial; {Latest}";

    /// <summary>The root directory of the checkout.</summary>
    public static string Root { get; } = FindRoot(AppContext.BaseDirectory);

    private static readonly Edit[] Edits =
    [
        new("engine/core/levels/FeatureLevels.cs", Latest, WithLevel),
        new(
            "engine/core/runs/RunTransitions.Return.cs",
            "row.Seq, row.AttemptCount, policy);",
            "row.Seq, row.AttemptCount, policy) / (entry.FeatureLevel >= FeatureLevels.Next ? 2 : 1);"),
        new(
            "engine/core/runs/RunTransitions.Return.cs",
            "ErrorMessage = detail,",
            "ErrorMessage = entry.FeatureLevel >= FeatureLevels.Next ? (byte[])[2, .. detail.Span] : detail,"),
        new(
            "engine/core/commands/Commands.cs",
            "engine.QueueCommands.Pause(this);",
            """
            engine.FeatureLevel >= FeatureLevels.Next
                ? Result.FromCode(engine.QueueCommands.Pause(this).Code, 2)
                : engine.QueueCommands.Pause(this);
            """),
    ];

    /// <param name="hasLevel">
    /// False to apply the changes unconditionally, as if the feature level had been forgotten.
    /// </param>
    public static byte[] Compile(bool hasLevel = true)
    {
        var changed = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var edit in Edits)
        {
            var path = Path.Combine(Root, edit.Path);
            changed[path] = edit.ApplyTo(changed.GetValueOrDefault(path) ?? File.ReadAllText(path));
        }

        var levels = Path.Combine(Root, Edits[0].Path);
        changed[levels] =
            changed[levels].Replace(WithLevel, hasLevel ? WithLevel : WithoutLevel, StringComparison.Ordinal);
        return Compile(changed);
    }

    // Compiles the sources directly. Querying MSBuild for the arguments, as ProjectCompiler does, would be too slow.
    private static byte[] Compile(Dictionary<string, string> changed)
    {
        var sources = Directory.EnumerateFiles(Path.Combine(Root, "engine/core"), "*.cs", SearchOption.AllDirectories)
            .Concat(Directory.EnumerateFiles(Path.Combine(Root, "artifacts/obj/Engine/release"), "*.cs"))
            .Select(path => CSharpSyntaxTree.ParseText(changed.GetValueOrDefault(path) ?? File.ReadAllText(path)));
        var libraries = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(static path => !IsOurs(Path.GetFileName(path)))
            .Append(Path.Combine(Root, "artifacts/bin/Wheel/release/Sched.Wheel.dll"))
            .Append(Path.Combine(Root, "artifacts/bin/Shared/release/Sched.Shared.dll"))
            .Select(static path => MetadataReference.CreateFromFile(path));
        var options = new CSharpCompilationOptions(
            OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release, allowUnsafe: true,
            deterministic: true);
        using var output = new MemoryStream();
        var emitted = CSharpCompilation.Create("Sched.Engine", sources, libraries, options).Emit(output);
        return emitted.Success ? output.ToArray() : throw new InvalidDataException(string.Join('\n', emitted.Diagnostics
            .Where(static each => each.Severity == DiagnosticSeverity.Error)));
    }

    /// <summary>
    /// Runs a static test method in a separately loaded copy of the Sched assemblies, in which the engine is replaced
    /// by the given assembly.
    /// </summary>
    public static void Run(byte[] engine, Action<string> method, string argument)
    {
        var own = method.Method;
        var twin = new DuplicateAssemblies(engine).LoadFromAssemblyName(own.Module.Assembly.GetName())
            .GetType(own.DeclaringType!.FullName!, throwOnError: true)!
            .GetMethod(own.Name, BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)!;
        twin.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [argument], null);
    }

    private static bool IsOurs(string file) => file.StartsWith("Sched", StringComparison.OrdinalIgnoreCase);

    private static string FindRoot(string directory) =>
        File.Exists(Path.Combine(directory, "Sched.slnx")) ? directory : FindRoot(Path.GetDirectoryName(directory)!);

    private sealed class DuplicateAssemblies(byte[] engine) : AssemblyLoadContext("next version")
    {
        protected override Assembly? Load(AssemblyName assemblyName)
        {
            var file = $"{assemblyName.Name}.dll";
            return file == AssemblyFile ? LoadFromStream(new MemoryStream(engine))
                : IsOurs(file) ? LoadFromAssemblyPath(Path.Combine(AppContext.BaseDirectory, file))
                : null;
        }
    }
}
