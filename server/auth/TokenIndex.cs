using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;

namespace Sched.Server.Auth;

/// <summary>
/// One version of the token table, indexed by hash and by ID. Every request depends on it, so building it never throws:
/// a token that cannot be read is left out, and only its own holder is rejected.
/// </summary>
internal sealed class TokenIndex
{
    private readonly Dictionary<string, Principal> _principalsByHash = [];
    private readonly Dictionary<long, Principal> _principalsById = [];
    private readonly List<Token> _unreadableTokens = [];

    public TokenIndex(IReadOnlyList<Token> tokens)
    {
        Tokens = tokens;
        foreach (var token in tokens)
        {
            var principal = new Principal(ToApiToken(token));
            if (principal.Token.Grants.Count > 0
                && _principalsByHash.TryAdd(ToHashKey(token.SecretHash.Span), principal))
            {
                _principalsById[token.Number] = principal;
            }
            else
            {
                _unreadableTokens.Add(token);
            }
        }
    }

    /// <summary>The table that was indexed.</summary>
    public IReadOnlyList<Token> Tokens { get; }

    public IReadOnlyCollection<Principal> Principals => _principalsById.Values;

    public IReadOnlyList<Token> UnreadableTokens => _unreadableTokens;

    public Principal? FindPrincipal(ReadOnlySpan<byte> hash) => _principalsByHash.GetValueOrDefault(ToHashKey(hash));

    public Principal? FindPrincipal(long id) => _principalsById.GetValueOrDefault(id);

    /// <summary>
    /// Converts a token to its API form, including the fields that are opaque to the engine. If those cannot be read,
    /// the token has no roles, but can still be listed and revoked.
    /// </summary>
    public static V1.Token ToApiToken(Token token)
    {
        var message = TryParse(token.Grants.Span) ?? new V1.Token { CreatedAt = new Timestamp() };
        (message.Id, message.Name, message.IsLogin) = (token.Number, token.Name, token.LoginParentTokenId is not null);
        return message;
    }

    private static V1.Token? TryParse(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var token = V1.Token.Parser.ParseFrom(bytes);
            return token.CreatedAt is { } start && Times.IsValid(start) && Times.IsValid(token.ExpiresAt ?? start)
                ? token
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    // Callers choose the hashes of their logins, so only the whole hash is unique. The lookup need not be
    // constant-time, because an attacker cannot choose the hash of a guess.
    private static string ToHashKey(ReadOnlySpan<byte> hash) => Convert.ToBase64String(hash);
}
