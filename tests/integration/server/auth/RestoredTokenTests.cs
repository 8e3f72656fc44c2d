using Google.Protobuf.WellKnownTypes;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>A restore returns to an older token table.</summary>
public sealed class RestoredTokenTests
{
    [Fact]
    [Trait("Category", "Heavy")]
    public async Task A_restore_ends_logins_lists_the_tokens_and_does_not_prolong_them()
    {
        using var cluster = new ScheddCluster(1);
        var (node, backup, clock) = (cluster[0], cluster.PathOf("backup"), cluster.PathOf("clock"));
        node.RequireTokens();
        node.Start("--bootstrap");
        await node.Process.LogsAsync(LogEvent.Leading);
        using var socket = AuthCluster.AtSocket(node);
        var leaked = await socket.CreateTokenAsync("leaked", Role.Admin, "");
        var contractor = await socket.CreateTokenAsync(new CreateTokenRequest
        {
            Name = "contractor",
            Grants = { new RoleBinding { Role = Role.Admin } },
            Lifetime = Duration.FromTimeSpan(TimeSpan.FromHours(1)),
        });
        var login = await socket.CreateLoginAsync();
        await using (var file = File.Create(backup))
        {
            await socket.Admin.BackupAsync(file, TestContext.Current.CancellationToken);
        }

        await socket.RevokeTokensAsync("leaked");
        node.Process.Kill();
        Directory.Delete(node.Directory, recursive: true);

        var (code, text) = await ScheddProcess.RunAsync("restore", backup, "--data-dir", node.Directory);
        await File.WriteAllTextAsync(clock, "7200", TestContext.Current.CancellationToken);
        node.InjectFault("SCHED_TEST_CLOCK", clock);
        node.Token = leaked.Secret;
        node.Start();
        await cluster.LeaderAsync();

        Assert.Equal(0, code);
        Assert.Matches($@"(?m)^ +{leaked.Token.Id}  leaked  \(admin\)$", text);
        Assert.DoesNotContain(login.Token.Name, text, StringComparison.Ordinal);
        using var http = JsonApi.Connect(node);
        Assert.Equal("", await new JsonApi(http, leaked.Secret).ReasonAsync("GET /v1/tokens"));
        Assert.Equal("TOKEN_INVALID", await new JsonApi(http, login.Secret).ReasonAsync("GET /v1/tokens"));
        Assert.Equal("TOKEN_INVALID", await new JsonApi(http, contractor.Secret).ReasonAsync("GET /v1/tokens"));
    }
}
