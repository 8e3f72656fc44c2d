using System.Text;
using System.Text.Json.Nodes;
using Sched.Cli;
using Sched.Cli.Workers;
using Sched.Sdk;
using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>What a Job template may contain, and the Kubernetes Job that is made from it.</summary>
public sealed class JobTemplateTests
{
    private const string Containers = "'containers': [{'name': 'a'}]";

    private static readonly KubernetesAllowList Allowed = new(["a", "b"], ["a/runner", "b/default"], false);

    [Fact]
    public void The_content_type_requires_the_command_role() =>
        Assert.True(ShellJobDetector.HasCommand("mail", JobTemplate.ContentType));

    [Theory]
    [InlineData("'hostNetwork': true", "hostNetwork")]
    [InlineData("'hostPID': true", "hostPID")]
    [InlineData("'hostIPC': true", "hostIPC")]
    [InlineData("'nodeName': 'control-plane'", "nodeName")]
    [InlineData("'priorityClassName': 'system-node-critical'", "priorityClassName")]
    [InlineData("'volumes': [{'name': 'v', 'emptyDir': {}, 'hostPath': {'path': '/'}}]", "hostPath")]
    [InlineData("'volumes': [{'name': 'v', 'gitRepo': {}}]", "gitRepo")]
    [InlineData("'securityContext': {'sysctls': [{'name': 'kernel.x'}]}", "sysctls")]
    [InlineData("'securityContext': {'seccompProfile': {'type': 'Unconfined'}}", "seccompProfile")]
    [InlineData("'securityContext': {'windowsOptions': {'hostProcess': true}}", "windowsOptions.hostProcess")]
    public void A_privileged_pod_needs_the_option(string field, string privilege)
    {
        var template = OfPod("b", $"{field}, {Containers}");
        Assert.Equal([privilege], template.Privileges);
        Assert.NotNull(Allowed.WhyNot(template));
        Assert.Null(new KubernetesAllowList(["b"], ["b/default"], allowsPrivileged: true).WhyNot(template));
    }

    [Theory]
    [InlineData("'securityContext': {'privileged': true}", "privileged")]
    [InlineData("'securityContext': {'capabilities': {'add': ['CHOWN', 'SYS_ADMIN']}}", "capability SYS_ADMIN")]
    [InlineData("'securityContext': {'procMount': 'Unmasked'}", "procMount")]
    [InlineData("'securityContext': {'appArmorProfile': {'type': 'Unconfined'}}", "appArmorProfile")]
    [InlineData("'securityContext': {'seLinuxOptions': {'type': 'spc_t'}}", "seLinuxOptions.type")]
    [InlineData("'ports': [{'containerPort': 80}, {'hostPort': 80}]", "hostPort")]
    [InlineData("'lifecycle': {'preStop': {'httpGet': {'host': '127.0.0.1'}}}", "lifecycle.preStop.httpGet.host")]
    public void A_privilege_is_found_in_every_kind_of_container(string field, string privilege)
    {
        string[] pods =
        [
            $"'containers': [{{}}, {{{field}}}]",
            $"{Containers}, 'initContainers': [{{{field}}}]",
            $"{Containers}, 'ephemeralContainers': [{{{field}}}]",
        ];
        Assert.All(pods, pod => Assert.Equal([privilege], OfPod("b", pod).Privileges));
    }

    [Fact]
    public void An_ordinary_pod_has_no_privileges() => Assert.Empty(OfPod("b", """
        'hostNetwork': false, 'nodeName': '', 'nodeSelector': {'privileged': 'true'}, 'securityContext': {},
        'volumes': [{'name': 'v', 'secret': {}}],
        'containers': [{'ports': [{'hostPort': 0}], 'securityContext': {'privileged': false, 'procMount': 'Default'}}]
        """).Privileges);

    [Theory]
    [InlineData("a", "'serviceAccountName': 'runner',", true)]
    [InlineData("a", "'serviceAccount': 'runner',", true)]
    [InlineData("b", "", true)]
    [InlineData("a", "", false)]
    [InlineData("b", "'serviceAccountName': 'runner',", false)]
    [InlineData("b", "'serviceAccountName': '', 'serviceAccount': 'admin',", false)]
    [InlineData("", "", false)]
    [InlineData("b/../kube-system", "", false)]
    public void The_namespace_and_its_service_account_must_be_allowed(string space, string fields, bool isAllowed) =>
        Assert.Equal(isAllowed, Allowed.WhyNot(OfPod(space, fields + Containers)) is null);

