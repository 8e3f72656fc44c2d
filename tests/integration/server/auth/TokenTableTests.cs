using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>Nothing that the token table holds affects the other callers.</summary>
public sealed class TokenTableTests : IAsyncDisposable
{
    private readonly SecuredNode _node = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_hash_that_differs_in_any_one_byte_is_another_token()
    {
        var (viewer, admin) = (await _node.TokenAsync("viewer", Role.Read), await _node.TokenAsync("root", Role.Admin));

        for (var i = 0; i < Engine.Token.HashBytes; i++)
        {
            var hash = SecuredNode.HashOf(admin.Secret).ToByteArray();
            hash[i] ^= 1;
            await viewer.MustAsync("POST /v1/logins", $"{{'hash_base64': '{Convert.ToBase64String(hash)}'}}");

            Assert.Equal("root", (string?)(await admin.MustAsync("GET /v1/tokens:current"))["name"]);
        }

        Assert.Empty(await AlertsAsync());
    }

    [Fact]
    public async Task A_login_with_another_tokens_hash_is_rejected()
    {
        var (viewer, admin) = (await _node.TokenAsync("viewer", Role.Read), await _node.TokenAsync("root", Role.Admin));
        var json = $"{{'hash_base64': '{SecuredNode.HashOf(admin.Secret).ToBase64()}'}}";

        Assert.Equal("PERMISSION_DENIED", await viewer.ReasonAsync("POST /v1/logins", json));
    }

    [Fact]
    public async Task An_unreadable_token_raises_an_alert_and_fails_readiness_only_if_it_is_the_only_token()
    {
        var secret = IssuedToken.NewSecret();
        await _node.Node.WhenAsync(static engine => engine.IsBootstrapped);
        await _node.Node.ProposeAsync(
            new Engine.CreateToken("broken", SecuredNode.HashOf(secret).Memory, new byte[] { 0xff }));

        Assert.Equal("TOKEN_INVALID", await _node.As(secret).ReasonAsync("GET /v1/tokens:current"));
        Assert.Equal(["TOKEN_UNREADABLE"], await AlertsAsync());
        Assert.Equal(503, (await _node.As(null).SendAsync("GET /health/ready")).Status);

        var admin = await _node.TokenAsync("root", Role.Admin);
        Assert.Equal(2, (await admin.MustAsync("GET /v1/tokens"))["tokens"]!.AsArray().Count);
        Assert.Equal(["TOKEN_UNREADABLE"], await AlertsAsync());
        Assert.Equal(200, (await _node.As(null).SendAsync("GET /health/ready")).Status);

        await _node.Socket.RevokeTokensAsync(new() { Name = "broken" }, cancellationToken: Stop);
        Assert.Equal("TOKEN_INVALID", await _node.As(secret).ReasonAsync("GET /v1/tokens:current"));
        Assert.Empty(await AlertsAsync());
    }

    [Fact]
    public async Task A_view_that_throws_fails_only_its_own_requests_and_raises_an_alert()
    {
        var admin = await _node.TokenAsync("root", Role.Admin);
        var job = new Engine.NewJob { Id = "broken"u8.ToArray(), Spec = new() { Body = new byte[] { 0xff } } };
        await _node.Node.ProposeAsync(new Engine.SubmitJobs("default", ["q"], [job]));

        Assert.Equal("INTERNAL_ERROR", await admin.ReasonAsync("GET /v1/jobs/broken"));

        Assert.Equal(["INTERNAL_ERROR"], await AlertsAsync());
        await admin.MustAsync("POST /v1/jobs", "{'type': 't'}");
        Assert.Equal(200, (await _node.As(null).SendAsync("GET /health/ready")).Status);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    private async Task<IEnumerable<string>> AlertsAsync() =>
        (await new AlertService.AlertServiceClient(_node.Node.ConnectAsAdministrator())
            .ListAlertsAsync(new(), cancellationToken: Stop)).Alerts.Select(static alert => alert.Kind);
}
