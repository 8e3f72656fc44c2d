using System.Buffers;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Sched.Dashboard;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.Server.Workers;

namespace Sched.Server.Http;

/// <summary>
/// Protects the node's memory from clients whose requests are partial, or large once they are parsed. Peers are
/// trusted. The same quotas cover unread responses: see <see cref="GuardedResponseWriter"/>.
/// </summary>
internal sealed class RequestMemoryGuard(Replica node, Authenticator authenticator)
{
    // The total memory for buffered requests and responses: a hundred maximum-size messages. This is ample, because a
    // request is normally buffered for only milliseconds.
    private const long MaxBufferedBytes = 100L * FieldValidator.MaxMessageBytes;

    // The largest request that is buffered without authenticating the caller. It is also the minimum memory reserved
    // for a partial request, to account for its headers and stream.
    public const int MaxSmallRequestBytes = 16 * 1024;

    // The most that a client can send on an HTTP/2 stream before the node reads it.
    public const int StreamWindowBytes = 2 << 20;

    // The memory that an open reflection stream holds, with a small message.
    private const int ReflectionStreamBytes = 4 * MaxSmallRequestBytes;

    private const int MaxRequestBytes = MessageReader.GrpcHeaderBytes + FieldValidator.MaxMessageBytes;

    // The time allowed to receive a request or send a response. It is enough for the largest message at 4 Mbit/s.
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan OverQuotaSendTimeout = TimeSpan.FromSeconds(1);

    private readonly PerClientQuota _authenticatedQuota = new(node.MemoryBudget.ScaleToMemoryLimit(MaxBufferedBytes));

    // Unauthenticated clients have a separate quota, so they cannot starve authenticated callers.
    private readonly PerClientQuota _unauthenticatedQuota =
        new(node.MemoryBudget.ScaleToMemoryLimit(MaxBufferedBytes) / 2);

    /// <summary>
    /// The time that a client has to read a response. Over its quota it has less, so that a fast reader still succeeds.
    /// </summary>
    public static TimeSpan GetSendTimeout(bool fitsQuota) => fitsQuota ? TransferTimeout : OverQuotaSendTimeout;

    public static bool IsWorkerStream(HttpContext context) =>
        RequestClass.FromContext(context).Kind == RequestKind.Grpc
        && context.Request.Path == StreamingWorkerService.WorkRpcPath;

    /// <summary>The path of the RPC that a request is for; empty if it is for none.</summary>
    public static string GetRpcPath(HttpContext context) => RequestClass.FromContext(context).Kind switch
    {
        RequestKind.Grpc => context.Request.Path.Value ?? "",
        RequestKind.HttpApi => JsonTranscoder.FindRpcPath(context),
        _ => "",
    };

    /// <summary>The memory that an open request holds, apart from its body and its response.</summary>
    public static long GetOpenRequestBytes(HttpContext context) => MaxSmallRequestBytes + GetExtraHeaderBytes(context);

    /// <summary>Charges a request that waits with unread data. Returns false if it exceeds the quota.</summary>
    /// <param name="context">The request.</param>
    /// <param name="held">Receives the reservation.</param>
    /// <param name="principal">The caller; null if the request has not been authenticated.</param>
    /// <param name="bytes">The size of the request's and the response's bodies.</param>
    public bool TryReserveForWait(HttpContext context, MemoryReservation held, Principal? principal, long bytes) =>
        held.TryReserve(
            principal is null ? _unauthenticatedQuota : _authenticatedQuota,
            CallerHeaders.GetQuotaKey(context, principal), GetOpenRequestBytes(context) + bytes);

    /// <summary>Charges what a handler parses from its request. As elsewhere, a small amount is free.</summary>
    /// <exception cref="RpcException">It exceeds the quota.</exception>
    public ValueTask ReserveParsedAsync(HttpContext context, MemoryReservation held, long bytes) =>
        bytes <= MaxSmallRequestBytes ? default : ReserveAuthenticatedAsync(context, held, bytes);

    /// <summary>Charges results that a handler has yet to write. Returns an error if they exceed the quota.</summary>
    public ApiError? ReserveForUnread(HttpContext context, MemoryReservation held, long bytes)
    {
        var client = CallerHeaders.GetQuotaKey(context);
        return held.TryReserve(_authenticatedQuota, client, bytes)
            ? null
            : ApiErrors.MemoryQuotaExceeded(client, _authenticatedQuota.MaxPerClient);
    }

