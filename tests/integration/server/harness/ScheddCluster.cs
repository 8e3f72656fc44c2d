using System.Security.Cryptography;
using Grpc.Core;
using Sched.Tests.Integration.Raft;

namespace Sched.Tests.Integration.Server;

/// <summary>A cluster of local processes, in one temporary directory.</summary>
internal sealed class ScheddCluster : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("sched-server-").FullName;

    public ScheddCluster(int size) =>
        Nodes = [.. Enumerable.Range(1, size).Select(i => new ScheddNode($"n{i}", PathOf($"n{i}")))];

    public ScheddNode[] Nodes { get; }

    public ScheddNode this[int number] => Nodes[number];

    /// <summary>
    /// The settings shared by all nodes. The timeouts are long to prevent spurious elections on busy machines.
    /// </summary>
    public string[] Members =>
    [
        .. Nodes.SelectMany(node => new[] { "--member", node.Membership }),
        .. Nodes.Length > 1 ? (string[])["--election-timeout-ms", "600-1200"] : [],
    ];

    /// <summary>Starts a new cluster and waits for its leader.</summary>
    public static async Task<ScheddCluster> StartAsync(int size, params string[] settings)
    {
        var cluster = new ScheddCluster(size);
        foreach (var node in cluster.Nodes)
        {
            node.Start([.. cluster.Members, "--bootstrap", .. settings]);
        }

        try
        {
            await cluster.LeaderAsync();
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>A path in the cluster's directory.</summary>
    public string PathOf(string name) => Path.Combine(_directory, name);

    /// <summary>Writes a file with a new secret, readable only by its owner.</summary>
    public string MakeSecret(string name)
    {
        var path = PathOf(name);
        WritePrivate(path, NewSecret());
        return path;
    }

    public static string NewSecret() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>Replaces a file atomically.</summary>
    public static void WritePrivate(string path, params string[] lines)
    {
        File.WriteAllLines(path + ".new", lines);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path + ".new", UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        File.Move(path + ".new", path, overwrite: true);
    }

    /// <summary>Waits until a running node is leader and serves requests.</summary>
    public async Task<ScheddNode> LeaderAsync()
    {
        ScheddNode? leader = null;
        await Eventually.HoldsAsync(
            async () => (leader = await FindLeaderAsync()) is not null,
            $"a node leads; they said:\n{string.Join('\n', Nodes.Select(node => node.Process?.Text))}");
        return leader!;
    }

    /// <summary>Makes a node the leader. On a busy machine it may take several tries.</summary>
    public Task LeadAsync(string name) => Eventually.HoldsAsync(
        async () =>
        {
            var leader = await LeaderAsync();
            try
            {
                if (leader.Name != name)
                {
                    await leader.Api.TransferAsync(name);
                }
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                return false;
            }

            return (await LeaderAsync()).Name == name;
        },
        $"{name} leads");

    public void Dispose()
    {
        foreach (var node in Nodes)
        {
            node.Dispose();
        }

        Directory.Delete(_directory, recursive: true);
    }

    private async Task<ScheddNode?> FindLeaderAsync()
    {
        foreach (var node in Nodes.Where(node => node.Process is { HasExited: false }))
        {
            try
            {
                var cluster = await node.Api.GetClusterAsync();
                var leader = Nodes.FirstOrDefault(each => each.Name == cluster.Leader);
                if (leader?.Process is { HasExited: false })
                {
                    // This call succeeds only on a node that is serving.
                    await leader.Api.ListQueuesAsync();
                    return leader;
                }
            }
            catch (RpcException)
            {
                // The node is starting, or there is no leader at the moment.
            }
        }

        return null;
    }
}
