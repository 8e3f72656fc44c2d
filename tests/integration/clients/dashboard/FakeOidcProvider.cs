using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>
/// An OIDC provider on <c>localhost</c>, which browsers treat as a different site from <c>127.0.0.1</c>. It has one
/// user, who is already logged in.
/// </summary>
internal sealed class FakeOidcProvider : IAsyncDisposable
{
    public const string ClientId = "sched";
    public const string ClientSecret = "told only to the cluster";

    private readonly Dictionary<string, (string Challenge, string Nonce)> _codes = [];
    private readonly WebApplication _application;
    private RSA _key = RSA.Create(2048);
    private int _keyId = 1;

    public FakeOidcProvider(int port)
    {
        Address = $"http://localhost:{port}";
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port));
        _application = builder.Build();
        _application.MapGet("/.well-known/openid-configuration", () => Results.Json(new Dictionary<string, object>
        {
            ["issuer"] = Address,
            ["authorization_endpoint"] = $"{Address}/authorize",
            ["token_endpoint"] = $"{Address}/token",
            ["jwks_uri"] = $"{Address}/keys",
            ["userinfo_endpoint"] = $"{Address}/person",
            ["token_endpoint_auth_methods_supported"] = (string[])["client_secret_basic", "client_secret_post"],
        }));
        _application.MapGet("/keys", Keys);
        _application.MapGet("/mail", () => Results.Content($"<a href=\"{Link}\">42 jobs have failed</a>", "text/html"));
        _application.MapGet("/authorize", Authorize);
        _application.MapPost("/token", GiveTokenAsync);
        _application.MapGet("/person", () => Results.Json(UserInfo ?? new { sub = "4711", groups = Groups }));
    }

    public string Address { get; }

    /// <summary>The audience of issued tokens, or null for the default.</summary>
    public string? For { get; init; }

    /// <summary>Whether groups are returned only by the userinfo endpoint.</summary>
    public bool HidesGroups { get; init; }

    /// <summary>The accepted client secret.</summary>
    public string Secret { get; set; } = ClientSecret;

    /// <summary>The user's groups.</summary>
    public string[] Groups { get; set; } = ["ops"];

    /// <summary>The link target on the provider's <c>/mail</c> page.</summary>
    public Uri? Link { get; init; }

    /// <summary>Claims that replace those of the ID token. A null value removes the claim.</summary>
    public Dictionary<string, object?> Claims { get; init; } = [];

    /// <summary>Replaces the response of the userinfo endpoint.</summary>
    public object? UserInfo { get; init; }

    /// <summary>
    /// Whether the client is registered for <c>client_secret_post</c>. Like Authelia and Hydra, the provider accepts
    /// only the registered method, whose default is <c>client_secret_basic</c> (RFC 7591, section 2).
    /// </summary>
    public bool RequiresSecretInBody { get; init; }

    /// <summary>The error for a wrong secret.</summary>
    public string SecretError { get; init; } = "invalid_client";

    public void RotateKey()
    {
        _key.Dispose();
        (_key, _keyId) = (RSA.Create(2048), _keyId + 1);
    }

    public Task StartAsync() => _application.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _application.DisposeAsync();
        _key.Dispose();
    }

    private IResult Keys()
    {
        var key = _key.ExportParameters(includePrivateParameters: false);
        return Results.Json(new
        {
            keys = new[]
            {
                new
                {
                    kty = "RSA", use = "sig", kid = $"{_keyId}",
                    n = Base64UrlEncoder.Encode(key.Modulus), e = Base64UrlEncoder.Encode(key.Exponent),
                },
            },
        });
    }

    private IResult Authorize(HttpRequest request)
    {
        var (query, code) = (request.Query, $"code{_codes.Count}");
        _codes.Add(code, (query["code_challenge"]!, query["nonce"]!));
        return Results.Redirect($"{query["redirect_uri"]}?code={code}&state={query["state"]}");
    }

    private async Task<IResult> GiveTokenAsync(HttpRequest request)
    {
        var form = await request.ReadFormAsync();
        var challenge = Base64UrlEncoder.Encode(SHA256.HashData(Encoding.ASCII.GetBytes(form["code_verifier"]!)));
        var basic = Encoding.ASCII.GetBytes($"{ClientId}:{Uri.EscapeDataString(Secret)}");
        var isClient = RequiresSecretInBody
            ? form["client_id"] == ClientId && form["client_secret"] == Secret
            : request.Headers.Authorization == $"Basic {Convert.ToBase64String(basic)}";
        return !isClient
            ? Results.Json(new { error = SecretError }, statusCode: 401)
            : _codes.Remove(form["code"]!, out var code) && code.Challenge == challenge
            ? Results.Json(new { id_token = Identity(code.Nonce), token_type = "Bearer", access_token = "none" })
            : Results.Json(new { error = "invalid_grant" }, statusCode: 400);
    }

    private string Identity(string nonce)
    {
        var claims = new Dictionary<string, object>
        {
            ["sub"] = "4711",
            ["email"] = "anna@shop.example",
            ["email_verified"] = true,
            ["nonce"] = nonce,
        };
        if (!HidesGroups)
        {
            claims.Add("groups", Groups);
        }

        if (For is not null)
        {
            claims.Add("azp", For);
        }

        foreach (var (type, value) in Claims)
        {
            claims.Remove(type);
            if (value is not null)
            {
                claims.Add(type, value);
            }
        }

        return new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
        {
            Issuer = Claims.GetValueOrDefault("iss") as string ?? Address,
            Audience = ClientId,
            Claims = claims,
            SigningCredentials = new SigningCredentials(
                new RsaSecurityKey(_key) { KeyId = $"{_keyId}" }, SecurityAlgorithms.RsaSha256),
        });
    }
}