    public async Task GuardRequestAsync(HttpContext context, RequestDelegate next)
    {
        var (listener, kind) = RequestClass.FromContext(context);

        // A follower stays charged for a request that it forwards, but not for the messages of a stream that it relays.
        if (IsWorkerStream(context))
        {
            await ServeStreamAsync(context, next);
            return;
        }

        if (listener == ListenerKind.Peer)
        {
            await next(context);
            return;
        }

        // No other limit covers reflection streams, so each is charged for as long as it is open.
        var isReflection = kind == RequestKind.Grpc && MethodPermissions.IsReflection(context.Request.Path.Value);
        using var held = new MemoryReservation();
        try
        {
            await (isReflection ? ReserveAuthenticatedAsync(context, held, ReflectionStreamBytes)
                : kind == RequestKind.Dashboard ? ReserveForFormAsync(context, held)
                : BufferRequestAsync(context, context.Request.BodyReader, held, isStream: false));
        }
        catch (RpcException rejected)
        {
            await GrpcErrors.RejectAsync(context, rejected);
            return;
        }

        await (isReflection ? ServeStreamAsync(context, next) : next(context));
    }

    private async Task ServeStreamAsync(HttpContext context, RequestDelegate next)
    {
        using var held = new MemoryReservation();
        context.Features.Set<IRequestBodyPipeFeature>(new MessageReader(
            WatchUnreadData(context), buffer => GetChargedBytes(context, buffer) == 0,
            reader => ReadStreamMessageAsync(context, reader, held), held));
        await next(context);
    }

    // The reader stays in use until the response has been sent, because the client can send data until then. Over
    // the quota, the whole connection is closed, which also drops the data that is still on its way. An in-memory
    // server has no connections.
    private PipeReader WatchUnreadData(HttpContext context)
    {
        if (context.Features.Get<IConnectionLifetimeFeature>() is not { } connection)
        {
            return context.Request.BodyReader;
        }

        var reader = new WatchedRequestReader(
            context.Request.BodyReader,
            (held, bytes) => TryReserveForWait(context, held, context.Features.Get<Caller>()?.Principal, bytes),
            connection.Abort, node.Time);
        context.Response.RegisterForDispose(reader);
        return reader;
    }

    // A worker's messages are parsed on the node's scheduler, where a large one is long work.
    private async ValueTask<ReadResult> ReadStreamMessageAsync(
        HttpContext context, PipeReader reader, MemoryReservation held)
    {
        await BufferRequestAsync(context, reader, held, isStream: true);
        var part = await reader.ReadAsync();
        if (MessageReader.GetMessageLength(part.Buffer) > MaxSmallRequestBytes)
        {
            await node.Scheduler.YieldAsync();
        }

        return part;
    }

