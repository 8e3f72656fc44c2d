using Sched.Tests.Nodes;
using Xunit;
using YamlDotNet.RepresentationModel;

namespace Sched.Tests.Integration.Machines;

/// <summary>Lints and renders the chart in <c>deploy/helm</c>, without a cluster.</summary>
public sealed class HelmChartTests
{
    private const string Header =
        "# Generated from deploy/helm with its default values. See docs/operate/kubernetes.md for the Secrets.\n"
        + "# Do not edit. To regenerate, run HelmChartTests (tests/integration/deploy) with UPDATE_GOLDEN=1.\n";

    private const string Everything =
        "--set=podMonitor.enabled=true,prometheusRule.enabled=true,networkPolicy.enabled=true,backup.enabled=true,"
        + "spread.machines=preferred,spread.zones=required,service.extraNames={a.example},"
        + "image.pullSecrets={pull},storage.className=fast,nodeSelector.disk=ssd,podLabels.team=a,"
        + "workers.a.image=a,workers.a.tokenSecret=a,workers.a.jobNamespaces={b},workers.a.keda.prometheus=http://p,"
        + "workers.a.keda.namespace=n,workers.a.keda.queue=q,workers.a.keda.jobsPerReplica=5,"
        + "workers.a.keda.minReplicas=0,workers.a.keda.maxReplicas=9";

    [Theory]
    [InlineData("--set=replicas=1")]
    [InlineData("--set=replicas=3")]
    [InlineData("--set=restore.file=a.backup")]
    [InlineData(Everything)]
    public async Task The_chart_passes_helm_lint(string values)
    {
        var end = await HelmAsync("lint", "--strict", "deploy/helm", values);

        Assert.True(end.ExitCode == 0, end.Text);
    }

    [Fact]
    public async Task The_plain_manifest_is_the_chart_with_default_values()
    {
        var path = Path.Combine(Checkout.Root, "deploy", "kubernetes", "sched.yaml");
        var manifest = Header + await RenderTextAsync();
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
        {
            await File.WriteAllTextAsync(path, manifest, TestContext.Current.CancellationToken);
        }

        Assert.Equal(manifest, await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task All_options_together_render_every_kind_but_no_Secret() => Assert.Equal(
        "ConfigMap CronJob Deployment NetworkPolicy PodDisruptionBudget PodMonitor "
        + "PrometheusRule Role RoleBinding ScaledObject Service ServiceAccount StatefulSet",
        string.Join(' ', Parse(await RenderTextAsync(Everything)).Select(KindOf).Distinct().Order()));

    [Fact]
    public async Task Three_and_five_replicas_have_the_same_pod_template() => Assert.Equal(
        (await RenderAsync("StatefulSet", "--set=replicas=3"))["spec"]["template"].ToString(),
        (await RenderAsync("StatefulSet", "--set=replicas=5"))["spec"]["template"].ToString());

    [Fact]
    public async Task No_node_starts_during_a_restore()
    {
        string[] kinds = [.. Parse(await RenderTextAsync("--set=restore.file=a.backup")).Select(KindOf)];

        Assert.Contains("Job", kinds);
        Assert.DoesNotContain("StatefulSet", kinds);
    }

    [Fact]
    public async Task A_single_node_never_bootstraps() => Assert.DoesNotMatch(
        @"SCHED_BOOTSTRAP\b", await RenderTextAsync("--set=replicas=1,bootstrap=true"));

    [Fact]
    public async Task The_PrometheusRule_has_the_rules_of_alerts_yml()
    {
        var rules = Parse(await File.ReadAllTextAsync(
            Path.Combine(Checkout.Root, "deploy", "alerts.yml"), TestContext.Current.CancellationToken));
        var rendered = (await RenderAsync("PrometheusRule", Everything))["spec"];

        // Helm sorts the keys. Equals ignores their order, and Assert.Equal does not.
        Assert.True(rendered.Equals(Assert.Single(rules)), rendered.ToString());
    }

    [Fact]
    public async Task Metrics_are_scraped_with_a_token_over_TLS_and_the_plain_port_has_none()
    {
        var scrape = (await RenderAsync("PodMonitor", Everything))["spec"]["podMetricsEndpoints"][0];

        Assert.Equal(("api", "https"), ($"{scrape["port"]}", $"{scrape["scheme"]}"));
        Assert.Equal("sched-metrics-token", $"{scrape["authorization"]["credentials"]["name"]}");
        Assert.Equal("sched-ca", $"{scrape["tlsConfig"]["ca"]["secret"]["name"]}");
        Assert.DoesNotContain("SCHED_HTTP_EXPOSE", await RenderTextAsync(Everything), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_become_environment_variables()
    {
        var set = await RenderAsync("StatefulSet", """--set-json=settings={"expected-jobs":50000000}""");

        Assert.Contains(
            (YamlSequenceNode)set["spec"]["template"]["spec"]["containers"][0]["env"],
            static each => $"{each["name"]}" == "SCHED_EXPECTED_JOBS" && $"{each["value"]}" == "50000000");
    }

    // A node ignores variables that it does not know, so a renamed setting would fail silently.
    [Fact]
    public async Task The_chart_sets_only_settings_that_exist()
    {
        var reference = new MarkdownPage("docs/reference/configuration.md").Text;
        var set = await RenderAsync("StatefulSet");
        var members = await RenderAsync("ConfigMap");

        Assert.All(
            ((YamlSequenceNode)set["spec"]["template"]["spec"]["containers"][0]["env"])
                .Select(static each => each["name"]).Concat(((YamlMappingNode)members["data"]).Children.Keys),
            name => Assert.Contains($"`{name}`", reference, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("replicas=2", "replicas")]
    [InlineData("replica=5", "replica")]
    [InlineData("storage.size=big", "size")]
    [InlineData("workers.mail.image=mail", "tokenSecret")]
    [InlineData("settings.bootstrap=true", "bootstrap")]
    [InlineData("settings.data-dir=/other", "data-dir")]
    public async Task An_invalid_value_is_rejected_by_name(string value, string name)
    {
        var end = await HelmAsync("template", "deploy/helm", "--set", value);

        Assert.NotEqual(0, end.ExitCode);
        Assert.Contains(name, end.Error, StringComparison.Ordinal);
    }

    private static string KindOf(YamlNode resource) => resource["kind"].ToString();

    private static async Task<YamlNode> RenderAsync(string kind, params string[] options) =>
        Assert.Single(Parse(await RenderTextAsync(options)), resource => KindOf(resource) == kind);

    private static async Task<string> RenderTextAsync(params string[] options)
    {
        var end = await HelmAsync(["template", "sched", "deploy/helm", "--namespace=sched", .. options]);
        Assert.True(end.ExitCode == 0, end.Text);
        return end.Out;
    }

    private static YamlNode[] Parse(string text)
    {
        using var reader = new StringReader(text);
        var stream = new YamlStream();
        stream.Load(reader);
        return [.. stream.Documents.Select(static document => document.RootNode)];
    }

    private static async Task<ProcessResult> HelmAsync(params string[] arguments)
    {
        Assert.SkipUnless(InstalledPrograms.Has("helm"), "There is no 'helm' on the PATH. .ci/install installs it.");
        using var helm = new RunningProgram("helm", arguments, directory: Checkout.Root);
        return await helm.EndAsync();
    }
}
