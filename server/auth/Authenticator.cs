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
internal sealed class Authenticator(Replica node, TokenLookup tokens, LeaderRoute route, AuthFailureTracker rejected)
{
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(2);

    /// <exception cref="RpcException">Authentication failed.</exception>
    public async Task<Caller> AdmitAsync(ServerCallContext context)
    {
        var principal = CallerHeaders.IsForwarded(context)
            ? FindForwarded(context, CallerHeaders.TokenOf(context))
            : await FindAsync(context.GetHttpContext());
        var caller =
            new Caller(principal, CallerHeaders.TextOf(context, principal)) { Call = CallerHeaders.CallOf(context) };
        context.GetHttpContext().Features.Set(caller);
        return caller;
    }

    /// <summary>Identifies the caller of a request that another node has authenticated and forwarded.</summary>
    /// <param name="context">The forwarding node's RPC.</param>
    /// <param name="number">
    /// The ID of the caller's token; 0 if the forwarding node authenticated the caller as an administrator without a
    /// token.
    /// </param>
    /// <exception cref="RpcException">Authentication failed.</exception>
    public Principal FindForwarded(ServerCallContext context, long? number)
    {
        // Require a member's certificate; otherwise any local process could have sent the call.
        var isMember = PeerConnectionTag.CertificateOf(context) is null
            ? !tokens.AreNeeded
            : PeerMember.Of(context) is { Removed.IsCancellationRequested: false };
        return !isMember || number is null ? throw AuthErrors.TokenRequired().ToException()
            : number == 0 ? Principal.Administrator
            : tokens.Find(number.Value) ?? throw AuthErrors.Rejected().ToException();
    }

    /// <summary>Authenticates a client request, and attaches the principal to it as a feature.</summary>
    /// <exception cref="RpcException">Authentication failed.</exception>
    public async Task<Principal> FindAsync(HttpContext http)
    {
        var principal = await IdentifyAsync(http);
        http.Features.Set(principal);
        return principal;
    }

    private async ValueTask<Principal> IdentifyAsync(HttpContext http)
    {
        if (RequestClass.Of(http).Listener == ListenerKind.AdminSocket || !tokens.AreNeeded)
        {
            return Principal.Administrator;
        }

        if (HashOf(http) is not { } hash)
        {
            throw AuthErrors.TokenRequired().ToException();
        }

        // Anyone can compute a certificate's hash and create a login with it, so that login must not identify the
        // certificate's holder.
        if ((tokens.Find(hash) ?? await AskLeaderAsync(hash, http)) is { } principal
            && !(principal.Token.IsLogin && IsByCertificate(http)))
        {
            return principal;
        }

        NoteRejection(CallerHeaders.NetOf(http.Connection.RemoteIpAddress));
        throw tokens.ErrorOf(hash).ToException();
    }

    /// <summary>
    /// Counts a rejected token and, on the leader, records it in the audit log. Also called for tokens that followers
    /// asked the leader to check.
    /// </summary>
    public void NoteRejection(string address)
    {
        if (rejected.Count(address) && route.IsLocal)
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

    private static bool IsByCertificate(HttpContext http) =>
        RequestClass.Of(http).Kind != RequestKind.Ping
        && http.Request.Headers.Authorization is not [{ Length: > 0 }, ..];

    private static byte[]? HashOf(HttpContext http)
    {
        // A ping URL contains its secret. Ignore any Authorization header, which may be meant for something else.
        if (RequestClass.Of(http).Kind == RequestKind.Ping)
        {
            var secret = http.Request.Path.Value![PingQueue.Path.Length..].Split('/')[0];
            ApiErrors.ThrowIf(Secret.TryHash($"Bearer {secret}", out var hash));
            return hash;
        }

        if (http.Request.Headers.Authorization is [{ Length: > 0 } authorization, ..])
        {
            ApiErrors.ThrowIf(Secret.TryHash(authorization, out var hash));
            return hash;
        }

        return http.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is { } certificate
            ? SHA256.HashData(certificate.RawDataMemory.Span)
            : null;
    }

    // Asks the leader about an unknown token, which may be so new that this node has not applied its entry yet.
    private async Task<Principal?> AskLeaderAsync(byte[] hash, HttpContext http)
    {
        if (route.IsLocal || !rejected.MayAsk(CallerHeaders.NetOf(http.Connection.RemoteIpAddress)))
        {
            return null;
        }

        var leader = await route.WaitAsync(http.RequestAborted);
        if (leader is not var (link, _))
        {
            return route.IsLocal ? tokens.Find(hash) : throw route.NoLeader().ToException();
        }

        using var limit = new CallTimeout(LeaderTimeout, node.Time, http.RequestAborted);
        try
        {
            var found = await new PeerService.PeerServiceClient(link.Invoker).FindTokenAsync(
                new FindTokenRequest
                {
                    Hash = UnsafeByteOperations.UnsafeWrap(hash),
                    Address = CallerHeaders.NetOf(http.Connection.RemoteIpAddress),
                },
                cancellationToken: limit.Token);
            return found.Token is { } token ? new Principal(token) : null;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            http.RequestAborted.ThrowIfCancellationRequested();
            throw route.NoLeader().ToException();
        }
    }
}
