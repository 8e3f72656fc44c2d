namespace Sched.Tests.Nodes;

/// <summary>Locates this checkout's files and built binaries.</summary>
internal static class Checkout
{
    public const string HooksVariable = "DOTNET_STARTUP_HOOKS";

    private const string Landmark = "Sched.slnx";

    private static readonly string Output = AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar);

    public static string Root => FindRoot(Output);

    /// <summary>The build configuration, in lowercase.</summary>
    public static string Configuration { get; } = Path.GetFileName(Output);

    /// <summary>
    /// The path of schedd. The SCHED_NODE environment variable overrides it, so that these clients can be tested
    /// against another version of the server.
    /// </summary>
    public static string Schedd =>
        Environment.GetEnvironmentVariable("SCHED_NODE") ?? Published("schedd") ?? Built("Server", "schedd");

    public static string Schedctl => Published("schedctl") ?? Built("Cli", "schedctl");

    public static string Shop => Built("Shop", "Sched.Shop");

    /// <summary>The path of another project's build output, in the current configuration.</summary>
    public static string Built(string project, string file)
    {
        var path = Path.Combine(Root, "artifacts", "bin", project, Configuration, file);
        return File.Exists(path) ? path : throw new InvalidOperationException($"{path} not found. Run 'make build'.");
    }

    /// <summary>
    /// The assembly of <c>tests/programs/hooks</c>, which injects faults into a process that has it in
    /// <see cref="HooksVariable"/>.
    /// </summary>
    public static string Hooks => Built("Hooks", "Sched.Tests.Hooks.dll");

    // Returns a program's path in the directory named by SCHED_PROGRAMS, which is the output of 'make publish'; null if
    // that variable is not set.
    private static string? Published(string program) =>
        Environment.GetEnvironmentVariable("SCHED_PROGRAMS") is { } directory
            ? Path.Combine(Root, directory, program)
            : null;

    private static string FindRoot(string? directory) =>
        directory is null ? throw new InvalidOperationException($"{Output} is not inside a checkout.")
        : File.Exists(Path.Combine(directory, Landmark)) ? directory
        : FindRoot(Path.GetDirectoryName(directory));
}
