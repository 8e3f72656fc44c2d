using System.Security.Cryptography;
using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Auth;

/// <summary>The dashboard settings, stored in the cluster state.</summary>
internal sealed class DashboardSettingsStore(Replica node)
{
    private const string SettingName = EncryptedSettings.DashboardSettingName;

    private readonly EncryptedSettings _encryptedSettings = new(node);

    /// <summary>The dashboard URL; empty if this node has no dashboard.</summary>
    public string DashboardUrl => GetSettings() is { Url.Length: > 0 } settings
        ? settings.Url
        : node.DashboardUrl;

    public static ApiError? Validate(DashboardSettings settings) =>
        settings.Url.Length > 0 && !IsSecureUrl(settings.Url)
            ? ApiErrors.InvalidField("settings.url", $"'{settings.Url}' is not a valid URL. Use https://HOST.")
        : settings.Oidc is not { } issuer ? null
        : settings.Url.Length == 0
            ? ApiErrors.InvalidField(
                "settings.url", "single sign-on requires the dashboard URL. Set it too.")
        : !IsSecureUrl(issuer.IssuerUrl)
            ? ApiErrors.InvalidField(
                "settings.oidc.issuer_url", $"'{issuer.IssuerUrl}' is not a valid URL. Use https://HOST.")
        : issuer.ClientId.Length == 0
            ? ApiErrors.InvalidField("settings.oidc.client_id", "it is missing. Get it from the identity provider.")
        : OidcClaims.DescribeIfEditable(issuer.Claim) is { } problem
            ? ApiErrors.InvalidField("settings.oidc.claim", problem)
        : issuer.Rules.Select(static rule => rule.Value).Distinct().Count() < issuer.Rules.Count
            ? ApiErrors.InvalidField("settings.oidc.rules", "two rules have the same value.")
        : issuer.Rules.Count == 0
            ? ApiErrors.InvalidField("settings.oidc.rules", "at least one rule is required.")
        : null;

    /// <summary>See <see cref="CreateLoginRequest.ProviderHash"/>.</summary>
    public static ByteString HashOidcProvider(OidcProvider? provider) =>
        ByteString.CopyFrom(SHA256.HashData(provider?.ToByteArray() ?? []));

    public static DashboardSettings RedactClientSecret(DashboardSettings settings)
    {
        if (settings.Oidc is { } issuer)
        {
            issuer.ClientSecret = "";
        }

        return settings;
    }

    /// <summary>The settings, including the client secret.</summary>
    public DashboardSettings GetSettings() =>
        _encryptedSettings.FindDecrypted(SettingName) is { } data
            ? DashboardSettings.Parser.ParseFrom(data)
            : new DashboardSettings();

    /// <summary>
    /// Returns a command that saves the settings, keeping the existing client secret if none is given for the same
    /// issuer. Call this on the leader, after a read barrier.
    /// </summary>
    public PutSetting CreatePutCommand(DashboardSettings settings, Principal caller)
    {
        var former = GetSettings();
        settings.DerivedFrom.Clear();
        if (settings.Oidc is { } issuer)
        {
            // Clients edit the settings that they have read, so an edit keeps what earlier editors have added.
            var isSame = former.Oidc?.IssuerUrl == issuer.IssuerUrl;
            settings.DerivedFrom.Add(caller.TokenLineageNames.Union(isSame ? former.DerivedFrom : []));
            if (isSame && issuer.ClientSecret.Length == 0)
            {
                issuer.ClientSecret = former.Oidc!.ClientSecret;
            }
        }

        return _encryptedSettings.CreatePutCommand(SettingName, settings.ToByteArray());
    }

    /// <summary>
    /// Returns a command that removes the namespace's role bindings from the single sign-on rules; null if there are
    /// none.
    /// </summary>
    public PutSetting? CreateRevokeNamespaceCommand(string ns)
    {
        var settings = GetSettings();
        if (settings.Oidc?.Rules.Any(rule => rule.Grants.Any(grant => grant.Namespace == ns)) != true)
        {
            return null;
        }

        foreach (var rule in settings.Oidc.Rules)
        {
            RoleBinding[] others = [.. rule.Grants.Where(grant => grant.Namespace != ns)];
            rule.Grants.Clear();
            rule.Grants.Add(others);
        }

        return _encryptedSettings.CreatePutCommand(SettingName, settings.ToByteArray());
    }

    // Credentials must be encrypted on the network. Plain HTTP is allowed on loopback for local testing.
    private static bool IsSecureUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var address) && address.Query.Length == 0
        && (address.Scheme == Uri.UriSchemeHttps || (address.Scheme == Uri.UriSchemeHttp && address.IsLoopback));
}
