using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Server.Auth;

/// <summary>Authenticates a request by API token, client certificate, admin socket or peer connection.</summary>
internal sealed class Authenticator(Replica node, TokenLookup tokens, LeaderRouter route, AuthFailureTracker failures)
{
    private static readonly TimeSpan LeaderLookupTimeout = TimeSpan.FromSeconds(2);

    /// <exception cref="RpcException">Authentication failed.</exception>
    public async Task<Caller> AuthenticateRpcAsync(ServerCallContext context)
    {
        var principal = CallerHeaders.IsForwarded(context)
            ? AuthenticateForwarded(context, CallerHeaders.GetForwardedTokenId(context))
            : await AuthenticateAsync(context.GetHttpContext());
        var caller = CreateCaller(
            principal, CallerHeaders.FormatDisplayName(context, principal), CallerHeaders.GetRequestNumber(context));
        caller = caller with
        {
            ForwardedNetworkKey = CallerHeaders.GetForwardedNetworkKey(context),
            MulticallBarrier = context.GetHttpContext().Features.Get<MulticallBarrier>(),
        };
        context.GetHttpContext().Features.Set(caller);
        return caller;
    }

    /// <summary>Describes the caller of a request that has been authenticated.</summary>
    public Caller CreateCaller(Principal principal, string displayName, long requestNumber = 0) =>
        new(principal, displayName)
        {
            RequestNumber = requestNumber,
            HasAdministratorSeats = principal.IsAdministrator && tokens.IsAuthRequired,
        };

    /// <summary>Identifies the caller of a request that another node has authenticated and forwarded.</summary>
    /// <param name="context">The forwarding node's RPC.</param>
    /// <param name="tokenId">
    /// The ID of the caller's token; 0 if the forwarding node authenticated the caller as an administrator without a
    /// token.
    /// </param>
    /// <exception cref="RpcException">Authentication failed.</exception>
    public Principal AuthenticateForwarded(ServerCallContext context, long? tokenId)
    {
        // Require a member's certificate; otherwise any local process could have sent the call.
        var isMember = PeerConnectionTag.GetPeerCertificate(context) is null
            ? !tokens.IsAuthRequired
            : PeerMember.FromContext(context) is { RemovalToken.IsCancellationRequested: false };
        return !isMember || tokenId is null ? throw AuthErrors.TokenRequired().ToException()
            : tokenId == 0 ? Principal.Administrator
            : tokens.FindPrincipal(tokenId.Value) ?? throw AuthErrors.UnknownToken().ToException();
    }

    /// <summary>Authenticates a client request, and attaches the principal to it as a feature.</summary>
    /// <exception cref="RpcException">Authentication failed.</exception>
    public async Task<Principal> AuthenticateAsync(HttpContext http)
    {
        var principal = await ResolvePrincipalAsync(http);
        http.Features.Set(principal);
        return principal;
    }

    private async ValueTask<Principal> ResolvePrincipalAsync(HttpContext http)
    {
        if (RequestClass.FromContext(http).Listener == ListenerKind.AdminSocket || !tokens.IsAuthRequired)
        {
            return Principal.Administrator;
        }

        if (GetCredentialHash(http) is not { } hash)
        {
            throw AuthErrors.TokenRequired().ToException();
        }

        // Anyone can compute a certificate's hash and create a login with it, so that login must not identify the
        // certificate's holder.
        if ((tokens.FindPrincipal(hash) ?? await FindTokenOnLeaderAsync(hash, http)) is { } principal
            && !(principal.Token.IsLogin && UsesClientCertificate(http)))
        {
            return principal;
        }

        RecordAuthFailure(CallerHeaders.GetNetworkKey(http.Connection.RemoteIpAddress));
        throw tokens.GetRejectionError(hash).ToException();
    }

    /// <summary>
    /// Counts a rejected token and, on the leader, records it in the audit log. Also called for tokens that followers
    /// asked the leader to check.
    /// </summary>
    public void RecordAuthFailure(string address)
    {
        if (failures.RecordFailure(address) && route.IsLocalLeader)
        {
            _ = node.Scheduler.RunAsync(NoteAsync);
        }

        async Task NoteAsync()
        {
            try
            {
                await node.Runtime.ProposeAsync(address, new RecordAuditEvent(Sched.Engine.AuditAction.AuthFailed, ""));
            }
            catch (Exception e) when (e is NotLeaderException or CommitUnknownException or OverloadedException)
            {
                // Ignore the error: auditing is best effort, and the failed authentication is still logged on this
                // node.
            }
        }
    }

    private static bool UsesClientCertificate(HttpContext http) =>
        RequestClass.FromContext(http).Kind != RequestKind.Ping
        && http.Request.Headers.Authorization is not [{ Length: > 0 }, ..];

    private static byte[]? GetCredentialHash(HttpContext http)
    {
        // A ping URL contains its secret. Ignore any Authorization header, which may be meant for something else.
        if (RequestClass.FromContext(http).Kind == RequestKind.Ping)
        {
            var secret = http.Request.Path.Value![PingQueue.Path.Length..].Split('/')[0];
            ApiErrors.ThrowIf(ApiTokenSecret.ParseAndHash($"Bearer {secret}", out var hash));
            return hash;
        }

        if (http.Request.Headers.Authorization is [{ Length: > 0 } authorization, ..])
        {
            ApiErrors.ThrowIf(ApiTokenSecret.ParseAndHash(authorization, out var hash));
            return hash;
        }

        return http.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is { } certificate
            ? SHA256.HashData(certificate.RawDataMemory.Span)
            : null;
    }

    // A new leader may not have applied the token's entry until it serves.
    private async Task<Principal?> FindTokenAsLeaderAsync(byte[] hash, HttpContext http)
    {
        await route.FindServingLeaderAsync(http.RequestAborted);
        return node.IsLeading ? tokens.FindPrincipal(hash) : throw route.CreateNoLeaderError().ToException();
    }

    // Asks the leader about an unknown token, which may be so new that this node has not applied its entry yet.
    private async Task<Principal?> FindTokenOnLeaderAsync(byte[] hash, HttpContext http)
    {
        if (route.IsLocalLeader)
        {
            return await FindTokenAsLeaderAsync(hash, http);
        }

        if (!failures.IsBelowFailureLimit(CallerHeaders.GetNetworkKey(http.Connection.RemoteIpAddress)))
        {
            return null;
        }

        var leader = await route.WaitForLeaderAsync(http.RequestAborted);
        if (leader is not var (link, _))
        {
            return route.IsLocalLeader
                ? await FindTokenAsLeaderAsync(hash, http)
                : throw route.CreateNoLeaderError().ToException();
        }

        using var timeout = new CallTimeout(LeaderLookupTimeout, node.Time, http.RequestAborted);
        try
        {
            var found = await new PeerService.PeerServiceClient(link.Invoker).FindTokenAsync(
                new FindTokenRequest
                {
                    Hash = UnsafeByteOperations.UnsafeWrap(hash),
                    Address = CallerHeaders.GetNetworkKey(http.Connection.RemoteIpAddress),
                },
                cancellationToken: timeout.Token);
            return found.Token is { } token ? new Principal(token) : null;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            http.RequestAborted.ThrowIfCancellationRequested();
            throw route.CreateNoLeaderError().ToException();
        }
    }
}
