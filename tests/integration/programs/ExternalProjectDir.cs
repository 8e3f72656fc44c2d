using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Programs;

/// <summary>
/// A directory outside the repository for projects that consume Sched as NuGet packages. Other packages come from the
/// local cache, so no network is needed.
/// </summary>
[CollectionDefinition(nameof(ExternalProjectDir))]
public sealed class ExternalProjectDir : IAsyncLifetime, ICollectionFixture<ExternalProjectDir>
{
    private const string DefaultSdk = "Microsoft.NET.Sdk";

    // A Native AOT build takes a minute on a busy machine.
    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(10);

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-packages-").FullName;

    /// <summary>A free port for the node that the projects start.</summary>
    public int DevPort { get; } = Ports.Hold();

    /// <summary>The local NuGet feed that holds the Sched packages under test.</summary>
    internal string Feed => Path.Combine(_directory, "feed");

    public async ValueTask InitializeAsync()
    {
        await RunAsync(
            Checkout.Root,
            "pack", "Sched.slnx", "--no-build", "--configuration", Checkout.Configuration, "--output", Feed);
        await File.WriteAllTextAsync(
            Path.Combine(_directory, "nuget.config"),
            $"""
            <configuration>
              <packageSources><clear /><add key="sched" value="{Feed}" /></packageSources>
            </configuration>
            """);
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_directory, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>The project file for an executable or a library.</summary>
    internal static string Project(string properties, string items, string sdk = DefaultSdk) => $"""
        <Project Sdk="{sdk}">
          <PropertyGroup>
            <TargetFramework>net10.0</TargetFramework>
            <Nullable>enable</Nullable>
            <ImplicitUsings>enable</ImplicitUsings>
            {properties}
          </PropertyGroup>
          <ItemGroup>{items}</ItemGroup>
        </Project>
        """;

    /// <summary>
    /// Restores additional packages into the local cache for the test projects. Skips the test if there is no network.
    /// </summary>
    internal static Task RequireAsync(string properties, string items = "", string sdk = DefaultSdk) =>
        RequireAsync(["restore"], Project(properties, items, sdk));

    /// <summary>Restores the packages used by a .NET SDK template into the local cache.</summary>
    internal static Task RequireTemplateAsync(string template) => RequireAsync(["new", template, "--output", "a"]);

    /// <summary>Creates a directory with these files.</summary>
    internal string NewDirectory(string name, params (string Name, string Content)[] files)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_directory, name)).FullName;
        foreach (var file in files)
        {
            File.WriteAllText(Path.Combine(directory, file.Name), file.Content);
        }

        return directory;
    }

    /// <summary>Runs a dotnet command and asserts success.</summary>
    internal async Task RunAsync(string directory, params string[] words)
    {
        using var dotnet = Start(directory, words);
        var end = await dotnet.EndAsync(BuildTimeout);
        Assert.SkipWhen(
            end.Out.Contains("nativeaot-prerequisites", StringComparison.Ordinal),
            "There is no linker for native code.");
        Assert.True(end.ExitCode == 0, $"dotnet {string.Join(' ', words)}\n{end.Out}{end.Error}");
    }

    private static async Task RequireAsync(string[] words, string? project = null)
    {
        var dir = Directory.CreateTempSubdirectory("sched-require-").FullName;
        try
        {
            if (project is not null)
            {
                await File.WriteAllTextAsync(Path.Combine(dir, "a.csproj"), project);
            }

            using var dotnet = new RunningProgram("dotnet", words, directory: dir, environment: Quiet);
            var end = await dotnet.EndAsync(BuildTimeout);
            Assert.SkipUnless(end.ExitCode == 0, $"Packages of this test cannot be restored here: {end.Out}");
        }
        finally
        {
            Directory.Delete(dir, recursive: true);
        }
    }

    internal RunningProgram Start(string dir, params string[] words) => new(
        "dotnet", words, directory: dir, environment: Environment);

    /// <summary>Starts a program built here, in the Development environment.</summary>
    internal RunningProgram StartBuilt(string program, params string[] arguments) => new(
        program, [.. arguments, "--Sched:DevPort", $"{DevPort}"],
        environment: [.. Environment, ("DOTNET_ENVIRONMENT", "Development")]);

    private static IEnumerable<(string Name, string? Value)> Quiet =>
    [
        // Disable MSBuild node reuse and the compiler server, because their lingering processes would keep the output
        // pipe open.
        ("MSBUILDDISABLENODEREUSE", "1"),
        ("UseSharedCompilation", "false"),
        ("DOTNET_CLI_TELEMETRY_OPTOUT", "1"),
        ("DOTNET_NOLOGO", "1"),
    ];

    private IEnumerable<(string Name, string? Value)> Environment =>
    [
        .. Quiet,

        // Use a private package cache, or later builds with the same version would pick up this build's packages.
        ("NUGET_PACKAGES", Path.Combine(_directory, "installed")),
        ("NUGET_FALLBACK_PACKAGES", Programs.InstalledPackages),
        ("XDG_DATA_HOME", Path.Combine(_directory, "data")),
    ];
}
