namespace Sched.Engine;

/// <summary>An API token as stored in the cluster.</summary>
/// <param name="Number">A unique ID that is never reused.</param>
/// <param name="Name">The name of the token's user.</param>
/// <param name="SecretHash">SHA-256 of its secret, or of the client certificate used instead.</param>
/// <param name="Grants">Its role bindings and expiry. Opaque to the engine.</param>
public sealed record Token(long Number, string Name, ReadOnlyMemory<byte> SecretHash, ReadOnlyMemory<byte> Grants)
{
    public const int HashBytes = 32;

    /// <summary>
    /// For a browser login, the ID of the API token used to log in, or 0 if none was used. Revoking that token also
    /// revokes the login. Null for an ordinary API token.
    /// </summary>
    public long? LoginParentTokenId { get; init; }
}

/// <summary>
/// Creates an API token. Each name may have two tokens, to allow rotation without downtime. Logins, one per browser,
/// are limited separately: at that limit, a new login evicts the oldest. So does an API token in a full table.
/// </summary>
public sealed record CreateToken(string Name, ReadOnlyMemory<byte> Hash, ReadOnlyMemory<byte> Grants) : Command
{
    /// <summary>See <see cref="Token.LoginParentTokenId"/>.</summary>
    public long? OpenedBy { get; init; }

    internal override Result Apply(JobEngine engine) => engine.State.Tokens.Create(this);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(OpenedBy is null ? AuditAction.CreateToken : AuditAction.LogIn, "", [Name]);
}

/// <summary>
/// Revokes the token with the given name and number, or all tokens with that name if the number is 0. Also revokes the
/// logins created with those tokens.
/// </summary>
public sealed record RevokeTokens(string Name, long Number) : Command
{
    internal override Result Apply(JobEngine engine) => engine.State.Tokens.Revoke(this);

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.RevokeTokens, "", [Number == 0 ? Name : $"{Name} ({Number})"]);
}
