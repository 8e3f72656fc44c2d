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
    public const string AdminSocketUserName = "administrator";

    // Leaves room for the suffix that tells two users with one name apart.
    private const int MaxSharedNameChars = 80;

    private static readonly TimeSpan LoginLifetime = TimeSpan.FromHours(12);
    private static readonly TimeSpan LoginLinkLifetime = TimeSpan.FromMinutes(1);

    /// <summary>Creates a login, or a login link, with the caller's name and roles.</summary>
    public async Task<V1.Token> CreateLoginAsync(Caller caller, CreateLoginRequest request)
    {
        var callerToken = caller.Principal.Token;

        // A login token cannot create another login token, or a stolen one could be renewed indefinitely.
        ApiErrors.ThrowIf(callerToken.IsLogin && (!callerToken.IsLink || request.IsLink)
            ? AuthErrors.LoginCannotCreateLogin()
            : null);
        var parentTokenId = callerToken.IsLink ? FindToken(callerToken.Id)?.LoginParentTokenId ?? 0 : callerToken.Id;
        if (callerToken.IsLink)
        {
            // Revoke the login link to make it single-use. If several requests use it concurrently, only one revocation
            // succeeds.
            var revoked = await node.Runtime.ProposeAsync(
                caller.DisplayName, new RevokeTokens(callerToken.Name, callerToken.Id));
            ApiErrors.ThrowIf(revoked.Result.Code == ResultCode.Done ? null : AuthErrors.UnknownToken());
        }

        var maxExpiry = FindToken(parentTokenId) is { } known ? TokenIndex.ToApiToken(known).ExpiresAt : null;
        var token = new V1.Token { Grants = { callerToken.Grants }, IsLink = request.IsLink };
        token.DerivedFrom.Add(callerToken.DerivedFrom);
        return await CreateLoginAsync(
            caller.DisplayName, callerToken.Name.Length == 0 ? AdminSocketUserName : callerToken.Name, token,
            request.Hash.Memory, parentTokenId, maxExpiry);
    }

    /// <summary>Creates a login for a user authenticated by the identity provider.</summary>
    /// <param name="derivedFrom">See <see cref="DashboardSettings.DerivedFrom"/>.</param>
    public Task<V1.Token> CreateSsoLoginAsync(
        Caller caller, CreateLoginRequest request, IEnumerable<string> derivedFrom)
    {
        // A user must not appear in the audit log under the name of an application's API token.
        var namesakes = node.Host.Read(static engine => engine.Cluster.ApiTokens)
            .Where(token => token.Name == request.Name).Select(TokenIndex.ToApiToken).ToList();
        var isTaken = request.Name == AdminSocketUserName || namesakes.Exists(static token => !token.IsLogin);
        ApiErrors.ThrowIf(isTaken ? AuthErrors.UserNameUsedByToken(request.Name) : null);
        var token =
            new V1.Token { Subject = request.Subject, Grants = { request.Grants }, DerivedFrom = { derivedFrom } };

        // The logins of one name evict each other, and are revoked together.
        var name = namesakes.Exists(other => other.Subject.Length > 0 && other.Subject != request.Subject)
            ? $"{ErrorFingerprinter.Truncate(request.Name, MaxSharedNameChars)}#{new Principal(token).OwnerId:x16}"
            : request.Name;
        return CreateLoginAsync(
            caller.DisplayName, name, token, request.Hash.Memory, parentTokenId: 0, maxExpiry: null);
    }

    /// <summary>Creates a login.</summary>
    /// <param name="caller">The caller, for the audit log.</param>
    /// <param name="name">The user name.</param>
    /// <param name="token">The login's roles.</param>
    /// <param name="hash">The SHA-256 of its secret.</param>
    /// <param name="parentTokenId">The ID of the API token that was used to log in; 0 if none was used.</param>
    /// <param name="maxExpiry">An upper bound on the login's expiration time.</param>
    private async Task<V1.Token> CreateLoginAsync(
        string caller, string name, V1.Token token, ReadOnlyMemory<byte> hash, long parentTokenId, Timestamp? maxExpiry)
    {
        await RevokeExpiredTokensAsync(static token => token.LoginParentTokenId is not null);
        var now = node.Time.GetUtcNow();
        var latest = (now + (token.IsLink ? LoginLinkLifetime : LoginLifetime)).ToTimestamp();
        (token.CreatedAt, token.CreatedBy) = (now.ToTimestamp(), caller);
        token.ExpiresAt = maxExpiry is not null && maxExpiry < latest ? maxExpiry : latest;
        return await ProposeTokenAsync(
            caller, new CreateToken(name, hash, token.ToByteArray()) { OpenedBy = parentTokenId });
    }

    /// <summary>Creates a token. A retried request returns the existing token.</summary>
    public async Task<V1.Token> ProposeTokenAsync(string caller, CreateToken create)
    {
        var applied = await node.Runtime.ProposeAsync(caller, create);
        ApiErrors.ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, create.Name));

        // The token may already have been evicted by newer logins with the same name.
        var number = applied.Result.ReturnValue;
        var token = FindToken(number)
            ?? new Engine.Token(number, create.Name, create.Hash, create.Grants)
            {
                LoginParentTokenId = create.OpenedBy,
            };
        return (token.Name, token.LoginParentTokenId) == (create.Name, create.OpenedBy)
            ? TokenIndex.ToApiToken(token)
            : throw AuthErrors.SecretAlreadyInUse().ToException();
    }

    /// <summary>
    /// Revokes expired tokens, which would otherwise count against the limit on the number of tokens.
    /// </summary>
    /// <param name="filter">Selects the tokens.</param>
    public async Task RevokeExpiredTokensAsync(Func<Engine.Token, bool> filter)
    {
        foreach (var token in node.Host.Read(static engine => engine.Cluster.ApiTokens).Where(filter)
            .Select(static token => new Principal(TokenIndex.ToApiToken(token))).Where(lookup.IsExpired))
        {
            await node.Runtime.ProposeAsync(
                EntryHeader.LeaderCallerName, new RevokeTokens(token.Name, token.Token.Id));
        }
    }

    /// <summary>
    /// Logs out the single sign-on user with this name, before the name is assigned to an application.
    /// </summary>
    public async Task RevokeSsoLoginsByNameAsync(string name)
    {
        foreach (var token in node.Host.Read(static engine => engine.Cluster.ApiTokens)
            .Where(token => token.Name == name && token.LoginParentTokenId == 0))
        {
            await node.Runtime.ProposeAsync(EntryHeader.LeaderCallerName, new RevokeTokens(name, token.Number));
        }
    }

    private Engine.Token? FindToken(long number) =>
        node.Host.Read(static engine => engine.Cluster.ApiTokens).FirstOrDefault(token => token.Number == number);
}
