using System.Net;
using Grpc.Core;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Tests every RPC with every role, in two namespaces, on the leader and a follower.</summary>
public sealed partial class MatrixTests(AuthCluster cluster) : IClassFixture<AuthCluster>
{
    // The roles that each role includes, as documented in docs/operate/authentication.md.
    private static readonly Dictionary<Role, Role[]> Contained = new()
    {
        [Role.Read] = [Role.Read],
        [Role.Submit] = [Role.Submit],
        [Role.Work] = [Role.Work],
        [Role.App] = [Role.App, Role.Submit, Role.Work],
        [Role.Operate] = [Role.Operate, Role.Read, Role.Submit, Role.Work, Role.App],
        [Role.Command] = [Role.Command],
        [Role.Backup] = [Role.Backup, Role.Read],
        [Role.Admin] = Enum.GetValues<Role>(),
    };

    [Fact]
    public async Task Each_role_allows_exactly_the_RPCs_that_declare_it()
    {
        // An administrator's RewriteStores makes the leader hand over some seconds later, which would hit other tests.
        await using var own = new AuthCluster();
        await own.InitializeAsync();
        var faults = new List<string>();
        foreach (var (role, contained) in Contained)
        {
            var secret = await own.TokenAsync($"matrix-{role}", role);
            faults.AddRange(await TryAsync(own, $"{role}", secret, contained, role.IsOfCluster()));
        }

        Assert.Empty(faults);
    }

    [Fact]
    public async Task A_ping_token_has_only_the_work_role()
    {
        var queue = PingQueue.Of("backup");
        var grant = new RoleBinding { Role = Role.Work, Namespace = AuthCluster.Shop, Queues = { queue } };
        var ping = await cluster.Admin.CreateTokenAsync(new CreateTokenRequest { Name = "ping", Grants = { grant } });

        // The ping token has the same access as the work role. The only difference is the Work stream, which is denied
        // because the test opens it for a queue outside the token's scope.
        Assert.All(
            await TryAsync(cluster, "ping", ping.Secret, [Role.Work], isOfCluster: false),
            static fault => Assert.EndsWith("Work answers 'PERMISSION_DENIED'", fault, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_login_inherits_its_tokens_roles_and_a_link_has_none()
    {
        using var client = cluster.Connect(await cluster.TokenAsync("person", Role.Operate));
        var (login, link) = (await client.CreateLoginAsync(), await client.CreateLoginAsync(isLink: true));

        Assert.Empty(await TryAsync(cluster, "login", login.Secret, Contained[Role.Operate], isOfCluster: false));
        Assert.Empty(await TryAsync(cluster, "link", link.Secret, [], isOfCluster: false));
    }

    [Fact]
    public async Task A_token_name_may_contain_Unicode()
    {
        var secret = await cluster.TokenAsync("jürgen 完", Role.Operate);
        foreach (var node in cluster.Nodes.Nodes)
        {
            using var client = cluster.Connect(secret, node: node);
            Assert.NotEmpty((await client.CreateLoginAsync()).Secret);
        }
    }

    // Whether the roles allow an RPC in their own namespace, and in another.
    private static (bool IsAllowed, bool IsElsewhere) AccessTo(
        Google.Protobuf.Reflection.MethodDescriptor method, Role[] contained, bool isOfCluster)
    {
        var needs = method.GetOptions().GetExtension(AccessExtensions.Access);
        var isAllowed = needs.RequiredRole == Role.Unspecified || contained.Contains(needs.RequiredRole)
            || (needs.OwnerRole != Role.Unspecified && contained.Contains(needs.OwnerRole));

        // The audit log belongs to the cluster, but a request can filter it only by a namespace of the caller.
        return (isAllowed, isAllowed && ((needs.ClusterScoped && method.Name != "ListAudit") || isOfCluster));
    }

    // Calls every RPC on the leader and a follower, in two namespaces. Returns a description of each call that was
    // wrongly allowed or denied.
    private static async Task<List<string>> TryAsync(
        AuthCluster cluster, string who, string secret, Role[] contained, bool isOfCluster)
    {
        var leader = await cluster.Nodes.LeaderAsync();
        var follower = cluster.Nodes.Nodes.First(node => node != leader);
        var faults = new List<string>();

        // Wait for the token to replicate. The follower may not ask the leader about it, because those lookups are
        // throttled after many invalid tokens from one address.
        await cluster.SettledAsync();
        foreach (var method in PublicCalls.All.Where(static method => method.Name != "Logout"))
        {
            var (isAllowed, isElsewhere) = AccessTo(method, contained, isOfCluster);
            foreach (var (node, space, expected) in new[]
            {
                (leader, AuthCluster.Shop, isAllowed), (follower, AuthCluster.Shop, isAllowed),
                (leader, AuthCluster.Bank, isElsewhere), (follower, AuthCluster.Bank, isElsewhere),
            })
            {
                // Skip the worker stream on the follower, because only the leader serves workers.
                var reason = method.IsClientStreaming && node == follower
                    ? null
                    : await AnyCall.ReasonAsync(node.Invoker, method, space, secret);
                if (reason is not null && AnyCall.Rejections.Contains(reason) == expected)
                {
                    faults.Add($"{who} at {node.Name} in {space}: {method.Name} answers '{reason}'");
                }
            }
        }

        return faults;
    }

    // The web server routes variants of an RPC's path, such as one with a trailing slash, to the same RPC.
    [Theory]
    [InlineData("")]
    [InlineData("/")]
    public async Task Path_variants_do_not_bypass_authentication(string end)
    {
        foreach (var method in PublicCalls.All.Where(static method => !method.IsClientStreaming))
        {
            var name = end.Length == 0 ? method.Name.ToLowerInvariant() : $"{method.Name}{end}";
            var bytes = Marshallers.Create(static (byte[] sent) => sent, static read => read);
            var call = new Method<byte[], byte[]>(MethodType.Unary, method.Service.FullName, name, bytes, bytes);
            var options = new CallOptions(cancellationToken: TestContext.Current.CancellationToken);
            var rejected = await Assert.ThrowsAsync<RpcException>(
                () => cluster.Nodes[0].Invoker.AsyncUnaryCall(call, null, options, []).ResponseAsync);
            Assert.Equal(StatusCode.Unimplemented, rejected.StatusCode);
        }
    }

    [Theory]
    [InlineData(null, "TOKEN_REQUIRED")]
    [InlineData("sched_", "TOKEN_INVALID")]
    [InlineData("sched_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA", "TOKEN_INVALID")]
    public async Task Nothing_is_served_without_a_valid_token(string? secret, string expected)
    {
        foreach (var node in cluster.Nodes.Nodes)
        {
            // Use a separate address. Nodes throttle token lookups for an address that sends many invalid tokens, which
            // would affect other tests.
            using var channel = ScheddNode.Open(
                $"http://{node.Address}", ScheddNode.From(IPAddress.Parse("127.0.0.2")));
            foreach (var method in PublicCalls.All)
            {
                var reason = await AnyCall.ReasonAsync(
                    channel.CreateCallInvoker(), method, AuthCluster.Shop, secret);
                Assert.Equal(expected, reason);
            }
        }
    }
}
