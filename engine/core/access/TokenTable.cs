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
        if (!CommandBounds.Hold(create))
        {
            return Result.Of(ResultCode.OutOfBounds);
        }

        // If a token with this secret already exists, treat the request as a retry, because two tokens with the same
        // secret would be indistinguishable.
        if (All.FirstOrDefault(token => token.Hash.Span.SequenceEqual(create.Hash.Span)) is { } known)
        {
            return Result.Of(ResultCode.Duplicate, known.Number);
        }

        // The token that was used to log in may have been revoked while this command was in flight.
        if (create.OpenedBy is > 0 and var opener && !Contains(opener))
        {
            return Result.Of(ResultCode.TokenNotFound);
        }

        Token[] alike = [.. All.Where(
            token => token.Name == create.Name && token.OpenedBy is null == create.OpenedBy is null)];
        var isFull = alike.Length == (create.OpenedBy is null ? Limits.TokensPerName : Limits.LoginsPerName);

        // Any token can create logins, so logins must not keep an administrator from creating an API token.
        var replaced = create.OpenedBy is not null ? (isFull ? alike[0] : null)
            : !isFull && All.Count == Limits.TokensMax ? All.FirstOrDefault(static token => token.OpenedBy is not null)
            : null;
        if (replaced is null && (isFull || All.Count == Limits.TokensMax))
        {
            return Result.Of(ResultCode.TooManyTokens);
        }

        var made = new Token(++_lastNumber, create.Name, create.Hash.ToArray(), create.Grants.ToArray())
        {
            OpenedBy = create.OpenedBy,
        };
        All = [.. All.Where(token => token != replaced), made];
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
        var (before, ended) = (All.Count, numbers.ToHashSet());
        All = [.. All.Where(token =>
            !ended.Contains(token.Number) && !(token.OpenedBy is { } opener && ended.Contains(opener)))];
        return before - All.Count;
    }

    public void RevokeLogins() => All = [.. All.Where(static token => token.OpenedBy is null)];

    public void SerializeFields(ref SnapshotFields fields)
    {
        _lastNumber = fields.Pass(_lastNumber);
        All = fields.PassAll([.. All], new Token(0, "", default, default), static (ref fields, token) => new(
            fields.Pass(token.Number),
            fields.Pass(token.Name),
            fields.Pass(token.Hash),
            fields.Pass(token.Grants))
        {
            OpenedBy = fields.Pass(token.OpenedBy ?? NoLogin) is >= 0 and var opener ? opener : null,
        });
    }
}
