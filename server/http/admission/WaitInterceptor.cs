using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Workers;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Admits long polls and watch streams: limits their number, resumes them after a leader change, and ends them when the
/// node stops or the caller's API token is revoked. A forwarded wait is admitted on both nodes. A wait with large
/// headers or a large unread update counts as several.
/// </summary>
internal sealed class WaitInterceptor : Interceptor
{
    // The memory that an ordinary wait holds.
    private const int BytesPerWait = RequestMemoryGuard.MaxSmallRequestBytes;

    // The waits that fit into a quarter of the memory of a node with full-size buffers.
    private const int MaxWaitsBeforeMemoryScaling = 50_000;

    // Longer than an election. After that this node may be cut off, and the client should try another node.
    private static readonly TimeSpan MaxOutageDuration = TimeSpan.FromSeconds(3);

    // An attempt that lasted this long had a leader, so its failure starts a new outage.
    private static readonly TimeSpan MinHealthyAttemptDuration = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan UnavailableRetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time;
    private readonly NodeStatus _status;
    private readonly StreamTokenMonitor _streamTokenMonitor;
    private readonly PerClientQuota _waitQuota;
    private readonly Lock _openWaitsLock = new();
    private readonly HashSet<WaitScope> _openWaits = [];

    public WaitInterceptor(LocalNode node, NodeStatus status, StreamTokenMonitor streams, MemoryBudget budget)
    {
        (_time, _status, _streamTokenMonitor) = (node.Time, status, streams);
        var fitting =
            budget.ScaleToMemoryLimit(MaxWaitsBeforeMemoryScaling) is < MaxWaitsBeforeMemoryScaling and var fewer
                ? fewer
                : long.MaxValue;
        _waitQuota = new PerClientQuota(Math.Min(node.Settings.MaxWaiters, fitting));
        status.StopBegan += AbortAllWaits;
    }

    public static bool IsWatchRequest(object request) => request is WatchJobRequest or WatchBatchRequest;

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        ((request as GetJobRequest)?.Wait ?? (request as GetBatchRequest)?.Wait) is { } wait
            ? ServeLongPollAsync(wait, context, () => continuation(request, context))
            : continuation(request, context);

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        IsWatchRequest(request)
            ? ServeWatchAsync(responseStream, context, stream => continuation(request, stream, context))
            : continuation(request, responseStream, context);

    /// <param name="wait">The request's field, which is set to the remaining time for each attempt.</param>
    /// <param name="context">The request.</param>
    /// <param name="serve">Makes one attempt.</param>
    private async Task<T> ServeLongPollAsync<T>(Duration wait, ServerCallContext context, Func<Task<T>> serve)
    {
        var (total, startedAt) = (WaitScope.ParseWaitDuration(wait), _time.GetTimestamp());
        T response = default!;
        await RunWithinQuotaAsync(context, async () =>
        {
            var leftMs = Math.Ceiling((total - _time.GetElapsedTime(startedAt)).TotalMilliseconds);
            var left = Times.ToDuration((long)Math.Max(0, leftMs));
            (wait.Seconds, wait.Nanos) = (left.Seconds, left.Nanos);
            response = await serve();
        });
        return response;
    }

    private Task ServeWatchAsync<T>(
        IServerStreamWriter<T> responses, ServerCallContext context, Func<IServerStreamWriter<T>, Task> serve)
    {
        // The leader may fail between the final update and the end of its stream. That update must not be repeated.
        var isComplete = false;
        return RunWithinQuotaAsync(
            context, () => isComplete ? Task.CompletedTask : serve(new MessageStream<T>(WriteAsync)));

        Task WriteAsync(IMessage update)
        {
            isComplete = WaitLoop.IsInFinalState(update);
            var writing = responses.WriteAsync((T)update);
            return writing.IsCompleted ? writing : AwaitSlowWriteAsync(writing, update.CalculateSize(), context);
        }
    }

