using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>
/// The modules of <c>server/</c>. A module may depend only on those listed before it. Unused usings are compile errors,
/// so the usings show a module's dependencies.
/// </summary>
public sealed class ModuleLayeringTests
{
    private const string Server = "Sched.Server";

    private static readonly string[] FromTheGroundUp =
    [
        "requests", "platform", "health", "settings", "telemetry", "tls", "storage", "peers", "output", "membership",
        "monitors", "auth", "jobs", "queues", "schedules", "workers", "alerts", "cluster", "http", "commands",
    ];

    private static readonly SourceFile[] Files =
    [
        .. Repository.Files(".cs").Select(SourceFile.Read).Where(static file => file.IsUnder("server")),
    ];

    public static TheoryData<string> Modules => [.. FromTheGroundUp];

    [Theory]
    [MemberData(nameof(Modules))]
    public void A_module_depends_only_on_lower_modules(string module)
    {
        var above = FromTheGroundUp.SkipWhile(each => each != module).Skip(1).Select(NamespaceOf).ToHashSet();
        ThrowIfAny(
            from file in FilesOf(module)
            from name in file.Syntax.DescendantNodes().OfType<NameSyntax>()
            where above.Contains(name.ToString())
            select file.Fault(name, $"{module} must not know {name}"));
    }

    /// <summary>
    /// These modules must reach the cluster only through <c>Replica</c> and <c>LeaderRouter</c>, because reading and
    /// changing cluster state is all that they need.
    /// </summary>
    [Theory]
    [InlineData("auth")]
    [InlineData("jobs")]
    [InlineData("queues")]
    [InlineData("schedules")]
    public void A_module_does_not_use_the_log_the_peers_or_the_node_status(string module) => ThrowIfAny(
        from file in FilesOf(module)
        from name in file.Syntax.DescendantNodes().OfType<IdentifierNameSyntax>()
        where name.Identifier.Text is "IClusterView" or "IClusterLog" or "RaftNode" or "PeerTable" or "NodeStatus"
            or "LocalMember" or "MembershipChanger" or "LeadershipTransfer" or "NodeReportBuilder"
        select file.Fault(name, $"{module} must not know {name}"));

    /// <summary>The flags of <c>NodeStatus</c> and <c>DiskState</c> have no lock, so each has one writer.</summary>
    [Theory]
    [InlineData("IsWaitingToJoin", "Bootstrapper")]
    [InlineData("IsFormingCluster", "Bootstrapper")]
    [InlineData("IsBlockedByDuplicateNode", "Bootstrapper")]
    [InlineData("BlockingOldMemberName", "Bootstrapper")]
    [InlineData("FailedEntryError", "FailedEntryMonitor")]
    [InlineData("UntrustedClockJump", "ClockMonitor")]
    [InlineData("Memory", "MemoryMonitor")]
    [InlineData("IsMemoryFull", "MemoryMonitor")]
    [InlineData("OpenWaitRequestCount", "WaitInterceptor")]
    [InlineData("IsLowOnSpace", "DiskMonitor")]
    [InlineData("IsOutOfSpace", "DiskMonitor")]
    public void A_status_flag_has_one_writer(string flag, string writer) => Assert.Equal(
        [writer],
        from file in Files
        where file.Syntax.DescendantNodes().OfType<AssignmentExpressionSyntax>()
            .Select(static assignment => assignment.Left.ToString())
            .Any(target => target.EndsWith($"status.{flag}", StringComparison.OrdinalIgnoreCase)
                || target.EndsWith($"disk.{flag}", StringComparison.OrdinalIgnoreCase))
        select Path.GetFileNameWithoutExtension(file.Path));

    /// <summary>
    /// The top-level types wire the modules into a node, which only <c>commands</c> may run. They are visible without a
    /// using directive, so search for their names.
    /// </summary>
    [Fact]
    public void Only_commands_depend_on_top_level_types()
    {
        var names = Files.Where(static file => ModuleOf(file).Length == 0)
            .SelectMany(static file => file.Syntax.DescendantNodes().OfType<BaseNamespaceDeclarationSyntax>())
            .SelectMany(static space => space.Members.OfType<BaseTypeDeclarationSyntax>())
            .Select(static type => type.Identifier.Text)
            .ToHashSet();

        Assert.NotEmpty(names);
        ThrowIfAny(
            from file in Files
            where ModuleOf(file) is not ("" or "commands")
            from name in file.Syntax.DescendantNodes().OfType<IdentifierNameSyntax>()
            where names.Contains(name.Identifier.Text) && !IsMember(name)
            select file.Fault(name, $"a module must not know {name}"));
    }

    [Fact]
    public void Only_the_entry_point_depends_on_commands() => ThrowIfAny(
        from file in FilesOf("")
        where file.Path != "server/Program.cs"
        from name in file.Syntax.DescendantNodes().OfType<NameSyntax>()
        where name.ToString() == NamespaceOf("commands")
        select file.Fault(name, $"a top-level type must not know {name}"));

    [Fact]
    public void Every_directory_is_a_listed_module() =>
        Assert.Equal(
            FromTheGroundUp.Order(StringComparer.Ordinal),
            Files.Select(ModuleOf).Where(static module => module.Length > 0).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    public void Namespaces_match_directories() =>
        Assert.All(FromTheGroundUp, static module => Assert.All(FilesOf(module), file => Assert.Equal(
            NamespaceOf(module),
            file.Syntax.DescendantNodes().OfType<BaseNamespaceDeclarationSyntax>().Single().Name.ToString())));

    private static void ThrowIfAny(IEnumerable<string> faults)
    {
        var all = string.Join('\n', faults);
        Assert.True(all.Length == 0, all);
    }

    private static IEnumerable<SourceFile> FilesOf(string module) => Files.Where(file => ModuleOf(file) == module);

    private static string ModuleOf(SourceFile file) => file.Path.Split('/') is [_, var module, _, ..] ? module : "";

    private static string NamespaceOf(string module) => $"{Server}.{char.ToUpperInvariant(module[0])}{module[1..]}";

    private static bool IsMember(IdentifierNameSyntax name) =>
        name.Parent is MemberAccessExpressionSyntax access && access.Name == name;
}
