using Sched.Sdk;

namespace Sched.Tests.Nodes;

/// <summary>
/// Nodes on free loopback ports, with their data in one directory. Disposing the cluster kills all of them.
/// </summary>
internal abstract class ProcessCluster<TNode>(TNode[] nodes) : IDisposable
    where TNode : NodeProcess
{
    private const int LogLinesShown = 20;

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly TimeSpan _pause = TimeSpan.FromMilliseconds(50);
    private SchedClient? _client;

    public TNode[] Nodes => nodes;

    /// <summary>The startup timeout. Nodes with many jobs need longer.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Whether the caller restarts nodes that exit, so that an exit is no error.</summary>
    public bool IsSupervised { get; init; }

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

    protected SchedClient Client => _client ??= NewClient();

    /// <summary>Creates a client that may call everything.</summary>
    public abstract SchedClient NewClient();

    /// <summary>Adds a member, retrying while the node is starting.</summary>
    public async Task AddMemberAsync(TNode node, CancellationToken cancellation)
    {
        var start = _time.GetTimestamp();
        while (true)
        {
            try
            {
                await Client.AddMemberAsync(node.Name, $"{node.Raft}", $"{node.Peer}", cancellation);
                return;
            }
            catch (SchedException) when (_time.GetElapsedTime(start) < Timeout)
            {
                await Task.Delay(_pause, _time, cancellation);
            }
        }
    }

    /// <summary>
    /// Waits until a running node is the leader. If a node exits unexpectedly, throws an exception that contains the
    /// end of its log.
    /// </summary>
    public async Task<TNode> FindLeaderAsync(CancellationToken cancellation)
    {
        TNode? leader = null;
        await WaitForAsync(
            async () => (leader = await PeekLeaderAsync(cancellation)) is not null, "a leader", cancellation);
        return leader!;
    }

    /// <summary>Like <see cref="FindLeaderAsync"/>, but asks only once, and returns null without a leader.</summary>
    public virtual async Task<TNode?> PeekLeaderAsync(CancellationToken cancellation)
    {
        ThrowIfOneEnded();
        var cluster = await AskAsync(Client, cancellation);
        return Nodes.FirstOrDefault(node => node.IsRunning && node.Name == cluster?.Leader);
    }

    /// <summary>Kills the leader. Returns the time until another node has acknowledged a submit.</summary>
    public async Task<TimeSpan> ReplaceAsync(TNode leader, CancellationToken cancellation)
    {
        await leader.KillAsync();
        var start = _time.GetTimestamp();
        await SubmitOneAsync(cancellation);
        return _time.GetElapsedTime(start);
    }

    /// <summary>Polls for a condition. Throws after <see cref="Timeout"/>, or if a node exits unexpectedly.</summary>
    public async Task WaitForAsync(Func<Task<bool>> holds, string what, CancellationToken cancellation)
    {
        var start = _time.GetTimestamp();
        while (_time.GetElapsedTime(start) < Timeout)
        {
            ThrowIfOneEnded();
            if (await holds())
            {
                return;
            }

            await Task.Delay(_pause, _time, cancellation);
        }

        var logs = Nodes.Select(static node => $"\n{node.Name}:\n{node.LastLines(LogLinesShown)}");
        throw new InvalidOperationException(
            $"Timed out after {Timeout.TotalSeconds:F0} s waiting for {what}. Last log lines:{string.Concat(logs)}");
    }

    public virtual void Dispose()
    {
        foreach (var node in Nodes)
        {
            node.Dispose();
        }

        _client?.Dispose();
    }

    /// <summary>Returns null while the nodes are starting or have no leader.</summary>
    protected static async Task<V1.Cluster?> AskAsync(SchedClient client, CancellationToken cancellation)
    {
        try
        {
            return await client.ReadClusterAsync(cancellation);
        }
        catch (SchedException)
        {
            return null;
        }
    }

    protected Task SubmitOneAsync(CancellationToken cancellation) => Client.SubmitAsync(
        new JobRequest { Type = "t", Queue = "later", Delay = TimeSpan.FromDays(1) }, cancellation);

    private void ThrowIfOneEnded()
    {
        if (!IsSupervised && Nodes.FirstOrDefault(static node => node.HasEndedByItself) is { } node)
        {
            throw new InvalidOperationException(
                $"Node {node.Name} exited unexpectedly. Last log lines:\n{node.LastLines(LogLinesShown)}");
        }
    }
}