    // A client that does not read cannot receive an error either, so its stream is aborted. GuardedResponseWriter is
    // not enough: it charges only the update's encoding, and does not guard a watch that another node has forwarded.
    private async Task AwaitSlowWriteAsync(Task writing, int updateBytes, ServerCallContext context)
    {
        // The node holds the update's objects and their encoding. In JSON, one byte can take six.
        using var reservation = new MemoryReservation();
        var fits = reservation.TryReserve(
            _waitQuota, CallerHeaders.GetQuotaKey(context.GetHttpContext()), 8L * updateBytes / BytesPerWait);
        using var timeout = new CancellationTokenSource(RequestMemoryGuard.GetSendTimeout(fits), _time);
        using var unread = timeout.Token.Register(() => Streams.Abort(context));
        using var ended = WaitScope.GetCancellationToken(context).Register(() => Streams.Abort(context));
        await writing;
    }

    private async Task RunWithinQuotaAsync(ServerCallContext context, Func<Task> attempt)
    {
        var http = context.GetHttpContext();
        var (client, weight) = (CallerHeaders.GetQuotaKey(http), RequestWeight.Compute(http.Request, BytesPerWait));
        using var scope = new WaitScope(context.CancellationToken);
        ApiErrors.ThrowIf(
            _waitQuota.TryAcquire(client, weight) ? null : ApiErrors.TooManyWaiters(client, _waitQuota.MaxPerClient));
        try
        {
            AddOrRemoveOpenWait(scope, isOpen: true);
            http.Features.Set(scope);
            ApiErrors.ThrowIf(_status.IsStopping ? ApiErrors.NodeStopping() : null);
            using var revocation = _streamTokenMonitor.RegisterStream(
                Caller.FromContext(context).Principal, () => scope.Abort(AuthErrors.UnknownToken()));

            // Only the node that the client called resumes, because it can route the request to the next leader.
            await (CallerHeaders.IsForwarded(context)
                ? attempt()
                : RetryWhileUnavailableAsync(context, attempt, scope.Token));
        }
        catch (Exception) when (scope.AbortError is { } error)
        {
            throw error.ToException();
        }
        finally
        {
            AddOrRemoveOpenWait(scope, isOpen: false);
            _waitQuota.Release(client, weight);
        }
    }

    private async Task RetryWhileUnavailableAsync(
        ServerCallContext context, Func<Task> attempt, CancellationToken token)
    {
        var redaction = ResponseRedaction.FromContext(context);
        var wasEnabled = redaction.IsEnabled;
        long? outageSince = null;
        while (true)
        {
            var startedAt = _time.GetTimestamp();
            try
            {
                await attempt();
                return;
            }
            catch (Exception error) when (IsUnavailable(error) && !token.IsCancellationRequested)
            {
                if (outageSince is null || _time.GetElapsedTime(startedAt) >= MinHealthyAttemptDuration)
                {
                    outageSince = _time.GetTimestamp();
                }
                else if (_time.GetElapsedTime(outageSince.Value) >= MaxOutageDuration)
                {
                    throw;
                }
            }

            // Forwarding leaves redaction to the leader, but the next attempt may be served by this node.
            redaction.IsEnabled = wasEnabled;
            await Task.Delay(UnavailableRetryDelay, _time, token);
        }
    }

    private static bool IsUnavailable(Exception error) =>
        ((error as RpcException)?.StatusCode ?? ErrorTranslator.ToApiError(error)?.Code) == StatusCode.Unavailable;

    private void AddOrRemoveOpenWait(WaitScope scope, bool isOpen)
    {
        lock (_openWaitsLock)
        {
            _ = isOpen ? _openWaits.Add(scope) : _openWaits.Remove(scope);
            _status.OpenWaitRequestCount = _openWaits.Count;
        }
    }

    private void AbortAllWaits()
    {
        WaitScope[] open;
        lock (_openWaitsLock)
        {
            open = [.. _openWaits];
        }

        // The requests continue synchronously, which must not delay the leadership transfer.
        if (open.Length > 0)
        {
            _ = Task.Run(() => Array.ForEach(open, static scope => scope.Abort(ApiErrors.NodeStopping())));
        }
    }
}
