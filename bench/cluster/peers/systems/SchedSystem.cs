using Sched.JepsenStyle.Cluster;

namespace Sched.ClusterBench.Peers.Systems;

/// <summary>Three Sched nodes, benchmarked through the SDK from the same build.</summary>
internal sealed class SchedSystem(string schedd, string directory) : DriverSystem
{
    private static readonly string[] SdkFiles = ["Sched.Sdk.dll", "Sched.Wire.Api.dll", "Sched.Shared.dll"];

    private readonly LocalCluster _cluster = new(schedd, directory);

    public static SystemProfile Profile(string schedd) => new(
        "sched",
        "Sched",
        "three nodes; two have a job on disk before the response. Three workers with default options.",
        directory => new SchedSystem(Path.GetFullPath(schedd), directory))
    {
        SpikeJobs = 1_000_000,
        MaxPendingSubmits = 1_000,
        Requires = [Path.GetFullPath(schedd), DotnetDriver],
        InstallCommand = "make build publish",
    };

    /// <param name="programs">The output directory of <c>make publish</c> for another commit.</param>
    public static SystemProfile Baseline(string programs) => Profile(Path.Combine(programs, "schedd")) with
    {
        Id = "baseline",
        Name = "Sched baseline",
        Setup = "the nodes and the SDK of another build, in the same setup.",
    };

    public override async Task KillLeaderAsync(CancellationToken cancellation) =>
        await (await _cluster.FindLeaderAsync(cancellation)).KillAsync();

    protected override async Task<string[]> StartServersAsync(CancellationToken cancellation)
    {
        var leader = await _cluster.StartAsync(cancellation);
        var urls = _cluster.Nodes.OrderBy(node => node != leader).Select(static node => $"http://{node.Address}");
        return [CopyDriverWithSdk(), "sched", string.Join(',', urls)];
    }

    protected override Task StopServersAsync()
    {
        _cluster.Dispose();
        return Task.CompletedTask;
    }

    // Copies the driver and swaps in the SDK that ships with this schedd, so that build comparisons include the SDK.
    // The release node's assemblies are precompiled together with its own .NET, so no other program can load them.
    private string CopyDriverWithSdk()
    {
        var copy = Directory.CreateDirectory(Path.Combine(directory, "driver")).FullName;
        var programs = Path.GetDirectoryName(File.ResolveLinkTarget(schedd, true)?.FullName ?? schedd)!;
        var swapped = File.Exists(Path.Combine(programs, "System.Private.CoreLib.dll")) ? [] : SdkFiles;
        foreach (var file in Directory.GetFiles(Path.GetDirectoryName(DotnetDriver)!))
        {
            var name = Path.GetFileName(file);
            var built = Path.Combine(programs, name);
            File.Copy(swapped.Contains(name) && File.Exists(built) ? built : file, Path.Combine(copy, name));
        }

        return Path.Combine(copy, Path.GetFileName(DotnetDriver));
    }
}
