using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Writes the response of every request from a client. Whenever the response waits for the client, the request is
/// charged to the client's memory quota and has a timeout, whichever handler wrote it.
/// </summary>
internal sealed class GuardedResponseWriter(
    HttpContext context, ConnectionWriter connection, RequestMemoryGuard memory, TimeProvider time)
    : PipeWriter, IHttpResponseBodyFeature
{
    // Anyone can use up the quota for unauthenticated clients, so each connection may have a few responses beyond it.
    // Health checks and the login page then still work.
    private const int MaxUnauthenticatedOverQuotaResponses = 32;

    private static readonly string BackupRpcPath = $"/{ClusterService.Descriptor.FullName}/Backup";

    private readonly IHttpResponseBodyFeature _body = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();

    // A worker stream has its own quota, and its session times out.
    private readonly bool _isWorkerStream = RequestMemoryGuard.IsWorkerStream(context);

    private bool _isAborted;

    public Stream Stream => AsStream(leaveOpen: true);

    public PipeWriter Writer => this;

    /// <summary>The size of the request's body once it is complete; null while the client may send more.</summary>
    public long? RequestBodyBytes { get; set; }

    public override bool CanGetUnflushedBytes => _body.Writer.CanGetUnflushedBytes;

    public override long UnflushedBytes => _body.Writer.UnflushedBytes;

    private long BufferedBytes => CanGetUnflushedBytes ? UnflushedBytes : 0;

    /// <summary>The middleware. It returns when the response has been sent or the request has been aborted.</summary>
    public static async Task GuardResponseAsync(
        HttpContext context, RequestDelegate next, RequestMemoryGuard memory, TimeProvider time)
    {
        // Peers are trusted, and an in-memory server has no connections.
        if (context.Features.Get<ConnectionWriter>() is not { } connection)
        {
            await next(context);
            return;
        }

        var writer = new GuardedResponseWriter(context, connection, memory, time);
        context.Features.Set(writer);
        context.Features.Set<IHttpResponseBodyFeature>(writer);

        // HTTP/1.1 has no streams, and the socket's buffer takes the end of a response.
        var streamId = context.Features.Get<IHttp2StreamIdFeature>()?.StreamId ?? 0;
        var sent = streamId == 0 ? Task.CompletedTask : connection.WatchStreamAsync(streamId);
        try
        {
            await next(context);
            await writer.FinishAsync(sent);
        }
        finally
        {
            connection.EndStream(streamId);
        }
    }

    /// <summary>The time that the client has to read what is waiting of this response.</summary>
    public static TimeSpan GetSendTimeout(HttpContext context, bool fitsQuota) =>
        IsBackup(context) ? Streams.BackupSendTimeout : RequestMemoryGuard.GetSendTimeout(fitsQuota);

    public override Memory<byte> GetMemory(int sizeHint = 0) => _body.Writer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _body.Writer.GetSpan(sizeHint);

    public override void Advance(int bytes) => _body.Writer.Advance(bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var bytes = BufferedBytes;
        var flushing = _body.Writer.FlushAsync(cancellationToken);
        return flushing.IsCompleted || _isWorkerStream ? flushing : AwaitFlushAsync(flushing.AsTask(), bytes);
    }

    public override ValueTask<FlushResult> WriteAsync(
        ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        var bytes = BufferedBytes + source.Length;
        var flushing = _body.Writer.WriteAsync(source, cancellationToken);
        return flushing.IsCompleted || _isWorkerStream ? flushing : AwaitFlushAsync(flushing.AsTask(), bytes);
    }

    public override void CancelPendingFlush() => _body.Writer.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => _body.Writer.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => _body.Writer.CompleteAsync(exception);

    public void DisableBuffering() => _body.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => _body.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    Task IHttpResponseBodyFeature.CompleteAsync() => _body.CompleteAsync();

    private static bool IsBackup(HttpContext context) =>
        context.Features.Get<Caller>()?.Principal.HasRoleAnywhere(Role.Backup) == true
        && RequestMemoryGuard.GetRpcPath(context) == BackupRpcPath;

    private async ValueTask FinishAsync(Task sent)
    {
        // Unlike the wait below, a flush notices when the client cancels the request, and releases its quota.
        if (BufferedBytes > RequestMemoryGuard.MaxSmallRequestBytes)
        {
            await FlushAsync(CancellationToken.None);
        }

        if (_isAborted || context.RequestAborted.IsCancellationRequested)
        {
            return;
        }

        var bytes = BufferedBytes;
        var completing = _body.CompleteAsync();
        await WaitForClientAsync(completing.IsCompleted ? sent : completing, bytes);
        await completing;
    }

    private async ValueTask<FlushResult> AwaitFlushAsync(Task<FlushResult> flushing, long bytes)
    {
        // A backup times each of its writes itself.
        if (!IsBackup(context))
        {
            await WaitForClientAsync(flushing, bytes);
        }

        try
        {
            var result = await flushing;
            _isAborted |= result.IsCompleted;
            return result;
        }
        catch (OperationCanceledException)
        {
            // The web server aborts a response whose write is cancelled, but signals that to the request only later.
            _isAborted = true;
            throw;
        }
    }

    private async ValueTask WaitForClientAsync(Task sending, long responseBytes)
    {
        if (sending.IsCompleted)
        {
            return;
        }

        using var reservation = new MemoryReservation();
        var principal = context.Features.Get<Principal>();
        var fits = memory.TryReserveForWait(context, reservation, principal, responseBytes + EstimateBodyBytes());
        var excess = fits || principal is not null ? 0 : 1;
        if (connection.AddOverQuotaResponses(excess) > MaxUnauthenticatedOverQuotaResponses)
        {
            connection.Abort();
        }

        await sending.WaitAsync(GetSendTimeout(context, fits), time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        connection.AddOverQuotaResponses(-excess);
        if (!sending.IsCompleted)
        {
            Abort(isOverQuota: !fits);
        }
    }

    // The web server buffers a body that no handler reads, up to the stream's flow control window.
    private long EstimateBodyBytes() => RequestBodyBytes
        ?? (_isWorkerStream || context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false }
            ? 0
            : Math.Min(context.Request.ContentLength ?? long.MaxValue, RequestMemoryGuard.StreamWindowBytes));

    private void Abort(bool isOverQuota)
    {
        _isAborted = true;
        context.Abort();

        // The web server frees an aborted stream only once it can write to the connection again.
        if (isOverQuota && connection.IsBlocked)
        {
            connection.Abort();
        }
    }
}
