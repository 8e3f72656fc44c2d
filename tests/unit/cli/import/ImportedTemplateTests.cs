using System.Text.Json.Nodes;
using Sched.Cli;
using Sched.Cli.Schedules;
using Sched.Cli.Workers;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>A CronJob's <c>jobTemplate</c> on its way through <c>import kubernetes</c> to the job's payload.</summary>
public sealed class ImportedTemplateTests
{
    private const string Pod = "template: {spec: {containers: [{name: a, image: b}]}}";

    [Fact]
    public async Task The_payload_is_the_template_as_Kubernetes_reads_it()
    {
        var payload = await PayloadAsync("""
            {metadata: {namespace: kube-system, creationTimestamp: null, labels: {tier: "1"}}, spec: {
              parallelism: 3, template: {spec: {
                automountServiceAccountToken: no,
                volumes: [{name: t, emptyDir: {}}, {name: s, secret: {defaultMode: 0644}}],
                containers: [{name: a, args: ["$(A)", "1", "true", "", "x\ny: #"], envFrom: [{secretRef: {name: s}}],
                  resources: {limits: {cpu: 0.5, memory: 1Gi}}}, {name: b}]}}}}
            """.ReplaceLineEndings(" "));
        var expected = JsonNode.Parse("""
            {"metadata": {"namespace": "shop", "labels": {"tier": "1"}}, "spec": {
              "parallelism": 3, "backoffLimit": 6, "template": {"spec": {
                "automountServiceAccountToken": false,
                "volumes": [{"name": "t", "emptyDir": {}}, {"name": "s", "secret": {"defaultMode": 420}}],
                "containers": [{"name": "a", "args": ["$(A)", "1", "true", "", "x\ny: #"],
                  "envFrom": [{"secretRef": {"name": "s"}}],
                  "resources": {"limits": {"cpu": 0.5, "memory": "1Gi"}}}, {"name": "b"}]}}}}
            """);
        Assert.True(JsonNode.DeepEquals(expected, payload), payload.ToJsonString());
    }

    [Theory]
    [InlineData("backoffLimit: 0,", "", 0)]
    [InlineData("backoffLimitPerIndex: 1,", "", null)]
    [InlineData("backoffLimit: 3,", " --sched-defaults", null)]
    public async Task Kubernetes_retries_unless_Sched_defaults_are_requested(string field, string option, int? limit) =>
        Assert.Equal(
            limit, (int?)(await PayloadAsync($"{{spec: {{{field} {Pod}}}}}", option))["spec"]!["backoffLimit"]);

    [Theory]
    [InlineData("manualSelector: true", 0)]
    [InlineData("script: x", 270_000)]
    public async Task A_template_that_no_worker_could_run_is_rejected(string field, int padding)
    {
        var terminal = new Terminal { Input = CronJob($"{{spec: {{{field}{new string('x', padding)}, {Pod}}}}}") };
        Assert.Equal(ExitCodes.Rejected, await terminal.RunAsync("import kubernetes -"));
        Assert.Empty(terminal.Out);
    }

    private static string CronJob(string template) =>
        "kind: CronJob\nmetadata: {name: a, namespace: shop}\n"
        + $"spec: {{schedule: '@daily', timeZone: UTC, jobTemplate: {template}}}";

    private static async Task<JsonNode> PayloadAsync(string template, string options = "")
    {
        var terminal = new Terminal { Input = CronJob(template) };
        Assert.Equal(ExitCodes.Ok, await terminal.RunAsync($"import kubernetes -{options}"));
        var job = Assert.Single(ManifestFile.Read(terminal.Out, "default").Schedules).Request.Job;
        Assert.Equal((JobTemplate.ContentType, JobTemplate.Queue), (job.ContentType, job.Queue));
        return JsonNode.Parse(job.Payload.Span)!;
    }
}
