using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Cluster;

/// <summary>
/// Nodes on free loopback ports, with their data in one directory. Disposing the cluster kills all of them.
/// </summary>
internal sealed class LocalCluster : IDisposable
{
    private const int LogLinesShown = 20;

    // The maximum number of jobs per request.
    private const int BlockJobs = 1_000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private static readonly JobRequest LaterJob = new() { Type = "t", Queue = "later", Delay = TimeSpan.FromDays(1) };

    private readonly string _schedd;
    private readonly SchedClient _client;

    public LocalCluster(string schedd, string directory, int nodes = 3)
    {
        _schedd = schedd;
        Nodes = [.. Enumerable.Range(1, nodes).Select(i => new LocalNode($"n{i}", directory))];
        _client = NewClient();
    }

    public IReadOnlyList<LocalNode> Nodes { get; }

    /// <summary>The startup timeout. Nodes with many jobs need longer.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Command-line flags that are passed to all nodes.</summary>
    public IReadOnlyList<string> Settings
    {
        init
        {
            foreach (var node in Nodes)
            {
                node.Settings = value;
            }
        }
    }

    public string[] Endpoints => [.. Nodes.Select(node => $"http://{node.Address}")];

    public SchedClient NewClient() =>
        new(new SchedClientOptions { Endpoints = Endpoints, MaxJobsPerRequest = BlockJobs });

    /// <summary>Starts a new cluster and waits for a leader.</summary>
    public async Task<LocalNode> StartAsync(CancellationToken cancellation)
    {
        foreach (var node in Nodes)
        {
            node.Start(_schedd, Nodes, bootstrap: true);
        }

        return await FindLeaderAsync(cancellation);
    }

    /// <summary>Bootstraps a single-node cluster on the first node. The other nodes can be added later.</summary>
    public Task<LocalNode> StartFirstAsync(CancellationToken cancellation)
    {
        Nodes[0].Start(_schedd, [Nodes[0]], bootstrap: true);
        return FindLeaderAsync(cancellation);
    }

    /// <param name="node">A node that has exited.</param>
    /// <param name="schedd">The path of another schedd version, or null for the default.</param>
    public void Restart(LocalNode node, string? schedd = null) =>
        node.Start(schedd ?? _schedd, Nodes, bootstrap: false);

    /// <summary>Restores a backup into a node's directory, and starts that node alone.</summary>
    public async Task RestoreAsync(LocalNode node, string backup, CancellationToken cancellation)
    {
        using var restore = RunningProgram.WithLog(
            node.LogFile, _schedd, "restore", backup, "--data-dir", node.Directory);
        await restore.ExitAsync(cancellation);
        if (restore.ExitCode != 0)
        {
            throw new InvalidOperationException($"The restore failed. {node.LastLines(1)}");
        }

        node.Start(_schedd, [node], bootstrap: false);
        await FindLeaderAsync(cancellation);
    }

    /// <summary>Restarts all nodes. Returns the time until a submit was acknowledged.</summary>
    public async Task<TimeSpan> RestartAllAsync(CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        foreach (var node in Nodes)
        {
            Restart(node);
        }

        await FindLeaderAsync(cancellation);
        await _client.SubmitAsync(LaterJob, cancellation);
        return TimeProvider.System.GetElapsedTime(start);
    }

    /// <summary>Adds a member, retrying while the node is starting.</summary>
    public async Task AddMemberAsync(LocalNode node, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                await _client.AddMemberAsync(
                    node.Name, $"{node.Raft}", $"{node.Peer}", cancellation);
                return;
            }
            catch (SchedException) when (TimeProvider.System.GetElapsedTime(start) < Timeout)
            {
                await Task.Delay(Pause, cancellation);
            }
        }
    }

    /// <summary>
    /// Waits until a running node is the leader. If a node exits unexpectedly, throws an exception that contains the
    /// end of its log.
    /// </summary>
    public async Task<LocalNode> FindLeaderAsync(CancellationToken cancellation)
    {
        LocalNode? leader = null;
        await WaitForAsync(
            cluster =>
            {
                leader = Nodes.FirstOrDefault(node => node.IsRunning && node.Name == cluster.Leader);
                return leader is not null;
            },
            "a leader",
            cancellation);
        return leader!;
    }

    /// <summary>Like <see cref="FindLeaderAsync"/>, but asks only once, and returns null without a leader.</summary>
    public async Task<LocalNode?> PeekLeaderAsync(CancellationToken cancellation)
    {
        ThrowIfOneEnded();
        var cluster = await AskAsync(cancellation);
        return Nodes.FirstOrDefault(node => node.IsRunning && node.Name == cluster?.Leader);
    }

    /// <summary>Kills the leader. Returns the time until another node has acknowledged a submit.</summary>
    public async Task<TimeSpan> ReplaceAsync(LocalNode leader, CancellationToken cancellation)
    {
        await leader.KillAsync();
        var start = TimeProvider.System.GetTimestamp();
        await _client.SubmitAsync(LaterJob, cancellation);
        return TimeProvider.System.GetElapsedTime(start);
    }

    public Task WaitForSessionsAsync(int count, CancellationToken cancellation) =>
        WaitForAsync(cluster => cluster.Sessions >= count, $"{count} workers", cancellation);

    /// <summary>The index of the last entry in the log.</summary>
    public async Task<long> LastIndexAsync(CancellationToken cancellation) =>
        (await _client.ReadClusterAsync(cancellation)).Members.Max(member => member.LastIndex);

    public void Dispose()
    {
        foreach (var node in Nodes)
        {
            node.Dispose();
        }

        _client.Dispose();
    }

    private async Task WaitForAsync(Func<V1.Cluster, bool> holds, string what, CancellationToken cancellation)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) < Timeout)
        {
            ThrowIfOneEnded();
            if (await AskAsync(cancellation) is { } cluster && holds(cluster))
            {
                return;
            }

            await Task.Delay(Pause, cancellation);
        }

        throw new InvalidOperationException(
            $"Timed out after {Timeout.TotalSeconds:F0} s waiting for {what}; see the node logs.");
    }

    private async Task<V1.Cluster?> AskAsync(CancellationToken cancellation)
    {
        try
        {
            return await _client.ReadClusterAsync(cancellation);
        }
        catch (SchedException)
        {
            // The nodes are starting or have no leader. The caller retries.
            return null;
        }
    }

    private void ThrowIfOneEnded()
    {
        if (Nodes.FirstOrDefault(node => node.HasEndedByItself) is { } node)
        {
            throw new InvalidOperationException(
                $"Node {node.Name} exited unexpectedly. Last log lines:\n{node.LastLines(LogLinesShown)}");
        }
    }
}
