using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Sched.Dashboard;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.Server.Platform;
using Sched.Server.Workers;

namespace Sched.Server.Http;

/// <summary>
/// Protects the node's memory from clients that send partial requests or do not read responses. Peers are trusted.
/// </summary>
internal sealed class RequestMemoryGuard(Replica node, Authenticator authenticator, MemoryBudget budget)
{
    // The total memory for buffered requests and responses: a hundred maximum-size messages. This is ample, because a
    // request is normally buffered for only milliseconds.
    private const long HeldBytesMax = 100L * FieldValidator.MessageBytesMax;

    // The largest request that is buffered without authenticating the caller. It is also the minimum memory reserved
    // for a partial request, to account for its headers and stream.
    public const int SmallBytes = 16 * 1024;

    private const int RequestBytesMax = MessageReader.HeadBytes + FieldValidator.MessageBytesMax;

    // The time allowed to receive a request or send a response. It is enough for the largest message at 4 Mbit/s.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(1);

    private readonly PerClientQuota _held = new(budget.Scale(HeldBytesMax));

    // Unauthenticated clients have a separate quota, so they cannot starve authenticated callers.
    private readonly PerClientQuota _heldByUnauthenticated = new(budget.Scale(HeldBytesMax) / 2);

    /// <summary>
    /// The time that a client has to read a response. Over its quota it has less, so that a fast reader still succeeds.
    /// </summary>
    public static TimeSpan SendTimeout(bool fitsQuota) => fitsQuota ? Timeout : ShortTimeout;

    public async Task CheckAsync(HttpContext context, RequestDelegate next)
    {
        var (listener, kind) = RequestClass.Of(context);
        if (listener == ListenerKind.Peer)
        {
            await next(context);
            return;
        }

        using var held = new MemoryReservation();
        if (kind == RequestKind.Grpc && (context.Request.Path == StreamingWorkerService.WorkPath
            || MethodPermissions.IsReflection(context.Request.Path.Value)))
        {
            context.Features.Set<IRequestBodyPipeFeature>(new MessageReader(
                context.Request.BodyReader, reader => ReceiveAsync(context, reader, held, isStream: true), held));
            await next(context);
            return;
        }

        try
        {
            await (kind == RequestKind.Dashboard
                ? HoldFormAsync(context, held)
                : ReceiveAsync(context, context.Request.BodyReader, held, isStream: false));
        }
        catch (RpcException rejected)
        {
            await GrpcErrors.RejectAsync(context, rejected);
            return;
        }

        await next(context);
        await SendAsync(context, held);
    }

    // Reserves memory for a dashboard form without reading or authenticating it, because users have no token before
    // they log in. The dashboard enforces its own size and time limits.
    private ValueTask HoldFormAsync(HttpContext context, MemoryReservation held) =>
        HttpMethods.IsPost(context.Request.Method)
        ? HoldSmallAsync(
            context, held, Math.Clamp(context.Request.ContentLength ?? SmallBytes, SmallBytes, Forms.BytesMax))
        : ValueTask.CompletedTask;

    /// <summary>
    /// Waits until a request, or a stream's next message, is complete. The data stays in the pipe for the gRPC library.
    /// </summary>
    private async ValueTask ReceiveAsync(HttpContext context, PipeReader reader, MemoryReservation held, bool isStream)
    {
        // Fast path: most requests are already fully buffered and need no timeout.
        var (seen, bytes) = (0L, (long)SmallBytes);
        if (reader.TryRead(out var part) && IsWhole(context, reader, in part, isStream, ref seen, ref bytes))
        {
            await HoldAsync(context, held, bytes);
            return;
        }

        using var limit = new CancellationTokenSource(Timeout, node.Time);
        try
        {
            do
            {
                await HoldAsync(context, held, bytes);
                part = await reader.ReadAsync(limit.Token);
            }
            while (!IsWhole(context, reader, in part, isStream, ref seen, ref bytes));
            await HoldAsync(context, held, bytes);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            throw ApiErrors.RequestTooSlow(Timeout).ToException();
        }
    }