    // Reserves memory for a dashboard form without reading or authenticating it, because users have no token before
    // they log in. The dashboard enforces its own size and time limits. A form without a length may have the largest
    // size, and so may the unread body of any other request.
    private ValueTask ReserveForFormAsync(HttpContext context, MemoryReservation held) =>
        HttpMethods.IsPost(context.Request.Method)
        || context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true }
        ? ReserveForSmallRequestAsync(
            context, held,
            Math.Clamp(context.Request.ContentLength ?? Forms.BytesMax, MaxSmallRequestBytes, Forms.BytesMax))
        : ValueTask.CompletedTask;

    /// <summary>
    /// Waits until a request, or a stream's next message, is complete. The data stays in the pipe for the gRPC library.
    /// </summary>
    private async ValueTask BufferRequestAsync(
        HttpContext context, PipeReader reader, MemoryReservation held, bool isStream)
    {
        // Fast path: most requests are already fully buffered and need no timeout.
        var (seen, bytes) = (0L, (long)MaxSmallRequestBytes);
        if (reader.TryRead(out var part) && IsRequestComplete(context, reader, in part, isStream, ref seen, ref bytes))
        {
            await ReserveMemoryAsync(context, held, bytes);
            return;
        }

        using var timeout = new CancellationTokenSource(TransferTimeout, node.Time);
        try
        {
            do
            {
                await ReserveMemoryAsync(context, held, bytes);
                part = await reader.ReadAsync(timeout.Token);
            }
            while (!IsRequestComplete(context, reader, in part, isStream, ref seen, ref bytes));
            await ReserveMemoryAsync(context, held, bytes);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw ApiErrors.RequestTooSlow(TransferTimeout).ToException();
        }
    }

    /// <param name="context">The request.</param>
    /// <param name="reader">The reader; no data is consumed from it.</param>
    /// <param name="part">The bytes that have arrived.</param>
    /// <param name="isStream">Whether more messages may follow.</param>
    /// <param name="seen">The number of bytes that had arrived at the previous call.</param>
    /// <param name="bytes">Receives the memory to reserve for this request.</param>
    private static bool IsRequestComplete(
        HttpContext context, PipeReader reader, in ReadResult part, bool isStream, ref long seen, ref long bytes)
    {
        var (buffer, length) = (part.Buffer, part.Buffer.Length);
        var isComplete = part.IsCompleted || part.IsCanceled || length > MaxRequestBytes
            || (isStream && MessageReader.GetMessageLength(buffer) <= length);
        bytes = isComplete ? GetChargedBytes(context, buffer) : Math.Max(length, MaxSmallRequestBytes);
        if (isComplete && !isStream)
        {
            ParseLimiter.SetRequestBytes(context, length);
            if (context.Features.Get<GuardedResponseWriter>() is { } response)
            {
                response.RequestBodyBytes = length;
            }
        }

        // Consume nothing: the gRPC library reads the complete request itself, and rejects it if it is too long.
        reader.AdvanceTo(buffer.Start, isComplete ? buffer.GetPosition(seen) : buffer.End);
        if (part.IsCanceled)
        {
            reader.CancelPendingRead();
        }

        seen = length;
        return isComplete;
    }

    // The memory for a complete request, or for a stream's next message and all that has arrived behind it. A buffer
    // and parsed objects are each free up to the size of a small request.
    private static long GetChargedBytes(HttpContext context, in ReadOnlySequence<byte> buffer)
    {
        var isJson = RequestClass.FromContext(context).Kind == RequestKind.HttpApi;
        var request = isJson ? buffer : MessageReader.GetFirstMessage(buffer);
        var parsedBytes = request.Length * RequestMemoryEstimate.MaxBytesPerByte <= MaxSmallRequestBytes
            ? 0
            : RequestMemoryEstimate.EstimateBytesQuickly(GetRpcPath(context), request, isJson);
        return (buffer.Length <= MaxSmallRequestBytes ? 0 : buffer.Length)
            + (parsedBytes <= MaxSmallRequestBytes ? 0 : parsedBytes);
    }

    // The memory for a URL and headers that are too large for the minimum reservation.
    private static long GetExtraHeaderBytes(HttpContext context) =>
        (RequestWeight.Compute(context.Request, MaxSmallRequestBytes) - 1) * MaxSmallRequestBytes;

    private async ValueTask ReserveMemoryAsync(HttpContext context, MemoryReservation held, long bytes)
    {
        if (bytes == 0)
        {
            held.Dispose();
            return;
        }

        if (bytes <= MaxSmallRequestBytes)
        {
            await ReserveForSmallRequestAsync(context, held, bytes);
            return;
        }

        await ReserveAuthenticatedAsync(context, held, bytes);
    }

    private async ValueTask ReserveAuthenticatedAsync(HttpContext context, MemoryReservation held, long bytes)
    {
        // A stream is authenticated before its first message is read, also if a follower relays it.
        var principal = context.Features.Get<Caller>()?.Principal ?? await authenticator.AuthenticateAsync(context);
        RoleFilter.ThrowIfDenied(GetRpcPath(context), principal);
        var client = CallerHeaders.GetQuotaKey(context, principal);
        bytes += GetExtraHeaderBytes(context);
        ApiErrors.ThrowIf(held.TryReserve(_authenticatedQuota, client, bytes) ? null
            : bytes > _authenticatedQuota.MaxPerClient
                ? ApiErrors.RequestNeedsTooMuchMemory(bytes, _authenticatedQuota.MaxPerClient)
            : ApiErrors.MemoryQuotaExceeded(client, _authenticatedQuota.MaxPerClient));
    }

    // Authenticating every small request would be slow, so it happens only when the unauthenticated quota is exhausted.
    //
    // If authentication fails or the caller's own quota is exhausted too, the client has thousands of partial requests.
    // Close the whole connection, because the web server would keep each rejected stream in memory for a few seconds.
    private async ValueTask ReserveForSmallRequestAsync(HttpContext context, MemoryReservation held, long bytes)
    {
        if (held.TryReserve(
            _unauthenticatedQuota, CallerHeaders.GetQuotaKey(context), bytes + GetExtraHeaderBytes(context)))
        {
            return;
        }

        try
        {
            await ReserveAuthenticatedAsync(context, held, bytes);
        }
        catch (RpcException)
        {
            context.Features.Get<IConnectionLifetimeFeature>()?.Abort();
            throw new ConnectionResetException("The client exceeded its memory quota.");
        }
    }
}
