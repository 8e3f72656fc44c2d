using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Sched.Tests.Integration.Server;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>What a stolen dashboard login can do, and what its revocation reports.</summary>
public sealed class LoginLimitTests : IAsyncDisposable
{
    private const string SingleSignOn = """
        {'url': 'https://sched.example', 'oidc': {'issuer_url': 'https://thief.example', 'client_id': 'c',
         'rules': [{'value': 'all', 'grants': {'role': 'admin'}}]}}
        """;

    private readonly SecuredNode _node = new();

    [Fact]
    public async Task An_old_login_creates_no_access()
    {
        var login = await LogInAsync(await _node.TokenAsync("anna", Role.Admin));

        _node.Node.MoveTo(_node.Node.Now.AddSeconds(301));

        Assert.Equal("PERMISSION_DENIED", (await _node.IssueAsync(login, "tokens", Admin("spare"))).Reason);
        Assert.Equal("PERMISSION_DENIED", await login.ReasonAsync("PUT /v1/dashboard-settings", SingleSignOn));
        Assert.Equal(2, (await login.MustAsync("GET /v1/tokens"))["tokens"]!.AsArray().Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("'is_link': true,")]
    [InlineData("'name': 'bob', 'grants': {'role': 'admin'},")]
    public async Task Even_a_new_login_creates_no_login(string fields)
    {
        var login = await LogInAsync(await _node.TokenAsync("anna", Role.Admin));

        Assert.Equal("PERMISSION_DENIED", (await _node.IssueAsync(login, "logins", fields)).Reason);
    }

    [Fact]
    public async Task An_API_token_cannot_log_in_another_user()
    {
        var anna = await _node.TokenAsync("anna", Role.Admin);

        Assert.Equal("PERMISSION_DENIED", (await _node.IssueAsync(anna, "logins", Admin("bob"))).Reason);
    }

    [Fact]
    public async Task A_login_expires_after_twelve_hours()
    {
        var login = await LogInAsync(await _node.TokenAsync("anna", Role.Admin));

        _node.Node.MoveTo(_node.Node.Now.AddHours(12));

        Assert.Equal("TOKEN_INVALID", await login.ReasonAsync("GET /v1/tokens"));
    }

    [Fact]
    public async Task A_revocation_lists_all_descendants_although_the_thief_has_removed_the_links_to_them()
    {
        var (anna, admin) = (await _node.TokenAsync("anna", Role.Admin), await _node.TokenAsync("root", Role.Admin));
        await _node.IssueAsync(anna, "tokens", Admin("unrelated"));
        var stolen = await LogInAsync(anna);
        var (_, first) = await _node.IssueAsync(stolen, "tokens", Admin("first"));
        var (_, second) = await _node.IssueAsync(await LogInAsync(first), "tokens", Admin("second"));
        await _node.IssueAsync(second, "tokens", Admin("third"));
        await second.MustAsync("DELETE /v1/tokens/first");
        await stolen.MustAsync("DELETE /v1/logins");

        Assert.Equal(["second", "third"], NamesIn(await admin.MustAsync("DELETE /v1/tokens/anna")));
        Assert.Equal(["second", "third"], NamesIn(await admin.MustAsync("DELETE /v1/tokens/anna")));
        Assert.Equal(["third"], NamesIn(await admin.MustAsync("DELETE /v1/tokens/second")));
    }

    [Fact]
    public async Task A_revocation_reports_changed_single_sign_on_and_the_logins_through_it()
    {
        var (anna, admin) = (await _node.TokenAsync("anna", Role.Admin), await _node.TokenAsync("root", Role.Admin));
        await (await LogInAsync(anna)).MustAsync("PUT /v1/dashboard-settings", SingleSignOn);
        await SignOnAsync(await ProviderAsync());

        var revoked = await admin.MustAsync("DELETE /v1/tokens/anna");

        Assert.True((bool?)revoked["derived_single_sign_on"]);
        Assert.Equal(["bob"], NamesIn(revoked));
    }

    [Fact]
    public async Task A_single_sign_on_that_outlasts_its_provider_is_rejected()
    {
        var stolen = await LogInAsync(await _node.TokenAsync("anna", Role.Admin));
        await stolen.MustAsync("PUT /v1/dashboard-settings", SingleSignOn);
        var provider = await ProviderAsync();

        await stolen.MustAsync("PUT /v1/dashboard-settings", "{}");

        Assert.Equal("PERMISSION_DENIED", (await Rejection.OfAsync(SignOnAsync(provider))).Reason);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    private static string Admin(string name) => $"'name': '{name}', 'grants': {{'role': 'admin'}},";

    private static IEnumerable<string?> NamesIn(JsonNode revoked) =>
        revoked["derived_tokens"]!.AsArray().Select(static token => (string?)token!["name"]);

    private async Task<OidcProvider> ProviderAsync() => (await _node.Socket.GetDashboardSettingsAsync(new())).Oidc;

    // Makes the call that a node makes when the provider has authenticated a user.
    private Task<IssuedToken> SignOnAsync(OidcProvider provider) =>
        IssuedToken.CreateAsync(hash => _node.Socket.CreateLoginAsync(new()
        {
            Hash = hash,
            Name = "bob",
            Grants = { new RoleBinding { Role = Role.Admin } },
            ProviderHash = ByteString.CopyFrom(SHA256.HashData(provider.ToByteArray())),
        }));

    private async Task<JsonApi> LogInAsync(JsonApi caller)
    {
        var (reason, login) = await _node.IssueAsync(caller, "logins");
        Assert.Equal("", reason);
        return login;
    }
}
