using System.Security.Cryptography;
using Sched.Sdk;
using Sched.Tests.Nodes;

namespace Sched.JepsenStyle.Cluster;

/// <summary>The cluster of a demo or benchmark. Its nodes list each other, and by default need no tokens.</summary>
internal sealed class LocalCluster(string schedd, string directory, int nodes = 3)
    : ProcessCluster<LocalNode>([.. Enumerable.Range(1, nodes).Select(i => new LocalNode($"n{i}", directory))])
{
    // The maximum number of jobs per request.
    private const int BlockJobs = 1_000;

    private string? _adminToken;

    public string[] Endpoints => [.. Nodes.Select(node => $"http://{node.Address}")];

    public override SchedClient NewClient() =>
        new(new SchedClientOptions { Endpoints = Endpoints, MaxJobsPerRequest = BlockJobs, Token = _adminToken });

    /// <summary>Makes the nodes require API tokens. Call this before they start.</summary>
    public LocalCluster RequireTokens()
    {
        _adminToken = V1.IssuedToken.NewSecret();
        string[] access =
        [
            "--secret-file", WritePrivate("secret", RandomNumberGenerator.GetHexString(64, lowercase: true)),
            "--bootstrap-token-file", WritePrivate("token", _adminToken),
        ];
        Array.ForEach(Nodes, node => node.Access = access);
        return this;

        string WritePrivate(string name, string text)
        {
            var path = Path.Combine(directory, name);
            File.WriteAllText(path, text);
            if (!OperatingSystem.IsWindows())
            {
                File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            }

            return path;
        }
    }

    /// <summary>Starts a new cluster and waits for a leader.</summary>
    public async Task<LocalNode> StartAsync(CancellationToken cancellation)
    {
        foreach (var node in Nodes)
        {
            node.Start(schedd, Nodes, bootstrap: true);
        }

        return await FindLeaderAsync(cancellation);
    }

    /// <summary>Bootstraps a single-node cluster on the first node. The other nodes can be added later.</summary>
    public Task<LocalNode> StartFirstAsync(CancellationToken cancellation)
    {
        Nodes[0].Start(schedd, [Nodes[0]], bootstrap: true);
        return FindLeaderAsync(cancellation);
    }

    public void Restart(LocalNode node) => node.Start(schedd, Nodes, bootstrap: false);

    /// <summary>Restores a backup into a node's directory, and starts that node alone.</summary>
    public async Task RestoreAsync(LocalNode node, string backup, CancellationToken cancellation)
    {
        using var restore = RunningProgram.WithLog(
            node.LogFile, schedd, "restore", backup, "--data-dir", node.Directory);
        await restore.ExitAsync(cancellation);
        if (restore.ExitCode != 0)
        {
            throw new InvalidOperationException($"The restore failed. {node.LastLines(1)}");
        }

        node.Start(schedd, [node], bootstrap: false);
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
        await SubmitOneAsync(cancellation);
        return TimeProvider.System.GetElapsedTime(start);
    }

    public Task WaitForSessionsAsync(int count, CancellationToken cancellation) => WaitForAsync(
        async () => (await AskAsync(Client, cancellation))?.Sessions >= count, $"{count} workers", cancellation);

    /// <summary>The index of the last entry in the log.</summary>
    public async Task<long> LastIndexAsync(CancellationToken cancellation) =>
        (await Client.ReadClusterAsync(cancellation)).Members.Max(member => member.LastIndex);
}
