using System.Net.Http.Headers;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using Sched.Sdk;
using Sched.V1;
using OidcProvider = Sched.V1.OidcProvider;

namespace Sched.Server.Auth;

/// <summary>
/// Authenticates users with an identity provider: the OpenID Connect Core 1.0 authorization code flow, with PKCE (RFC
/// 7636).
/// </summary>
/// <param name="settings">The cluster's settings for this provider.</param>
/// <param name="redirectUri">The redirect URI.</param>
/// <param name="http">The HTTP client for requests to the provider.</param>
internal sealed class OidcClient(OidcProvider settings, string redirectUri, HttpClient http)
{
    /// <summary>The exception reason when the client secret is expired or invalid.</summary>
    public const string SecretRejectedReason = "CLIENT_SECRET";

    private const string DefaultGroupsClaim = "groups";

    // The claims that can supply the user name, in order of preference; "sub" is always present. "email" is used only
    // if the provider has verified it, because a user could otherwise claim someone else's address.
    private static readonly string[] UserNameClaims = ["preferred_username", "email", "sub"];

    // Caches the provider's signing keys and refreshes them when they change.
    private readonly ConfigurationManager<OpenIdConnectConfiguration> _discoveryCache = new(
        $"{settings.IssuerUrl}/.well-known/openid-configuration",
        new OpenIdConnectConfigurationRetriever(),
        new HttpDocumentRetriever(http) { RequireHttps = !new Uri(settings.IssuerUrl).IsLoopback });

    public OidcProvider ProviderSettings => settings;

    public string RedirectUri => redirectUri;

    /// <summary>The authorization URL to redirect the user to.</summary>
    public async Task<string> GetAuthorizationUrlAsync(OidcFlowState state, CancellationToken token)
    {
        var known = await _discoveryCache.GetConfigurationAsync(token);
        return new OpenIdConnectMessage
        {
            IssuerAddress = known.AuthorizationEndpoint,
            ClientId = settings.ClientId,
            RedirectUri = redirectUri,
            ResponseType = OpenIdConnectResponseType.Code,
            Scope = string.Join(' ', ["openid", "profile", "email", .. settings.Scopes]),
            State = state.State,
            Nonce = state.Nonce,
            Parameters =
            {
                ["code_challenge"] =
                    Base64UrlEncoder.Encode(SHA256.HashData(Encoding.ASCII.GetBytes(state.PkceVerifier))),
                ["code_challenge_method"] = "S256",
            },
        }.CreateAuthenticationRequestUrl();
    }

    /// <summary>Exchanges an authorization code for the user's name and roles.</summary>
    /// <exception cref="SchedException">The provider did not confirm the login.</exception>
    public async Task<(string Name, RoleBinding[] Grants)> RedeemCodeAsync(
        string code, OidcFlowState state, CancellationToken token)
    {
        var known = await _discoveryCache.GetConfigurationAsync(token);
        var request = new OpenIdConnectMessage
        {
            GrantType = OpenIdConnectGrantTypes.AuthorizationCode,
            Code = code,
            RedirectUri = redirectUri,
            ClientId = settings.ClientId,
            Parameters = { ["code_verifier"] = state.PkceVerifier },
        };
        if (settings.ClientSecret.Length > 0)
        {
            request.ClientSecret = settings.ClientSecret;
        }

        using var form = new FormUrlEncodedContent(request.Parameters!);
        using var response = await http.PostAsync(new Uri(known.TokenEndpoint), form, token);
        var text = await response.Content.ReadAsStringAsync(token);
        var message = response.Content.Headers.ContentType?.MediaType == "application/json"
            ? new OpenIdConnectMessage(text)
            : new OpenIdConnectMessage { Error = $"{(int)response.StatusCode}" };
        if (message.IdToken is null)
        {
            var why = $"It returned: {message.ErrorDescription ?? message.Error ?? "no identity"}.";
            throw message.Error == "invalid_client"
                ? new SchedException(ErrorCode.Unauthenticated, SecretRejectedReason, why)
                : CreateLoginException(why);
        }

        var claims = await ValidateIdTokenAsync(message.IdToken, state);
        claims.AddRange(await FetchUserInfoClaimsAsync(known.UserInfoEndpoint, message.AccessToken, claims, token));
        return MapClaimsToUser(claims);
    }

    public static SchedException CreateLoginException(string reason) => new(ErrorCode.Unauthenticated, "", reason);

