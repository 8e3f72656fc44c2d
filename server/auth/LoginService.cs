using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Auth;

/// <summary>
/// Logs users in. A login is stored as a token in the cluster state, so it is valid on all nodes and can be revoked.
/// Call these methods on the leader, after a read barrier.
/// </summary>
internal sealed class LoginService(Replica node, TokenLookup lookup)
{
    /// <summary>The name of a user who connects through the admin socket and therefore has no token.</summary>
    public const string Administrator = "administrator";

    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);
    private static readonly TimeSpan LinkLifetime = TimeSpan.FromMinutes(1);

    /// <summary>Creates a login, or a login link, with the caller's name and roles.</summary>
    public async Task<V1.Token> CreateAsync(Caller caller, CreateLoginRequest request)
    {
        var own = caller.Principal.Token;

        // A login token cannot create another login token, or a stolen one could be renewed indefinitely.
        ApiErrors.ThrowIf(own.IsLogin && (!own.IsLink || request.IsLink) ? AuthErrors.OnlyTokens() : null);
        var opener = own.IsLink ? Find(own.Id)?.OpenedBy ?? 0 : own.Id;
        if (own.IsLink)
        {
            // Revoke the login link to make it single-use. If several requests use it concurrently, only one revocation
            // succeeds.
            var revoked = await node.Runtime.ProposeAsync(caller.Text, new RevokeTokens(own.Name, own.Id));
            ApiErrors.ThrowIf(revoked.Result.Code == ResultCode.Done ? null : AuthErrors.Rejected());
        }

        var end = Find(opener) is { } known ? TokenIndex.MessageOf(known).ExpiresAt : null;
        var token = new V1.Token { Grants = { own.Grants }, IsLink = request.IsLink };
        token.DerivedFrom.Add(own.DerivedFrom);
        return await CreateAsync(
            caller.Text, own.Name.Length == 0 ? Administrator : own.Name, token, request.Hash.Memory, opener, end);
    }

    /// <summary>Creates a login for a user authenticated by the identity provider.</summary>
    /// <param name="derivedFrom">See <see cref="DashboardSettings.DerivedFrom"/>.</param>
    public Task<V1.Token> CreateForAsync(Caller caller, CreateLoginRequest request, IEnumerable<string> derivedFrom)
    {
        // Job ownership is tied to the token name, so a user must not log in under the name of an application's API
        // token.
        var isTaken = request.Name == Administrator || node.Host.Read(static engine => engine.Cluster.Tokens)
            .Any(token => token.Name == request.Name && token.OpenedBy is null);
        ApiErrors.ThrowIf(isTaken ? AuthErrors.NameTaken(request.Name) : null);
        var token = new V1.Token { Grants = { request.Grants }, DerivedFrom = { derivedFrom } };
        return CreateAsync(caller.Text, request.Name, token, request.Hash.Memory, opener: 0, end: null);
    }

    /// <summary>Creates a login.</summary>
    /// <param name="caller">The caller, for the audit log.</param>
    /// <param name="name">The user name.</param>
    /// <param name="token">The login's roles.</param>
    /// <param name="hash">The SHA-256 of its secret.</param>
    /// <param name="opener">The ID of the API token that was used to log in; 0 if none was used.</param>
    /// <param name="end">An upper bound on the login's expiration time.</param>
    private async Task<V1.Token> CreateAsync(
        string caller, string name, V1.Token token, ReadOnlyMemory<byte> hash, long opener, Timestamp? end)
    {
        await RevokeExpiredAsync(static token => token.OpenedBy is not null);
        var now = node.Time.GetUtcNow();
        var latest = (now + (token.IsLink ? LinkLifetime : Lifetime)).ToTimestamp();
        (token.CreatedAt, token.CreatedBy) = (now.ToTimestamp(), caller);
        token.ExpiresAt = end is not null && end < latest ? end : latest;
        return await ProposeAsync(caller, new CreateToken(name, hash, token.ToByteArray()) { OpenedBy = opener });
    }

    /// <summary>Creates a token. A retried request returns the existing token.</summary>
    public async Task<V1.Token> ProposeAsync(string caller, CreateToken create)
    {
        var applied = await node.Runtime.ProposeAsync(caller, create);
        ApiErrors.ThrowIf(ApiErrors.Of(applied.Result.Code, create.Name));

        // The token may already have been evicted by newer logins with the same name.
        var number = applied.Result.Number;
        var token = Find(number)
            ?? new Engine.Token(number, create.Name, create.Hash, create.Grants) { OpenedBy = create.OpenedBy };
        return (token.Name, token.OpenedBy) == (create.Name, create.OpenedBy)
            ? TokenIndex.MessageOf(token)
            : throw AuthErrors.HashTaken().ToException();
    }

    /// <summary>
    /// Revokes expired tokens, which would otherwise count against the limit on the number of tokens.
    /// </summary>
    /// <param name="filter">Selects the tokens.</param>
    public async Task RevokeExpiredAsync(Func<Engine.Token, bool> filter)
    {
        foreach (var token in node.Host.Read(static engine => engine.Cluster.Tokens).Where(filter)
            .Select(static token => new Principal(TokenIndex.MessageOf(token))).Where(lookup.IsExpired))
        {
            await node.Runtime.ProposeAsync(
                EntryHeader.LeaderName, new RevokeTokens(token.Name, token.Token.Id));
        }
    }

    /// <summary>
    /// Logs out the single sign-on user with this name, before the name is assigned to an application.
    /// </summary>
    public async Task RevokeNamesakesAsync(string name)
    {
        foreach (var token in node.Host.Read(static engine => engine.Cluster.Tokens)
            .Where(token => token.Name == name && token.OpenedBy == 0))
        {
            await node.Runtime.ProposeAsync(EntryHeader.LeaderName, new RevokeTokens(name, token.Number));
        }
    }

    private Engine.Token? Find(long number) =>
        node.Host.Read(static engine => engine.Cluster.Tokens).FirstOrDefault(token => token.Number == number);
}