    /// <param name="context">The request.</param>
    /// <param name="reader">The reader; no data is consumed from it.</param>
    /// <param name="part">The bytes that have arrived.</param>
    /// <param name="isStream">Whether more messages may follow.</param>
    /// <param name="seen">The number of bytes that had arrived at the previous call.</param>
    /// <param name="bytes">Receives the memory to reserve for this request.</param>
    private static bool IsWhole(
        HttpContext context, PipeReader reader, in ReadResult part, bool isStream, ref long seen, ref long bytes)
    {
        var (buffer, length) = (part.Buffer, part.Buffer.Length);
        var isWhole = part.IsCompleted || part.IsCanceled || length > RequestBytesMax
            || (isStream && MessageReader.LengthOf(buffer) <= length);
        bytes = (isWhole, length) switch
        {
            (false, _) => Math.Max(length, SmallBytes),
            (true, <= RequestMemoryEstimate.FreeRequestBytes) => 0,
            _ => (length <= SmallBytes ? 0 : length) + RequestMemoryEstimate.Of(
                MethodOf(context), buffer, isJson: RequestClass.Of(context).Kind == RequestKind.HttpApi),
        };

        // Consume nothing: the gRPC library reads the complete request itself, and rejects it if it is too long.
        reader.AdvanceTo(buffer.Start, isWhole ? buffer.GetPosition(seen) : buffer.End);
        if (part.IsCanceled)
        {
            reader.CancelPendingRead();
        }

        seen = length;
        return isWhole;
    }

    private static string MethodOf(HttpContext context) => RequestClass.Of(context).Kind switch
    {
        RequestKind.Grpc => context.Request.Path.Value ?? "",
        RequestKind.HttpApi => JsonTranscoder.MethodOf(context),
        _ => "",
    };

    private async ValueTask HoldAsync(HttpContext context, MemoryReservation held, long bytes)
    {
        if (bytes == 0)
        {
            held.Dispose();
            return;
        }

        if (bytes <= SmallBytes)
        {
            await HoldSmallAsync(context, held, bytes);
            return;
        }

        await HoldAsHolderAsync(context, held, bytes);
    }

    private async ValueTask HoldAsHolderAsync(HttpContext context, MemoryReservation held, long bytes)
    {
        var principal = await authenticator.FindAsync(context);
        RoleFilter.ThrowIfDenied(MethodOf(context), principal);
        var client = CallerHeaders.ClientOf(context, principal);
        ApiErrors.ThrowIf(held.TryHold(_held, client, bytes) ? null : ApiErrors.TooMuchHeld(client, _held.PerClient));
    }

    // Authenticating every small request would be slow, so it happens only when the unauthenticated quota is exhausted.
    //
    // If authentication fails or the caller's own quota is exhausted too, the client has thousands of partial requests.
    // Close the whole connection, because the web server would keep each rejected stream in memory for a few seconds.
    private async ValueTask HoldSmallAsync(HttpContext context, MemoryReservation held, long bytes)
    {
        if (held.TryHold(_heldByUnauthenticated, CallerHeaders.ClientOf(context), bytes))
        {
            return;
        }

        try
        {
            await HoldAsHolderAsync(context, held, bytes);
        }
        catch (RpcException)
        {
            context.Features.Get<IConnectionLifetimeFeature>()?.Abort();
            throw new ConnectionResetException("The client exceeded its memory quota.");
        }
    }

    /// <summary>Waits until the client has read most of a large response, and aborts the request on timeout.</summary>
    private async ValueTask SendAsync(HttpContext context, MemoryReservation held)
    {
        var answer = context.Response.BodyWriter;
        if (!answer.CanGetUnflushedBytes || answer.UnflushedBytes <= SmallBytes)
        {
            return;
        }

        var fits = held.TryHold(_held, CallerHeaders.ClientOf(context), answer.UnflushedBytes);
        using var limit = new CancellationTokenSource(SendTimeout(fits), node.Time);
        await answer.FlushAsync(limit.Token);
    }
}
