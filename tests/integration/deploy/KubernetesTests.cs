using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Machines;

/// <summary>
/// Runs the scenarios in <c>tests/kubernetes</c>, which execute docs/operate/kubernetes.md with real pods. The
/// environment variables SCENARIOS and IMAGE select some scenarios, and another image than that of <c>make dist</c>.
/// </summary>
[Trait("Category", "Packages")]
public sealed class KubernetesTests(ITestOutputHelper output)
{
    private static readonly string[] Programs =
        ["kube-apiserver", "kubelet", "kubectl", "helm", "etcd", "coredns", "containerd", "busybox", "jq"];

    [Fact]
    public async Task The_runbook_loses_and_repeats_no_job()
    {
        Assert.SkipUnless(
            Environment.IsPrivilegedProcess && Array.TrueForAll(Programs, InstalledPrograms.Has),
            "The Kubernetes scenarios need root and the programs that .ci/packages installs.");
        var logs = Path.Combine(Checkout.Root, "artifacts", "kubernetes");
        var scripts = Path.Combine(Checkout.Root, "tests", "kubernetes");
        var image = Environment.GetEnvironmentVariable("IMAGE") is { Length: > 0 } path
            ? Path.GetFullPath(path)
            : Assert.Single(Directory.GetFiles(InstallationTests.Packages, "*-image.tar"));
        if (Directory.Exists(logs))
        {
            Directory.Delete(logs, recursive: true);
        }

        using var cluster = new RunningProgram(
            Path.Combine(scripts, "cluster.sh"),
            [logs, Path.Combine(scripts, "run.sh")],
            environment:
            [
                ("IMAGE", image),
                ("RUNBOOK", ExtractRunbook(Path.Combine(logs, "runbook"))),
                ("PATH", $"{Path.GetDirectoryName(Checkout.Schedctl)}:{Environment.GetEnvironmentVariable("PATH")}"),
            ]);
        var end = await cluster.EndAsync(TimeSpan.FromHours(1));

        output.WriteLine(end.Text);
        Assert.Equal(0, end.ExitCode);
    }

    private static string ExtractRunbook(string directory)
    {
        Directory.CreateDirectory(directory);
        var page = DocScript.Of("docs/operate/kubernetes.md");
        foreach (var section in page.Sections)
        {
            foreach (var (index, script) in page.Scripts(section).Index())
            {
                File.WriteAllText(Path.Combine(directory, $"{section}.{index + 1}"), script.TrimEnd() + "\n");
            }
        }

        return directory;
    }
}
