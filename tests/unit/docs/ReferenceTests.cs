using Sched.Tests.Architecture;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>
/// The generated pages in docs/reference match the source. Run these tests with UPDATE_GOLDEN=1 to rewrite the pages.
/// </summary>
public sealed class ReferenceTests
{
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
    public void The_Python_routes_match_the_descriptors() => Golden.CheckFile(
        Repository.Absolute("clients/python/src/schedclient/_routes.py"), ClientRoutes.GeneratePython());

    [Fact]
    public void The_TypeScript_routes_match_the_descriptors() => Golden.CheckFile(
        Repository.Absolute("clients/node/src/routes.ts"), ClientRoutes.GenerateTypeScript());

    private static void Check(string name, ReferencePage page) =>
        Golden.CheckFile(Repository.Absolute($"docs/reference/{name}.md"), page.ToString());
}
