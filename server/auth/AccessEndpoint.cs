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
    private const int MaxGrantsPerToken = 100;
    private const long MaxTokenLifetimeMs = 36_525L * 24 * 3_600_000;

    private static readonly TimeSpan MaxLoginAgeForChanges = TimeSpan.FromMinutes(5);

    private readonly DashboardSettingsStore _dashboardSettings = new(node);

    public override Task<V1.Token> GetCurrentToken(GetCurrentTokenRequest request, ServerCallContext context) =>
        Task.FromResult(Caller.FromContext(context).Principal.Token);

    public override Task<V1.Token> CreateToken(CreateTokenRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(Validate(request) ?? CheckLoginIsRecent(context));
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            ThrowIf(request.Grants.Select(static grant => grant.Namespace)
                .Where(ns => ns.Length > 0 && node.Host.Read(engine => engine.Namespaces.Find(ns)) is null)
                .Select(static ns => ApiErrors.FromResultCode(ResultCode.NamespaceNotFound, ns)).FirstOrDefault());
            await LoginService.RevokeExpiredTokensAsync(token => token.Name == request.Name);
            await LoginService.RevokeSsoLoginsByNameAsync(request.Name);
            var now = node.Time.GetUtcNow();
            var token = new V1.Token
            {
                Grants = { request.Grants },
                CreatedAt = now.ToTimestamp(),
                CreatedBy = Caller.FromContext(context).DisplayName,
                ExpiresAt = request.Lifetime is { } span
                    ? now.AddMilliseconds(Times.ToMsOrMinusOne(span)).ToTimestamp()
                    : null,
                IsCertificate = request.IsCertificate,
                DerivedFrom = { Caller.FromContext(context).Principal.TokenLineageNames },
            };
            var create = new CreateToken(request.Name, request.Hash.Memory, token.ToByteArray())
            {
                Restrictions = CreateCallerTokenGuard(context),
            };
            return await LoginService.ProposeTokenAsync(Caller.FromContext(context).DisplayName, create);
        });

    public override Task<V1.Token> CreateLogin(CreateLoginRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(ValidateHash(request.Hash));
            if (!lookup.IsAuthRequired)
            {
                return new V1.Token();
            }

            var caller = Caller.FromContext(context);
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            if (request.Name.Length == 0)
            {
                return await LoginService.CreateLoginAsync(caller, request);
            }

            // Only a node's own calls have no token. A login created by a token would outlive that token.
            ThrowIf(caller.Principal.Token.Id != 0
                ? AuthErrors.NamedLoginRequiresSso()
                : ValidateTokenName(request.Name) ?? ValidateGrants(request.Grants));

            // The provider decides how long a login takes, so it could wait until the settings no longer show it.
            var settings = _dashboardSettings.GetSettings();
            ThrowIf(request.ProviderHash == DashboardSettingsStore.HashOidcProvider(settings.Oidc)
                ? null
                : AuthErrors.OidcProviderChanged());
            return await LoginService.CreateSsoLoginAsync(caller, request, settings.DerivedFrom);
        });

    public override Task<RevokeTokensResponse> Logout(LogoutRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var (caller, own) = (Caller.FromContext(context).DisplayName, Caller.FromContext(context).Principal.Token);
            if (!own.IsLogin)
            {
                return new RevokeTokensResponse();
            }

            var applied = await node.Runtime.ProposeAsync(caller, new RevokeTokens(own.Name, own.Id));
            return new RevokeTokensResponse { Revoked = (int)applied.Result.ReturnValue };
        });

    public override Task<DashboardSettings> GetDashboardSettings(
        GetDashboardSettingsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            return DashboardSettingsStore.RedactClientSecret(_dashboardSettings.GetSettings());
        });

    public override Task<DashboardSettings> PutDashboardSettings(
        PutDashboardSettingsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var settings = request.Settings ?? new DashboardSettings();
            ThrowIf(CheckLoginIsRecent(context) ?? DashboardSettingsStore.Validate(settings)
                ?? settings.Oidc?.Rules.Select(static rule => ValidateGrants(rule.Grants))
                    .FirstOrDefault(static error => error is not null));
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var put = _dashboardSettings.CreatePutCommand(settings, Caller.FromContext(context).Principal) with
            {
                Restrictions = CreateCallerTokenGuard(context),
            };
            var applied = await node.Runtime.ProposeAsync(Caller.FromContext(context).DisplayName, put);
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, "dashboard"));
            return DashboardSettingsStore.RedactClientSecret(_dashboardSettings.GetSettings());
        });

    public override Task<ListTokensResponse> ListTokens(ListTokensRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var tokens = node.Host.Read(static engine => engine.Cluster.ApiTokens);
            return new ListTokensResponse { Tokens = { tokens.Select(TokenIndex.ToApiToken) } };
        });

    public override Task<RevokeTokensResponse> RevokeTokens(RevokeTokensRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var applied = await node.Runtime.ProposeAsync(
                Caller.FromContext(context).DisplayName, new RevokeTokens(request.Name, request.Id));
            var response = new RevokeTokensResponse
            {
                Revoked = (int)applied.Result.ReturnValue,
                DerivedTokens =
                {
                    node.Host.Read(static engine => engine.Cluster.ApiTokens).Select(TokenIndex.ToApiToken)
                        .Where(token => token.DerivedFrom.Contains(request.Name)),
                },
                DerivedSingleSignOn = _dashboardSettings.GetSettings().DerivedFrom.Contains(request.Name),
            };

            // A thief can end the stolen login, which must not hide what it has created.
            var hasDerived = request.Id == 0 && (response.DerivedTokens.Count > 0 || response.DerivedSingleSignOn);
            ThrowIf(hasDerived ? null : ApiErrors.FromResultCode(applied.Result.Code, request.Name));
            return response;
        });

    private LoginService LoginService { get; } = new(node, lookup);

    // What a revoked token creates afterwards would be missing from the revocation's response.
    private static Restrictions CreateCallerTokenGuard(ServerCallContext context) =>
        new() { ApiTokenId = Caller.FromContext(context).Principal.Token.Id };

    // Returns an error if the caller's login is not recent. This stops a stolen login from being used to gain lasting
    // access, for example by creating an API token.
    private ApiError? CheckLoginIsRecent(ServerCallContext context) =>
        Caller.FromContext(context).Principal.Token is { IsLogin: true } login
        && lookup.ExpiryCheckTime - login.CreatedAt.ToDateTimeOffset() > MaxLoginAgeForChanges
            ? AuthErrors.LoginTooOld()
            : null;

    private static ApiError? Validate(CreateTokenRequest request) =>
        ValidateTokenName(request.Name)
        | ValidateHash(request.Hash)
        | (request.Lifetime is null || Times.ToMsOrMinusOne(request.Lifetime) is > 0 and <= MaxTokenLifetimeMs
            ? null
            : InvalidField("lifetime", "it must be greater than 0 and at most 100 years."))
        | ValidateGrants(request.Grants);

    private static ApiError? ValidateTokenName(string name) =>
        FieldValidator.ValidateText("name", name, FieldRanges.CreateTokenRequest.NameLength)
        ?? (name.AsSpan().ContainsAny('(', ')') ? InvalidField("name", "it contains a parenthesis.") : null);

    private static ApiError? ValidateGrants(RepeatedField<RoleBinding> grants) =>
        grants.Count is 0 or > MaxGrantsPerToken
            ? InvalidField("grants", $"it must have 1 to {MaxGrantsPerToken} roles.")
            : grants.Select(Validate).FirstOrDefault(static error => error is not null);

    private static ApiError? ValidateHash(ByteString hash) => hash.Length == Engine.Token.HashBytes
        ? null
        : InvalidField("hash", $"it must be {Engine.Token.HashBytes} bytes: the SHA-256 of the secret.");

    private static ApiError? Validate(RoleBinding grant) => grant switch
    {
        { Role: <= Role.Unspecified or > Role.Admin } => InvalidField("grants.role", "it is missing or unknown."),
        { Role: Role.Admin or Role.Backup, Namespace.Length: > 0 } => InvalidField(
            "grants.namespace", $"the role '{AuthErrors.GetRoleName(grant.Role)}' applies to the whole cluster."),
        { Role: not (Role.Work or Role.App), Queues.Count: > 0 } => InvalidField(
            "grants.queues", "only the roles 'work' and 'app' can be limited to specific queues."),
        { Namespace.Length: > 0 } => FieldValidator.ValidateNamespace("grants.namespace", grant.Namespace),
        _ => null,
    };
}
