using Sched.Tests.Nodes;
using Sched.Tests.Production;
using Xunit;

namespace Sched.Tests.Integration.Recovery;

/// <summary>A test with its own production fixture. If the test fails, its output has the end of each log.</summary>
public abstract class ProductionTest : IAsyncLifetime
{
    private const int LogLinesShown = 40;

    private readonly string _directory = Directory.CreateTempSubdirectory("sched-recovery-").FullName;

    // The timeouts are long to prevent spurious elections and failures on busy machines.
    private protected ProductionTest(int nodes) => Cluster = new ProductionCluster(Checkout.Schedd, _directory, nodes)
    {
        Timeout = TimeSpan.FromSeconds(90),
        Settings = ["--election-timeout-ms", "600-1200", "--expected-jobs", "10000", "--disk-reserve-mb", "64"],
    };

    private protected ProductionCluster Cluster { get; }

    private protected static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await Cluster.StartAsync(Stop);
        await Cluster.StartWorkloadAsync();
    }

    public ValueTask DisposeAsync()
    {
        Cluster.Dispose();
        var hasFailed = TestContext.Current.TestState?.Result == TestResult.Failed;
        foreach (var node in hasFailed ? Cluster.Nodes : [])
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{node.Name}:\n{node.LastLines(LogLinesShown)}");
        }

        Directory.Delete(_directory, recursive: true);
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    /// <summary>Ends a procedure, and with it the workload.</summary>
    private protected async Task CheckAsync()
    {
        var findings = await Cluster.CheckAsync(Stop);
        Assert.True(findings.Length == 0, string.Join('\n', findings));
    }

    private protected Task WaitForAsync(Func<bool> condition, string what) =>
        Cluster.WaitForAsync(() => Task.FromResult(condition()), what, Stop);
}
