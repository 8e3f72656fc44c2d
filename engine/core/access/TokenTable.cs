namespace Sched.Engine;

/// <summary>The API tokens that authenticate callers, with the hashes of their secrets.</summary>
internal sealed class TokenTable : ISnapshotPart
{
    private const long NoLogin = -1;

    private long _lastNumber;

    /// <summary>All tokens, oldest first. Copy-on-write, so readers may keep an old list.</summary>
    public IReadOnlyList<Token> All { get; private set; } = [];

    public bool Contains(long number) => All.Any(token => token.Number == number);

    /// <summary>Creates a token and returns its ID in the result.</summary>
    public Result Create(CreateToken create)
    {
        if (!CommandBounds.IsValid(create))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        // If a token with this secret already exists, treat the request as a retry, because two tokens with the same
        // secret would be indistinguishable.
        if (All.FirstOrDefault(token => token.Hash.Span.SequenceEqual(create.Hash.Span)) is { } existing)
        {
            return Result.Of(ResultCode.Duplicate, existing.Number);
        }

        // The token that was used to log in may have been revoked while this command was in flight.
        if (create.OpenedBy is > 0 and var parent && !Contains(parent))
        {
            return Result.Of(ResultCode.TokenNotFound);
        }

        Token[] sameName = [.. All.Where(
            token => token.Name == create.Name && token.OpenedBy is null == create.OpenedBy is null)];
        var isFull = sameName.Length == (create.OpenedBy is null ? Limits.TokensPerName : Limits.LoginsPerName);

        // Any token can create logins, so logins must not keep an administrator from creating an API token.
        var replaced = create.OpenedBy is not null ? (isFull ? sameName[0] : null)
            : !isFull && All.Count == Limits.TokensMax ? All.FirstOrDefault(static token => token.OpenedBy is not null)
            : null;
        if (replaced is null && (isFull || All.Count == Limits.TokensMax))
        {
            return Result.Of(ResultCode.TooManyTokens);
        }

        var created = new Token(++_lastNumber, create.Name, create.Hash.ToArray(), create.Grants.ToArray())
        {
            OpenedBy = create.OpenedBy,
        };
        All = [.. All.Where(token => token != replaced), created];
        return Result.Of(ResultCode.Done, _lastNumber);
    }

    /// <summary>Revokes tokens and returns the number revoked in the result.</summary>
    public Result Revoke(RevokeTokens revoke)
    {
        var revoked = Revoke([.. All
            .Where(token => token.Name == revoke.Name && (revoke.Number == 0 || revoke.Number == token.Number))
            .Select(static token => token.Number)]);
        return Result.Of(revoked == 0 ? ResultCode.TokenNotFound : ResultCode.Done, revoked);
    }

    /// <summary>Revokes tokens by ID, and the logins created with them. Returns the number revoked.</summary>
    public int Revoke(long[] numbers)
    {
        var (before, revokedIds) = (All.Count, numbers.ToHashSet());
        All = [.. All.Where(token =>
            !revokedIds.Contains(token.Number) && !(token.OpenedBy is { } parent && revokedIds.Contains(parent)))];
        return before - All.Count;
    }

    public void RevokeLogins() => All = [.. All.Where(static token => token.OpenedBy is null)];

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNumber = fields.Serialize(_lastNumber);
        All = fields.SerializeList([.. All], new Token(0, "", default, default), static (ref fields, token) => new(
            fields.Serialize(token.Number),
            fields.Serialize(token.Name),
            fields.Serialize(token.Hash),
            fields.Serialize(token.Grants))
        {
            OpenedBy = fields.Serialize(token.OpenedBy ?? NoLogin) is >= 0 and var parent ? parent : null,
        });
    }
}
