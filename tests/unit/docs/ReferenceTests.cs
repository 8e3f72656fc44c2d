using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Sched.Server.Http;
using Sched.Tests.Architecture;
using Sched.Tests.Nodes;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>
/// The generated pages and source files are current. <c>make docs-reference</c> rewrites them.
/// </summary>
public sealed class ReferenceTests
{
    private static readonly JsonSerializerOptions Readable =
        new() { WriteIndented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    [Fact]
    public void The_CLI_page_matches_the_command_tree() => Check("cli", CliReference.Generate());

    [Fact]
    public void The_configuration_page_matches_the_settings() =>
        Check("configuration", ConfigurationReference.Generate());

    [Fact]
    public void The_limits_page_matches_the_constants() => Check("limits", LimitReference.Generate());

    [Fact]
    public void The_errors_page_matches_the_protocol() => Check("errors", ErrorReference.Generate());

    [Fact]
    public void The_alerts_page_matches_the_alert_kinds() => Check("alerts", AlertReference.Generate());

    [Fact]
    public void The_metrics_page_matches_the_exported_metrics() => Check("metrics", MetricReference.Generate());

    [Fact]
    public void The_routes_page_matches_the_descriptors() => Check("http-routes", RouteReference.Generate());

    [Fact]
    public void The_OpenAPI_document_matches_what_a_node_serves() => Golden.CheckFile(
        Repository.Absolute("docs/reference/openapi.json"),
        $"{JsonNode.Parse(OpenApiGenerator.GenerateJson())!.ToJsonString(Readable)}\n");

    [Fact]
    public void The_field_ranges_match_the_descriptors() => Golden.CheckFile(
        Repository.Absolute("wire/api/FieldRanges.cs"), DotNetContract.GenerateFieldRanges());

    [Fact]
    public void The_error_reasons_of_the_SDK_match_the_descriptors() => Golden.CheckFile(
        Repository.Absolute("clients/dotnet/sdk/ErrorReasons.cs"), DotNetContract.GenerateErrorReasons());

    [Fact]
    public void The_Python_contract_matches_the_descriptors() => Golden.CheckFile(
        Repository.Absolute("clients/python/src/schedclient/_contract.py"), ClientContract.GeneratePython());

    [Fact]
    public void The_TypeScript_contract_matches_the_descriptors() => Golden.CheckFile(
        Repository.Absolute("clients/node/src/contract.ts"), ClientContract.GenerateTypeScript());

    [Fact]
    public void The_README_table_matches_the_benchmark_results() => Golden.CheckFile(
        Repository.Absolute("README.md"),
        PerformanceTable.Update(
            new MarkdownPage("README.md").Text, new MarkdownPage("docs/concepts/benchmarks.md").Text));

    private static void Check(string name, ReferencePage page) =>
        Golden.CheckFile(Repository.Absolute($"docs/reference/{name}.md"), page.ToString());
}
