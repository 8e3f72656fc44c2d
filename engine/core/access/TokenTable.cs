namespace Sched.Engine;

/// <summary>The API tokens that authenticate callers, with the hashes of their secrets.</summary>
internal sealed class TokenTable : ISnapshotPart
{
    private const long NotLoginMarker = -1;

    public long LastNumber { get; private set; }

    /// <summary>All tokens, oldest first. Copy-on-write, so readers may keep an old list.</summary>
    public IReadOnlyList<Token> Tokens { get; private set; } = [];

    public bool Contains(long number) => Tokens.Any(token => token.Number == number);

    /// <summary>Creates a token and returns its ID in the result.</summary>
    public Result Create(CreateToken create)
    {
        if (!CommandBounds.IsValid(create))
        {
            return Result.FromCode(ResultCode.OutOfBounds);
        }

        // If a token with this secret already exists, treat the request as a retry, because two tokens with the same
        // secret would be indistinguishable.
        if (Tokens.FirstOrDefault(token => token.SecretHash.Span.SequenceEqual(create.Hash.Span)) is { } existing)
        {
            return Result.FromCode(ResultCode.Duplicate, existing.Number);
        }

        // The token that was used to log in may have been revoked while this command was in flight.
        if (create.OpenedBy is > 0 and var parent && !Contains(parent))
        {
            return Result.FromCode(ResultCode.TokenNotFound);
        }

        Token[] sameNameTokens = [.. Tokens.Where(
            token => token.Name == create.Name && token.LoginParentTokenId is null == create.OpenedBy is null)];
        var isFull =
            sameNameTokens.Length == (create.OpenedBy is null ? Limits.MaxApiTokensPerName : Limits.MaxLoginsPerUser);

        // Any token can create logins, so logins must not keep an administrator from creating an API token.
        var evictedToken = create.OpenedBy is not null ? (isFull ? sameNameTokens[0] : null)
            : !isFull && Tokens.Count == Limits.MaxApiTokens
                ? Tokens.FirstOrDefault(static token => token.LoginParentTokenId is not null)
            : null;
        if (evictedToken is null && (isFull || Tokens.Count == Limits.MaxApiTokens))
        {
            return Result.FromCode(ResultCode.TooManyTokens);
        }

        var created = new Token(++LastNumber, create.Name, create.Hash.ToArray(), create.Grants.ToArray())
        {
            LoginParentTokenId = create.OpenedBy,
        };
        Tokens = [.. Tokens.Where(token => token != evictedToken), created];
        return Result.FromCode(ResultCode.Done, LastNumber);
    }

    /// <summary>Revokes tokens and returns the number revoked in the result.</summary>
    public Result Revoke(RevokeTokens revoke)
    {
        var revoked = Revoke([.. Tokens
            .Where(token => token.Name == revoke.Name && (revoke.Number == 0 || revoke.Number == token.Number))
            .Select(static token => token.Number)]);
        return Result.FromCode(revoked == 0 ? ResultCode.TokenNotFound : ResultCode.Done, revoked);
    }

    /// <summary>Revokes tokens by ID, and the logins created with them. Returns the number revoked.</summary>
    public int Revoke(long[] numbers)
    {
        var (countBefore, revokedIds) = (Tokens.Count, numbers.ToHashSet());
        Tokens = [.. Tokens.Where(token =>
            !revokedIds.Contains(token.Number)
            && !(token.LoginParentTokenId is { } parent && revokedIds.Contains(parent)))];
        return countBefore - Tokens.Count;
    }

    public void RevokeLogins() => Tokens = [.. Tokens.Where(static token => token.LoginParentTokenId is null)];

    public void SerializeFields(ref SnapshotFields fields)
    {
        LastNumber = fields.Serialize(LastNumber);
        Tokens = fields.SerializeList(
            [.. Tokens], new Token(0, "", default, default), static (ref fields, token) => new(
                fields.Serialize(token.Number),
                fields.Serialize(token.Name),
                fields.Serialize(token.SecretHash),
                fields.Serialize(token.Grants))
            {
                LoginParentTokenId =
                    fields.Serialize(token.LoginParentTokenId ?? NotLoginMarker) is >= 0 and var parent ? parent : null,
            });
    }
}
