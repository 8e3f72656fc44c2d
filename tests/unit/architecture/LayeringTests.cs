using System.Xml.Linq;
using Xunit;

namespace Sched.Tests.Architecture;

/// <summary>
/// Checks dependencies against two tables: which layers each layer references, and which layers use each library. Both
/// must match exactly. Add a new project to the table in docs/ARCHITECTURE.md too.
/// </summary>
public sealed class LayeringTests
{
    private static readonly Dictionary<string, string[]> Arrows = new()
    {
        ["wire/shared"] = [],
        ["platform"] = [],
        ["wheel"] = ["platform", "wire/shared"],
        ["engine/core"] = ["wheel", "wire/shared"],
        ["wire/format"] = ["engine/core"],
        ["wire/api"] = ["wire/shared"],
        ["engine/calendar"] = ["wire/shared"],
        ["engine/disk"] = ["platform", "wire/format"],
        ["engine/store"] = ["engine/core", "engine/disk", "wire/format", "wire/shared"],
        ["engine/applier"] = ["engine/core", "wire/format", "wire/shared"],
        ["engine/leader"] = ["engine/applier", "engine/core", "wire/format", "wire/shared"],
        ["raft"] = ["engine/applier", "engine/core", "engine/disk", "wire/format", "wire/shared"],
        ["server"] =
        [
            "clients/dashboard", "clients/dotnet/sdk", "engine/applier", "engine/calendar", "engine/core",
            "engine/disk", "engine/leader", "engine/store", "platform", "raft", "wire/api", "wire/format",
            "wire/shared",
        ],
        ["clients/dotnet/sdk"] = ["wire/api", "wire/shared"],
        ["clients/dashboard"] = ["clients/dotnet/sdk", "wire/api", "wire/shared"],
        ["clients/dotnet/relay"] = ["clients/dotnet/sdk", "wire/api", "wire/shared"],
        ["clients/dotnet/hosting"] =
        [
            "clients/dotnet/generator", "clients/dotnet/relay", "clients/dotnet/sdk", "engine/calendar", "server",
            "wire/api", "wire/shared",
        ],
        ["clients/dotnet/generator"] = [],
        ["clients/dotnet/aspire"] = ["clients/dotnet/hosting"],
        ["clients/dotnet/efcore"] = ["clients/dotnet/hosting"],
        ["clients/dotnet/testing"] =
        [
            "clients/dotnet/hosting", "clients/dotnet/relay", "clients/dotnet/sdk", "engine/applier", "engine/calendar",
            "engine/core", "engine/leader", "engine/store", "raft", "server", "wire/api",
        ],
        ["cli"] =
        [
            "clients/dotnet/relay", "clients/dotnet/sdk", "engine/calendar", "engine/disk", "platform", "wire/api",
            "wire/shared",
        ],
        ["jepsen-style"] = ["clients/dotnet/sdk", "tests/blackbox", "tests/nodes", "tests/production", "wire/api"],
    };