    private async Task<List<Claim>> ValidateIdTokenAsync(string idToken, OidcFlowState state)
    {
        var found = await new JsonWebTokenHandler().ValidateTokenAsync(idToken, new TokenValidationParameters
        {
            ConfigurationManager = _discoveryCache,
            ValidAudience = settings.ClientId,
        });
        var claims = found.ClaimsIdentity?.Claims.ToList() ?? [];

        // In a token with several audiences, "azp" names the requesting client.
        return found.IsValid && GetClaimValue(claims, "nonce") == state.Nonce
            && (GetClaimValue(claims, "azp") ?? settings.ClientId) == settings.ClientId
                ? claims
                : throw CreateLoginException("Its ID token is not valid for this login.");
    }

    /// <summary>Many providers return a user's groups only from the userinfo endpoint.</summary>
    private async Task<IEnumerable<Claim>> FetchUserInfoClaimsAsync(
        string? address, string? accessToken, List<Claim> known, CancellationToken token)
    {
        if (string.IsNullOrEmpty(address) || accessToken is null || known.Any(claim => claim.Type == GroupsClaimName))
        {
            return [];
        }

        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", accessToken);
        using var response = await http.SendAsync(request, token);
        if (!response.IsSuccessStatusCode)
        {
            return [];
        }

        using var userInfo = JsonDocument.Parse(await response.Content.ReadAsStringAsync(token));
        Claim[] userInfoClaims =
        [
            .. from field in userInfo.RootElement.EnumerateObject()
               from value in field.Value.ValueKind == JsonValueKind.Array ? [.. field.Value.EnumerateArray()]
                   : (JsonElement[])[field.Value]
               select new Claim(field.Name, value.ToString()),
        ];
        return GetClaimValue(userInfoClaims, "sub") == GetClaimValue(known, "sub")
            ? userInfoClaims
            : throw CreateLoginException("Its userinfo response is for a different user.");
    }

    private (string Name, RoleBinding[] Grants) MapClaimsToUser(List<Claim> claims)
    {
        var isEmailVerified = GetClaimValue(claims, "email_verified") is "true" or "True";
        var name = UserNameClaims.Where(claim => claim != "email" || isEmailVerified)
            .Select(claim => GetClaimValue(claims, claim))
            .First(static name => name is { Length: > 0 })!;
        var values =
            claims.Where(claim => claim.Type == GroupsClaimName).Select(static claim => claim.Value).ToHashSet();
        RoleBinding[] grants = [.. settings.Rules.Where(rule => values.Contains(rule.Value))
            .SelectMany(static rule => rule.Grants)];
        return grants.Length > 0 ? (name, grants) : throw CreateLoginException(
            $"You are authenticated as {name}, but no login rule grants you access. Ask an administrator to run: "
            + "schedctl dashboard settings --allow.");
    }

    private string GroupsClaimName => settings.Claim.Length == 0 ? DefaultGroupsClaim : settings.Claim;

    private static string? GetClaimValue(IEnumerable<Claim> claims, string type) =>
        claims.FirstOrDefault(claim => claim.Type == type)?.Value;
}

/// <summary>
/// The flow state, kept in the browser during the login. The callback may reach another node, so nodes store nothing.
/// </summary>
/// <param name="State">Echoed in the callback, so that only the initiating browser can log in.</param>
/// <param name="Nonce">Included in the signed ID token.</param>
/// <param name="PkceVerifier">
/// The PKCE verifier, which proves that the code is redeemed by the client that requested it.
/// </param>
/// <param name="ReturnUrl">The return URL.</param>
internal sealed record OidcFlowState(string State, string Nonce, string PkceVerifier, string ReturnUrl)
{
    public static OidcFlowState Create(string returnPath) =>
        new(GenerateSecret(), GenerateSecret(), GenerateSecret(), returnPath);

    public static OidcFlowState? Parse(string? text) => text?.Split('.') is [var state, var nonce, var verifier, var to]
        ? new OidcFlowState(state, nonce, verifier, Uri.UnescapeDataString(to))
        : null;

    // Serializes the state as dot-separated fields. URL escaping leaves dots unchanged, so dots in the return URL are
    // escaped explicitly.
    public override string ToString() =>
        $"{State}.{Nonce}.{PkceVerifier}."
        + $"{Uri.EscapeDataString(ReturnUrl).Replace(".", "%2E", StringComparison.Ordinal)}";

    private static string GenerateSecret() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
}
