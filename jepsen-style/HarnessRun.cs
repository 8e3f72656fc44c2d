using System.Text.Json;
using Sched.JepsenStyle.Cluster;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle;

/// <summary>A demo or benchmark: a function that returns whether it passed, and its option names.</summary>
internal sealed record HarnessRunKind(
    Func<HarnessRun, CancellationToken, Task<bool>> RunAsync, params string[] OptionNames);

/// <summary>One run of a demo or benchmark. Owns the options, the directory and the nodes.</summary>
internal sealed class HarnessRun(string schedd, string directory, Arguments options) : IDisposable
{
    public static readonly string[] CommonOptions = ["--schedd", "--against", "--rounds"];

    private static readonly JsonSerializerOptions Json =
        new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private static readonly TimeSpan LargeStartTimeout = TimeSpan.FromMinutes(10);

    private readonly long _start = TimeProvider.System.GetTimestamp();
    private LocalCluster? _cluster;

    public Arguments Options => options;

    public string Schedd => schedd;

    public string Directory => directory;

    /// <summary>The number of the round, which counts down from <c>--rounds</c> to 1.</summary>
    public int Round { get; private init; }

    /// <summary>Whether printed results include the build that was measured.</summary>
    private bool ShowsBuild { get; init; }

    /// <summary>
    /// Runs a demo or benchmark. With <c>--against</c> it alternates between two builds, because the machine's speed
    /// drifts over time and only consecutive runs are comparable.
    /// </summary>
    public static async Task<bool> RunAsync(
        HarnessRunKind kind, ReadOnlyMemory<string> words, CancellationToken cancellation)
    {
        var options = Arguments.Parse(words.Span, [.. CommonOptions, .. kind.OptionNames]);
        List<string> builds = [options.Text("--schedd") ?? Checkout.Schedd];
        if (options.Text("--against") is { } other)
        {
            builds.Add(other);
        }

        var isWell = true;
        for (var round = options.Number("--rounds", 1, 1, 1_000); round > 0; round--)
        {
            foreach (var schedd in builds)
            {
                isWell &= await TemporaryDirectory.UseAsync("sched-", async directory =>
                {
                    using var harness = new HarnessRun(schedd, directory, options)
                    {
                        Round = round,
                        ShowsBuild = builds.Count > 1,
                    };
                    return await kind.RunAsync(harness, cancellation);
                });
            }
        }

        return isWell;
    }

    /// <summary>Starts three nodes.</summary>
    public Task<LocalCluster> StartThreeAsync(CancellationToken cancellation) =>
        StartAsync(new LocalCluster(schedd, directory), cancellation);

    /// <summary>Starts three nodes sized for this many jobs.</summary>
    public Task<LocalCluster> StartThreeAsync(long expectedJobs, CancellationToken cancellation) =>
        StartAsync(NewLargeCluster(nodes: 3, expectedJobs), cancellation);

    /// <summary>Starts three nodes for a large state, after configuring each with the given action.</summary>
    public Task<LocalCluster> StartThreeAsync(Action<LocalNode> prepare, CancellationToken cancellation)
    {
        _cluster = new LocalCluster(schedd, directory) { Timeout = LargeStartTimeout };
        Array.ForEach(_cluster.Nodes, prepare);
        return StartAsync(_cluster, cancellation);
    }

    /// <summary>Starts three nodes, each on a <see cref="LimitedDisk"/>.</summary>
    /// <param name="memoryBytes">Each node's memory limit, including its page cache.</param>
    /// <param name="requiresTls">Whether the nodes require TLS and API tokens.</param>
    public async Task<LocalCluster> StartOnLimitedDisksAsync(
        long memoryBytes, long expectedJobs, CancellationToken cancellation, bool requiresTls = true)
    {
        _cluster = NewLargeCluster(nodes: 3, expectedJobs);
        foreach (var node in _cluster.Nodes)
        {
            node.Disk = await LimitedDisk.AttachAsync(node, memoryBytes);
        }

        return await StartAsync(requiresTls ? _cluster.RequireTls() : _cluster, cancellation);
    }

    /// <summary>Starts nodes that require API tokens, after configuring each with the given action.</summary>
    public Task<LocalCluster> StartWithTokensAsync(int nodes, Action<LocalNode> prepare, CancellationToken cancellation)
    {
        _cluster = new LocalCluster(schedd, directory, nodes) { Timeout = LargeStartTimeout };
        Array.ForEach(_cluster.Nodes, prepare);
        return StartAsync(_cluster.RequireTokens(), cancellation);
    }

    /// <summary>Configures each of three nodes with the given action, but starts only the first node.</summary>
    public async Task<LocalCluster> StartFirstAsync(Action<LocalNode> prepare, CancellationToken cancellation)
    {
        _cluster = new LocalCluster(schedd, directory);
        foreach (var node in _cluster.Nodes)
        {
            prepare(node);
        }

        await _cluster.StartFirstAsync(cancellation);
        return _cluster;
    }

    /// <summary>Starts one node sized for this many jobs.</summary>
    public Task<LocalCluster> StartOneAsync(long expectedJobs, CancellationToken cancellation) =>
        StartAsync(NewLargeCluster(nodes: 1, expectedJobs), cancellation);

    /// <summary>Returns the <c>--endpoints</c> of an existing cluster, or starts three new nodes.</summary>
    public async Task<string[]> FindEndpointsAsync(CancellationToken cancellation) =>
        options.Text("--endpoints") is { } list
            ? [.. list.Split(',').Select(static each => each.Contains("://") ? each : $"http://{each}")]
            : (await StartThreeAsync(cancellation)).Endpoints;

    /// <summary>Prints a message prefixed with the elapsed seconds.</summary>
    public void Say(string text) =>
        Console.WriteLine($"{TimeProvider.System.GetElapsedTime(_start).TotalSeconds,5:F1} s  {text}");

    /// <summary>Prints an object's properties as one line of JSON.</summary>
    public void Print(string work, object result)
    {
        var json = JsonSerializer.SerializeToNode(result, Json)!.AsObject();
        json.Insert(0, "work", work);
        if (ShowsBuild)
        {
            json["build"] = schedd;
        }

        Console.WriteLine(json.ToJsonString());
    }

    public void Dispose() => _cluster?.Dispose();

    private LocalCluster NewLargeCluster(int nodes, long expectedJobs) => new(schedd, directory, nodes)
    {
        Timeout = LargeStartTimeout,
        Settings = ["--expected-jobs", $"{expectedJobs}"],
    };

    private async Task<LocalCluster> StartAsync(LocalCluster cluster, CancellationToken cancellation)
    {
        _cluster = cluster;
        await cluster.StartAsync(cancellation);
        return cluster;
    }
}
