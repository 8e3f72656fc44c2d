using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Auth;

/// <summary>The RPCs for API tokens, logins and dashboard settings.</summary>
internal sealed class AccessEndpoint(Replica node, TokenLookup lookup) : AccessService.AccessServiceBase
{
    private const int NameCharsMax = 100;
    private const int GrantsMax = 100;
    private const long LifetimeMsMax = 36_525L * 24 * 3_600_000;

    private static readonly TimeSpan LoginFreshness = TimeSpan.FromMinutes(5);

    private readonly DashboardSettingsStore _page = new(node);

    public override Task<V1.Token> GetCurrentToken(GetCurrentTokenRequest request, ServerCallContext context) =>
        Task.FromResult(Caller.Of(context).Principal.Token);

    public override Task<V1.Token> CreateToken(CreateTokenRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(ErrorOf(request) ?? ErrorOfOldLogin(context));
            await node.Runtime.BarrierAsync(context.CancellationToken);
            ThrowIf(request.Grants.Select(static grant => grant.Namespace)
                .Where(space => space.Length > 0 && node.Host.Read(engine => engine.Namespaces.Find(space)) is null)
                .Select(static space => ApiErrors.Of(ResultCode.NamespaceNotFound, space)).FirstOrDefault());
            await Logins.RevokeExpiredAsync(token => token.Name == request.Name);
            await Logins.RevokeNamesakesAsync(request.Name);
            var now = node.Time.GetUtcNow();
            var token = new V1.Token
            {
                Grants = { request.Grants },
                CreatedAt = now.ToTimestamp(),
                CreatedBy = Caller.Of(context).Text,
                ExpiresAt = request.Lifetime is { } span
                    ? now.AddMilliseconds(Times.BoundedMs(span)).ToTimestamp()
                    : null,
                IsCertificate = request.IsCertificate,
                DerivedFrom = { Caller.Of(context).Principal.Lineage },
            };
            var create = new CreateToken(request.Name, request.Hash.Memory, token.ToByteArray())
            {
                Restrictions = UnlessRevoked(context),
            };
            return await Logins.ProposeAsync(Caller.Of(context).Text, create);
        });

    public override Task<V1.Token> CreateLogin(CreateLoginRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(ErrorOfHash(request.Hash));
            if (!lookup.AreNeeded)
            {
                return new V1.Token();
            }

            var caller = Caller.Of(context);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            if (request.Name.Length == 0)
            {
                return await Logins.CreateAsync(caller, request);
            }

            // Only a node's own calls have no token. A login created by a token would outlive that token.
            ThrowIf(caller.Principal.Token.Id != 0
                ? AuthErrors.NamedLogin()
                : ErrorOfName(request.Name) ?? ErrorOfGrants(request.Grants));

            // The provider decides how long a login takes, so it could wait until the settings no longer show it.
            var settings = _page.Find();
            ThrowIf(request.ProviderHash == DashboardSettingsStore.HashOf(settings.Oidc)
                ? null
                : AuthErrors.ProviderChanged());
            return await Logins.CreateForAsync(caller, request, settings.DerivedFrom);
        });

    public override Task<RevokeTokensResponse> Logout(LogoutRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (caller, own) = (Caller.Of(context).Text, Caller.Of(context).Principal.Token);
            if (!own.IsLogin)
            {
                return new RevokeTokensResponse();
            }

            var applied = await node.Runtime.ProposeAsync(caller, new RevokeTokens(own.Name, own.Id));
            return new RevokeTokensResponse { Revoked = (int)applied.Result.Number };
        });

    public override Task<DashboardSettings> GetDashboardSettings(
        GetDashboardSettingsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.BarrierAsync(context.CancellationToken);
            return DashboardSettingsStore.WithoutSecret(_page.Find());
        });

    public override Task<DashboardSettings> PutDashboardSettings(
        PutDashboardSettingsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var settings = request.Settings ?? new DashboardSettings();
            ThrowIf(ErrorOfOldLogin(context) ?? DashboardSettingsStore.ErrorOf(settings)
                ?? settings.Oidc?.Rules.Select(static rule => ErrorOfGrants(rule.Grants))
                    .FirstOrDefault(static error => error is not null));
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var put = _page.Put(settings, Caller.Of(context).Principal) with { Restrictions = UnlessRevoked(context) };
            var applied = await node.Runtime.ProposeAsync(Caller.Of(context).Text, put);
            ThrowIf(ApiErrors.Of(applied.Result.Code, "dashboard"));
            return DashboardSettingsStore.WithoutSecret(_page.Find());
        });

    public override Task<ListTokensResponse> ListTokens(ListTokensRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var tokens = node.Host.Read(static engine => engine.Cluster.Tokens);
            return new ListTokensResponse { Tokens = { tokens.Select(TokenIndex.MessageOf) } };
        });

    public override Task<RevokeTokensResponse> RevokeTokens(RevokeTokensRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var applied = await node.Runtime.ProposeAsync(
                Caller.Of(context).Text, new RevokeTokens(request.Name, request.Id));
            var response = new RevokeTokensResponse
            {
                Revoked = (int)applied.Result.Number,
                DerivedTokens =
                {
                    node.Host.Read(static engine => engine.Cluster.Tokens).Select(TokenIndex.MessageOf)
                        .Where(token => token.DerivedFrom.Contains(request.Name)),
                },
                DerivedSingleSignOn = _page.Find().DerivedFrom.Contains(request.Name),
            };

            // A thief can end the stolen login, which must not hide what it has created.
            var hasFound = request.Id == 0 && (response.DerivedTokens.Count > 0 || response.DerivedSingleSignOn);
            ThrowIf(hasFound ? null : ApiErrors.Of(applied.Result.Code, request.Name));
            return response;
        });

    private LoginService Logins { get; } = new(node, lookup);

    // What a revoked token creates afterwards would be missing from the revocation's response.
    private static Restrictions UnlessRevoked(ServerCallContext context) =>
        new() { Token = Caller.Of(context).Principal.Token.Id };

    // Returns an error if the caller's login is not recent. This stops a stolen login from being used to gain lasting
    // access, for example by creating an API token.
    private ApiError? ErrorOfOldLogin(ServerCallContext context) =>
        Caller.Of(context).Principal.Token is { IsLogin: true } login
        && lookup.Now - login.CreatedAt.ToDateTimeOffset() > LoginFreshness
            ? AuthErrors.OldLogin()
            : null;

    private static ApiError? ErrorOf(CreateTokenRequest request) =>
        ErrorOfName(request.Name)
        | ErrorOfHash(request.Hash)
        | (request.Lifetime is null || Times.BoundedMs(request.Lifetime) is > 0 and <= LifetimeMsMax
            ? null
            : InvalidField("lifetime", "it must be greater than 0 and at most 100 years."))
        | ErrorOfGrants(request.Grants);

    private static ApiError? ErrorOfName(string name) => FieldValidator.Name("name", name)
        ?? (name.Length > NameCharsMax || name.Any(static letter => letter is '(' or ')')
            ? InvalidField("name", $"it is longer than {NameCharsMax} characters, or contains a parenthesis.")
            : null);

    private static ApiError? ErrorOfGrants(RepeatedField<RoleBinding> grants) => grants.Count is 0 or > GrantsMax
        ? InvalidField("grants", $"it must have 1 to {GrantsMax} roles.")
        : grants.Select(ErrorOf).FirstOrDefault(static error => error is not null);

    private static ApiError? ErrorOfHash(ByteString hash) => hash.Length == Engine.Token.HashBytes
        ? null
        : InvalidField("hash", $"it must be {Engine.Token.HashBytes} bytes: the SHA-256 of the secret.");

    private static ApiError? ErrorOf(RoleBinding grant) => grant switch
    {
        { Role: <= Role.Unspecified or > Role.Admin } => InvalidField("grants.role", "it is missing or unknown."),
        { Role: Role.Admin or Role.Backup, Namespace.Length: > 0 } => InvalidField(
            "grants.namespace", $"the role '{AuthErrors.NameOf(grant.Role)}' applies to the whole cluster."),
        { Role: not (Role.Work or Role.App), Queues.Count: > 0 } => InvalidField(
            "grants.queues", "only the roles 'work' and 'app' can be limited to specific queues."),
        { Namespace.Length: > 0 } => FieldValidator.Namespace("grants.namespace", grant.Namespace),
        _ => null,
    };
}
