using System.Security.Cryptography;
using Grpc.Core;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>The cluster of an integration test, in a temporary directory.</summary>
internal sealed class ScheddCluster : ProcessCluster<ScheddNode>
{
    private readonly string _directory;

    public ScheddCluster(int size)
        : this(size, Directory.CreateTempSubdirectory("sched-server-").FullName)
    {
    }

    private ScheddCluster(int size, string directory)
        : base([.. Enumerable.Range(1, size).Select(i => new ScheddNode($"n{i}", Path.Combine(directory, $"n{i}")))])
    {
        _directory = directory;
        Timeout = TimeSpan.FromSeconds(90);

        // Many tests expect a node to exit.
        IsSupervised = true;
    }

    /// <summary>Whether all nodes serve health checks, metrics and the dashboard on their HTTP ports.</summary>
    public bool ServesHttp
    {
        init => Array.ForEach(value ? Nodes : [], static node => node.ServeHttp());
    }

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
        try
        {
            await cluster.BootstrapAsync(settings);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Starts all nodes for the first time, and returns the leader.</summary>
    public Task<ScheddNode> BootstrapAsync(params string[] settings)
    {
        Array.ForEach(Nodes, node => node.Start([.. Members, "--bootstrap", .. settings]));
        return LeaderAsync();
    }

    public override SchedClient NewClient() => new(new SchedClientOptions
    {
        Endpoints = [.. Nodes.Select(static node => $"http://{node.Address}")],
        Token = Nodes[0].Token,
    });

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
    public Task<ScheddNode> LeaderAsync() => FindLeaderAsync(TestContext.Current.CancellationToken);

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

    public override void Dispose()
    {
        base.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>Asks each running node without the SDK, whose retries would wait for nodes that are down.</summary>
    public override async Task<ScheddNode?> PeekLeaderAsync(CancellationToken cancellation)
    {
        foreach (var node in Nodes.Where(static node => node.IsRunning))
        {
            try
            {
                var cluster = await node.Api.GetClusterAsync();
                var leader = Nodes.FirstOrDefault(each => each.Name == cluster.Leader);
                if (leader is { IsRunning: true })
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
