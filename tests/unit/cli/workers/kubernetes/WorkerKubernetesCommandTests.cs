using Sched.Cli;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>How <c>worker kubernetes</c> configures the SDK's worker.</summary>
public sealed class WorkerKubernetesCommandTests : IDisposable
{
    private readonly string _kubeconfig = Path.GetTempFileName();

    [Fact]
    public async Task The_worker_ignores_isolation()
    {
        var token = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(_kubeconfig, """
            current-context: test
            contexts: [{name: test, context: {cluster: test, user: test}}]
            clusters: [{name: test, cluster: {server: "http://kubernetes"}}]
            users: [{name: test, user: {token: test}}]
            """, token);
        var seen = new List<JobWorkerOptions>();
        await Application.RunAsync(
            ["worker", "kubernetes", "--allow-namespace", "a", "--allow-service-account", "a/default"],
            new CliEnvironment
            {
                Out = TextWriter.Null,
                Error = TextWriter.Null,
                Variable = name => name == "KUBECONFIG" ? _kubeconfig : null,
                WorkerOptions = options =>
                {
                    seen.Add(options);
                    throw new UsageException("The test needs no running worker.");
                },
            },
            token);
        Assert.True(Assert.Single(seen).IgnoreIsolation);
    }

    public void Dispose() => File.Delete(_kubeconfig);
}
