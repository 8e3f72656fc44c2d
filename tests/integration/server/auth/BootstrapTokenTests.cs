using System.Security.Cryptography.X509Certificates;
using Sched.Sdk;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>A cluster that is installed from files alone, as GitOps does it.</summary>
public sealed class BootstrapTokenTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task The_token_is_installed_once_and_stays_revoked()
    {
        using var cluster = new ScheddCluster(1);
        var (node, file) = (cluster[0], cluster.PathOf("token"));
        var token = (await SchedctlAsync(["token", "generate"])).Trim();
        ScheddCluster.WritePrivate(file, token);
        node.RequireTokens();
        node.Start("--bootstrap", "--bootstrap-token-file", file);
        await node.Process.LogsAsync(LogEvent.Leading);

        using var admin = Connect(node, token);
        Assert.Equal(1, await admin.RevokeTokensAsync("bootstrap"));

        // Neither the same token nor a new one is installed by a restart.
        foreach (var offered in (string[])[token, V1.IssuedToken.NewSecret()])
        {
            ScheddCluster.WritePrivate(file, offered);
            node.Start("--bootstrap", "--bootstrap-token-file", file);
            await node.Process.LogsAsync(LogEvent.Leading);
            using var client = Connect(node, offered);
            var rejected = await Assert.ThrowsAsync<SchedException>(() => client.GetAsync("any", Stop));
            Assert.Equal(ErrorCode.Unauthenticated, rejected.Code);
        }

        // With the node's variables, as in its container, schedctl needs neither an address nor a token.
        var status = await SchedctlAsync(["cluster", "status", "-o", "json"], ("SCHED_DATA_DIR", node.Directory));
        MessageAssert.Has(status, node.ReadClusterId());
    }

    [Fact]
    public async Task The_CA_can_be_derived_before_the_cluster_exists()
    {
        using var cluster = new ScheddCluster(1);
        var secret = cluster.MakeSecret("secret");

        using var printed = X509Certificate2.CreateFromPem(
            await SchedctlAsync(["cluster", "ca", "--secret-file", secret]));

        using var used = SecretAuthority.ForApi(Convert.FromHexString((await File.ReadAllLinesAsync(secret, Stop))[0]));
        Assert.Equal(used.GetPublicKey(), printed.GetPublicKey());
        Assert.Equal(used.Subject, printed.Subject);
    }

    private static SchedClient Connect(ScheddNode node, string token) => new(new SchedClientOptions
    {
        Endpoints = [$"http://{node.Address}"],
        Token = token,
        Timeout = TimeSpan.FromMinutes(1),
    });

    private static async Task<string> SchedctlAsync(string[] arguments, params (string, string?)[] variables)
    {
        using var program = new RunningProgram(Checkout.Schedctl, arguments, environment: variables);
        var result = await program.EndAsync();
        Assert.True(result.ExitCode == 0, result.Text);
        return result.Out;
    }
}