    [Theory]
    [InlineData("a,b", "a/x")]
    [InlineData("a", "x")]
    [InlineData("a", "b/x")]
    [InlineData("a", "a/*")]
    public void An_invalid_allow_list_is_a_usage_error(string space, string account) =>
        Assert.Throws<UsageException>(() => new KubernetesAllowList([space], [account], false));

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("{'spec': {'template': {'spec': {'containers': []}}}}")]
    [InlineData("{'spec': {'template': {'spec': {'containers': ['a']}}}}")]
    [InlineData("{'spec': {'template': {'spec': {'hostPID': false, 'hostPID': true, 'containers': [{}]}}}}")]
    [InlineData("{'spec': {'manualSelector': true, 'template': {'spec': {'containers': [{}]}}}}")]
    [InlineData("{'spec': {'selector': {}, 'template': {'spec': {'containers': [{}]}}}}")]
    public void An_invalid_template_is_rejected(string json) => Assert.Throws<FormatException>(() => Parse(json));

    [Fact]
    public void A_template_cannot_set_the_name_owner_or_fencing_token()
    {
        const string Metadata = "'metadata': {'name': 'x', 'ownerReferences': [{}], 'finalizers': ['f'], "
            + "'labels': {'app': 'report', 'sched/fencing-token': '99'}}";
        var lease = JobContext.ForTest(attempt: 7);
        var job = Parse($"{{{Metadata}, 'spec': {{'new': 1, 'template': {{{Metadata}, 'spec': {{{Containers}}}}}}}}}")
            .ToJob(lease);

        Assert.Equal(["labels", "annotations", "name"], KeysOf(job["metadata"]));
        Assert.Equal(["labels", "annotations"], KeysOf(job["spec"]!["template"]!["metadata"]));
        Assert.Equal(JobTemplate.NameOf(lease), new KubernetesJob(job).Name);
        Assert.Equal(7, new KubernetesJob(job).FencingToken);
        Assert.Equal(("report", 1), ((string?)job["metadata"]!["labels"]!["app"], (int)job["spec"]!["new"]!));
    }

    [Theory]
    [InlineData("_Nightly.Report_with_a_name_that_is_much_longer_than_Kubernetes_allows")]
    [InlineData("報告")]
    public void Each_execution_has_its_own_valid_name(string type)
    {
        string NameOf(string execution) =>
            JobTemplate.NameOf(new JobContext(new V1.Lease { Type = type, ExecutionId = execution }, 1, "ns", "q"));

        Assert.Matches("^[a-z0-9][a-z0-9-]{0,50}[a-z0-9]$", NameOf("ns/a"));
        Assert.NotEqual(NameOf("ns/a"), NameOf("ns/A"));
    }

    [Fact]
    public void A_job_ID_is_escaped_so_that_Kubernetes_does_not_expand_it()
    {
        var lease = new JobContext(new V1.Lease { Id = "$(KEY)$$", Type = "t" }, 1, "ns", "q");

        var variables = OfPod("b", Containers).ToJob(lease)["spec"]!["template"]!["spec"]!["containers"]![0]!["env"]!;

        Assert.Equal("$$(KEY)$$$$", (string?)Assert.Single(variables.AsArray())!["value"]);
    }

    [Fact]
    public async Task A_shell_worker_does_not_take_a_template_as_its_input()
    {
        using var worker = new CancellationTokenSource();
        using var handler = new ExecJobHandler(["true"], new CommandOptions(), worker, CancellationToken.None);
        var lease = new V1.Lease { Id = "a", ContentType = JobTemplate.ContentType };
        var result = await handler.HandleAsync(new JobContext(lease, 1, "ns", "q"), worker.Token);
        Assert.Equal(JobResultKind.UnsupportedType, result.Kind);
    }

    private static IEnumerable<string> KeysOf(JsonNode? node) => node!.AsObject().Select(static entry => entry.Key);

    private static JobTemplate OfPod(string space, string pod) =>
        Parse($"{{'metadata': {{'namespace': '{space}'}}, 'spec': {{'template': {{'spec': {{{pod}}}}}}}}}");

    private static JobTemplate Parse(string json) => JobTemplate.Parse(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
}
