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

    private const string BasicAuthentication = "client_secret_basic";
    private const string PostAuthentication = "client_secret_post";

    // Anyone can start a login, which must not send a request to the provider each time.
    private readonly ConfigurationManager<OpenIdConnectConfiguration> _discoveryCache =
        new(GetDiscoveryUrl(settings), new OpenIdConnectConfigurationRetriever(), CreateRetriever(settings, http));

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

    /// <summary>Exchanges an authorization code for the user's identity and roles.</summary>
    /// <exception cref="SchedException">The provider did not confirm the login.</exception>
    public async Task<OidcUser> RedeemCodeAsync(string code, OidcFlowState state, CancellationToken token)
    {
        var known = await _discoveryCache.GetConfigurationAsync(token);
        var message = new OpenIdConnectMessage();
        foreach (var method in ListAuthenticationMethods(known))
        {
            message = await RequestTokensAsync(known.TokenEndpoint, method, code, state, token);
            if (!IsClientRejected(message))
            {
                break;
            }
        }

        if (message.IdToken is null)
        {
            var why = $"It returned: {message.ErrorDescription ?? message.Error ?? "no identity"}.";
            throw IsClientRejected(message)
                ? new SchedException(ErrorCode.Unauthenticated, SecretRejectedReason, why)
                : CreateLoginException(why);
        }

        var claims = OidcClaims.KeepVerified(await ValidateIdTokenAsync(message.IdToken, state, token));
        claims.AddRange(OidcClaims.KeepVerified(
            await FetchUserInfoClaimsAsync(known.UserInfoEndpoint, message.AccessToken, claims, token)));
        return OidcClaims.MapToUser(settings, claims);
    }

    public static SchedException CreateLoginException(string reason) => new(ErrorCode.Unauthenticated, "", reason);

    private static string GetDiscoveryUrl(OidcProvider settings) =>
        $"{settings.IssuerUrl.TrimEnd('/')}/.well-known/openid-configuration";

    private static HttpDocumentRetriever CreateRetriever(OidcProvider settings, HttpClient http) =>
        new(http) { RequireHttps = !new Uri(settings.IssuerUrl).IsLoopback };

    // Keycloak uses the second error for a wrong or expired secret.
    private static bool IsClientRejected(OpenIdConnectMessage message) =>
        message.Error is "invalid_client" or "unauthorized_client" or "HTTP 401";

    // Basic is the default (RFC 6749, section 2.3.1). A provider can support both methods but allow each client only
    // one, which discovery does not tell. A request whose client is rejected does not use up the code.
    private string[] ListAuthenticationMethods(OpenIdConnectConfiguration known)
    {
        string[] both = [BasicAuthentication, PostAuthentication];
        string[] listed = [.. both.Intersect(known.TokenEndpointAuthMethodsSupported)];
        return settings.ClientSecret.Length == 0 ? ["none"] : listed.Length > 0 ? listed : both;
    }

    private async Task<OpenIdConnectMessage> RequestTokensAsync(
        string address, string method, string code, OidcFlowState state, CancellationToken token)
    {
        var form = new OpenIdConnectMessage
        {
            GrantType = OpenIdConnectGrantTypes.AuthorizationCode,
            Code = code,
            RedirectUri = redirectUri,
            ClientId = method == BasicAuthentication ? null : settings.ClientId,
            ClientSecret = method == PostAuthentication ? settings.ClientSecret : null,
            Parameters = { ["code_verifier"] = state.PkceVerifier },
        };
        using var request = new HttpRequestMessage(HttpMethod.Post, address)
        {
            Content = new FormUrlEncodedContent(form.Parameters!),
        };
        if (method == BasicAuthentication)
        {
            var pair = $"{Uri.EscapeDataString(settings.ClientId)}:{Uri.EscapeDataString(settings.ClientSecret)}";
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.ASCII.GetBytes(pair)));
        }

        using var response = await http.SendAsync(request, token);
        return response.Content.Headers.ContentType?.MediaType == "application/json"
            ? new OpenIdConnectMessage(await response.Content.ReadAsStringAsync(token))
            : new OpenIdConnectMessage { Error = $"HTTP {(int)response.StatusCode}" };
    }

    private async Task<List<Claim>> ValidateIdTokenAsync(string idToken, OidcFlowState state, CancellationToken token)
    {
        // The cache refreshes only in the background, so it would lack a new signing key and trust a revoked one.
        var current = await OpenIdConnectConfigurationRetriever.GetAsync(
            GetDiscoveryUrl(settings), CreateRetriever(settings, http), token);
        var found = await new JsonWebTokenHandler().ValidateTokenAsync(idToken, new TokenValidationParameters
        {
            ValidIssuer = current.Issuer,
            IssuerSigningKeys = current.SigningKeys,
            ValidAudience = settings.ClientId,
        });
        var claims = found.ClaimsIdentity?.Claims.ToList() ?? [];

        // In a token with several audiences, "azp" names the requesting client.
        var problem = !found.IsValid ? found.Exception.Message
            : OidcClaims.Find(claims, "nonce") != state.Nonce ? "Its nonce is from another login."
            : OidcClaims.Find(claims, "azp") is { } client && client != settings.ClientId
                ? $"It was issued to the client '{client}', not '{settings.ClientId}'."
            : string.IsNullOrEmpty(OidcClaims.Find(claims, "sub")) ? "It has no 'sub' claim."
            : null;
        return problem is null
            ? claims
            : throw CreateLoginException($"Its ID token is not valid for this login. {problem}");
    }

    /// <summary>Many providers return a user's groups only from the userinfo endpoint.</summary>
    private async Task<Claim[]> FetchUserInfoClaimsAsync(
        string? address, string? accessToken, List<Claim> known, CancellationToken token)
    {
        if (string.IsNullOrEmpty(address) || accessToken is null
            || OidcClaims.Find(known, OidcClaims.GetRoleClaim(settings)) is not null)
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
        return OidcClaims.Find(userInfoClaims, "sub") == OidcClaims.Find(known, "sub")
            ? userInfoClaims
            : throw CreateLoginException("Its userinfo response is for a different user.");
    }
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