    // Libraries with an empty list are used only by tests and benchmarks. Sched.Testing references some libraries
    // only because its package embeds a node.
    private static readonly Dictionary<string, string[]> Libraries = new()
    {
        ["Aspire.Hosting"] = ["clients/dotnet/aspire"],
        ["BenchmarkDotNet"] = [],
        ["Cronos"] = [],
        ["Deque.AxeCore.Playwright"] = [],
        ["DotNext.IO"] = ["raft"],
        ["DotNext.Net.Cluster"] = ["clients/dotnet/testing", "raft"],
        ["FsCheck.Xunit.v3"] = [],
        ["Google.Api.CommonProtos"] = ["wire/api"],
        ["Google.Protobuf"] = ["wire/api"],
        ["Grpc.AspNetCore"] = ["clients/dotnet/testing", "server"],
        ["Grpc.Core.Api"] = ["wire/api"],
        ["Grpc.HealthCheck"] = ["clients/dotnet/testing", "server"],
        ["Grpc.Net.Client"] = ["clients/dotnet/sdk", "jepsen-style", "server"],
        ["Grpc.Reflection"] = ["clients/dotnet/testing", "server"],
        ["Grpc.Tools"] = ["wire/api"],
        ["Hangfire.Core"] = [],
        ["Hangfire.PostgreSql"] = [],
        ["Hangfire.Storage.SQLite"] = [],
        ["Ical.Net"] = [],
        ["KubernetesClient.Aot"] = ["cli"],
        ["MailKit"] = ["clients/dotnet/testing", "server"],
        ["Microsoft.AspNetCore.Mvc.Testing"] = ["clients/dotnet/testing"],
        ["Microsoft.CodeAnalysis.BannedApiAnalyzers"] =
        [
            "clients/dotnet/sdk", "engine/applier", "engine/core", "engine/leader", "engine/store", "raft", "server",
            "wheel",
        ],
        ["Microsoft.CodeAnalysis.CSharp"] = ["clients/dotnet/generator"],
        ["Microsoft.CodeAnalysis.PublicApiAnalyzers"] =
        [
            "clients/dotnet/aspire", "clients/dotnet/efcore", "clients/dotnet/hosting", "clients/dotnet/sdk",
            "clients/dotnet/testing",
        ],
        ["Microsoft.Data.Sqlite"] = [],
        ["Microsoft.EntityFrameworkCore.Relational"] = ["clients/dotnet/efcore"],
        ["Microsoft.EntityFrameworkCore.Sqlite"] = [],
        ["Microsoft.Extensions.Diagnostics.HealthChecks"] = ["clients/dotnet/hosting"],
        ["Microsoft.Extensions.Hosting"] = ["clients/dotnet/hosting"],
        ["Microsoft.Extensions.Logging.Abstractions"] = ["clients/dotnet/sdk", "engine/leader", "engine/store", "raft"],
        ["Microsoft.Extensions.TimeProvider.Testing"] = [],
        ["Microsoft.FASTER.Core"] = ["engine/store"],
        ["Microsoft.IdentityModel.Protocols.OpenIdConnect"] = ["clients/dotnet/testing", "server"],
        ["Microsoft.Playwright"] = [],
        ["Microsoft.SqlServer.TransactSql.ScriptDom"] = [],
        ["MiniProfiler.Shared"] = [],
        ["MySqlConnector"] = [],
        ["Nerdbank.MessagePack"] = ["clients/dotnet/aspire"],
        ["NodaTime"] = ["clients/dotnet/testing", "engine/calendar"],
        ["Npgsql"] = ["cli"],
        ["Npgsql.EntityFrameworkCore.PostgreSQL"] = [],
        ["OpenTelemetry"] = ["server"],
        ["OpenTelemetry.Exporter.OpenTelemetryProtocol"] = ["server"],
        ["OpenTelemetry.Extensions.Hosting"] = [],
        ["Quartz"] = [],
        ["SourceGear.sqlite3"] = [],
        ["Spectre.Console"] = ["cli", "jepsen-style"],
        ["System.CommandLine"] = ["cli", "clients/dotnet/testing", "server"],
        ["System.IO.Hashing"] = ["engine/disk", "raft"],
        ["System.Interactive.Async"] = ["clients/dotnet/testing", "engine/store"],
        ["System.Linq.Async"] = ["clients/dotnet/testing", "engine/store"],
        ["YamlDotNet"] = ["cli"],
        ["sqlite-net-pcl"] = [],
        ["xunit.v3.assert"] = [],
        ["xunit.v3.extensibility.core"] = [],
        ["xunit.v3.mtp-v2"] = [],
    };

    public static TheoryData<string> Layers => [.. Arrows.Keys];

    public static TheoryData<string> LibraryNames => [.. Libraries.Keys];

    [Theory]
    [MemberData(nameof(Layers))]
    public void A_layer_references_exactly_the_listed_layers(string layer)
    {
        var project = Assert.Single(ProjectFile.All, project => project.Layer == layer);

        Assert.Equal(Arrows[layer].Order(), project.References.Order());
    }

    [Fact]
    public void Every_production_project_is_a_listed_layer() =>
        Assert.Equal(
            Arrows.Keys.Order(),
            ProjectFile.All.Where(project => project.IsProduction).Select(project => project.Layer).Order());

    [Fact]
    public void The_solution_contains_every_project() =>
        Assert.Equal(
            Repository.Files(".csproj"),
            XDocument.Load(Repository.Absolute("Sched.slnx"))
                .Descendants("Project")
                .Select(project => project.Attribute("Path")!.Value)
                .Order(StringComparer.Ordinal));

    [Theory]
    [MemberData(nameof(LibraryNames))]
    public void A_library_is_referenced_by_exactly_the_listed_layers(string library) =>
        Assert.Equal(
            Libraries[library],
            ProjectFile.All
                .Where(project => project.IsProduction && project.Packages.Contains(library))
                .Select(project => project.Layer)
                .Order(StringComparer.Ordinal));

    [Fact]
    public void Every_library_with_a_version_is_in_the_table() =>
        Assert.Equal(
            Libraries.Keys.Order(StringComparer.Ordinal),
            XDocument.Load(Repository.Absolute("Directory.Packages.props"))
                .Descendants("PackageVersion")
                .Select(package => package.Attribute("Include")!.Value)
                .Order(StringComparer.Ordinal));

    [Fact]
    public void Every_library_with_a_version_is_used() =>
        Assert.Empty(Libraries.Keys.Except(ProjectFile.All.SelectMany(project => project.Packages)));

    /// <summary>Shared code belongs in wire/shared or tests/shared. A source generator cannot reference them.</summary>
    [Fact]
    public void Only_the_generator_links_source_files_other_than_samples() =>
        Assert.All(
            ProjectFile.All
                .Where(project => project.Layer != "clients/dotnet/generator")
                .SelectMany(project => project.LinkedSources),
            path => Assert.Contains("/docs/samples/", path, StringComparison.Ordinal));

    [Fact]
    public void No_layer_declares_its_own_InternalsVisibleTo() =>
        Assert.DoesNotContain(ProjectFile.All, project => project.IsProduction && project.Friends.Any());
}
