using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Server;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Three nodes that require API tokens, with the namespaces <c>shop</c> and <c>bank</c>.</summary>
public sealed class AuthCluster : IAsyncLifetime
{
    public const string Shop = "shop";
    public const string Bank = "bank";

    internal ScheddCluster Nodes { get; } = new(3) { ServesHttp = true };

    /// <summary>Each node's dashboard URL.</summary>
    internal Uri[] Pages => [.. Nodes.Nodes.Select(static node => new Uri($"http://{node.HttpAddress}"))];

    /// <summary>A client with the admin role.</summary>
    internal SchedClient Admin { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var secret = Nodes.MakeSecret("secret");
        foreach (var node in Nodes.Nodes)
        {
            node.RequireTokens();
            node.Start([.. Nodes.Members, "--bootstrap", "--secret-file", secret]);
        }

        var token = await FirstTokenAsync(Nodes[1]);
        Array.ForEach(Nodes.Nodes, node => node.Token = token);
        await Nodes.LeaderAsync();
        Admin = Connect(token);
        await Admin.PutNamespaceAsync(Shop);
        await Admin.PutNamespaceAsync(Bank);
    }

    /// <summary>Creates an admin token as soon as there is a leader.</summary>
    internal static async Task<string> FirstTokenAsync(ScheddNode node)
    {
        using var client = AtSocket(node);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return (await client.CreateTokenAsync("test", V1.Role.Admin, "")).Secret;
            }
            catch (SchedException e) when (e.Code == ErrorCode.Unavailable && attempt < 5)
            {
                // On a busy machine the node's startup and the first election can outlast the client's timeout.
            }
        }
    }

    /// <summary>Returns a client that connects to the node's admin socket and needs no token.</summary>
    internal static SchedClient AtSocket(ScheddNode node) => new SchedClient(new SchedClientOptions
    {
        Endpoints = [$"unix:{Path.Combine(node.Directory, "admin.sock")}"],
    });

    internal SchedClient Connect(string? token, string space = Shop, ScheddNode? node = null) =>
        new(new SchedClientOptions
        {
            Endpoints = [.. (node is null ? Nodes.Nodes : [node]).Select(static each => $"http://{each.Address}")],
            Token = token,
            Namespace = space,
        });

    /// <summary>Creates a token in <see cref="Shop"/>, and returns its secret.</summary>
    internal Task<string> TokenAsync(string name, params V1.Role[] roles) => TokenInAsync(Shop, name, roles);

    internal async Task<string> TokenInAsync(string space, string name, V1.Role[] roles) =>
        (await Admin.CreateTokenAsync(new V1.CreateTokenRequest
        {
            Name = name,
            Grants =
            {
                roles.Select(role => new V1.RoleBinding
                {
                    Role = role,
                    Namespace = V1.RoleHierarchy.IsOfCluster(role) ? "" : space,
                }),
            },
        })).Secret;

    /// <summary>Waits until all nodes have applied all changes.</summary>
    internal Task SettledAsync() => Eventually.HoldsAsync(
        async () =>
        {
            var members = (await Admin.ReadClusterAsync()).Members;
            return members.All(member => member.AppliedIndex == members[0].AppliedIndex);
        },
        "all nodes have the same state");

    public ValueTask DisposeAsync()
    {
        Admin?.Dispose();
        Nodes.Dispose();
        return ValueTask.CompletedTask;
    }
}
