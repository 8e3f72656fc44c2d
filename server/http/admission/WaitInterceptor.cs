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
/// node stops or the caller's API token is revoked. A forwarded wait is admitted on both nodes. A wait with a padded
/// request or a large unread update counts as several.
/// </summary>
internal sealed class WaitInterceptor : Interceptor
{
    // The memory that an ordinary wait holds.
    private const int WaitBytes = RequestMemoryGuard.SmallBytes;

    // The waits that fit into a quarter of the memory of a node with full-size buffers.
    private const int FullSizeWaits = 50_000;

    // Longer than an election. After that this node may be cut off, and the client should try another node.
    private static readonly TimeSpan OutageMax = TimeSpan.FromSeconds(3);

    // An attempt that lasted this long had a leader, so its failure starts a new outage.
    private static readonly TimeSpan Recovered = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ResumeDelay = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time;
    private readonly NodeStatus _status;
    private readonly OpenStreams _streams;
    private readonly PerClientQuota _quota;
    private readonly Lock _openLock = new();
    private readonly HashSet<WaitScope> _open = [];

    public WaitInterceptor(LocalNode node, NodeStatus status, OpenStreams streams, MemoryBudget budget)
    {
        (_time, _status, _streams) = (node.Time, status, streams);
        var fitting = budget.Scale(FullSizeWaits) is < FullSizeWaits and var fewer ? fewer : long.MaxValue;
        _quota = new PerClientQuota(Math.Min(node.Settings.MaxWaiters, fitting));
        status.StopBegan += EndAll;
    }

    public static bool IsWatch(object request) => request is WatchJobRequest or WatchBatchRequest;

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        ((request as GetJobRequest)?.Wait ?? (request as GetBatchRequest)?.Wait) is { } wait
            ? PollAsync((IMessage)request, wait, context, () => continuation(request, context))
            : continuation(request, context);

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        IsWatch(request)
            ? WatchAsync((IMessage)request, responseStream, context, stream => continuation(request, stream, context))
            : continuation(request, responseStream, context);

    /// <param name="request">The request's message.</param>
    /// <param name="wait">The request's field, which is set to the remaining time for each attempt.</param>
    /// <param name="context">The request.</param>
    /// <param name="serve">Makes one attempt.</param>
    private async Task<T> PollAsync<T>(IMessage request, Duration wait, ServerCallContext context, Func<Task<T>> serve)
    {
        var (total, startedAt) = (WaitScope.DurationOf(wait), _time.GetTimestamp());
        T response = default!;
        await AdmitAsync(request, context, async () =>
        {
            var leftMs = Math.Ceiling((total - _time.GetElapsedTime(startedAt)).TotalMilliseconds);
            var left = Times.ToDuration((long)Math.Max(0, leftMs));
            (wait.Seconds, wait.Nanos) = (left.Seconds, left.Nanos);
            response = await serve();
        });
        return response;
    }

    private Task WatchAsync<T>(
        IMessage request, IServerStreamWriter<T> responses, ServerCallContext context,
        Func<IServerStreamWriter<T>, Task> serve)
    {
        // The leader may fail between the final update and the end of its stream. That update must not be repeated.
        var isComplete = false;
        return AdmitAsync(
            request, context, () => isComplete ? Task.CompletedTask : serve(new MessageStream<T>(WriteAsync)));

        Task WriteAsync(IMessage update)
        {
            isComplete = WaitLoop.IsFinal(update);
            var writing = responses.WriteAsync((T)update);
            return writing.IsCompleted ? writing : FinishWriteAsync(writing, update.CalculateSize(), context);
        }
    }

    // A client that does not read cannot receive an error either, so its stream is aborted.
    private async Task FinishWriteAsync(Task writing, int updateBytes, ServerCallContext context)
    {
        // The node holds the update's objects and their encoding. In JSON, one byte can take six.
        using var held = new MemoryReservation();
        var fits = held.TryHold(_quota, CallerHeaders.ClientOf(context.GetHttpContext()), 8L * updateBytes / WaitBytes);
        using var timeout = new CancellationTokenSource(RequestMemoryGuard.SendTimeout(fits), _time);
        using var unread = timeout.Token.Register(() => Streams.Abort(context));
        using var ended = WaitScope.TokenOf(context).Register(() => Streams.Abort(context));
        await writing;
    }

    // A wait keeps its request's headers and unknown fields.
    private static long WeightOf(IMessage request, HttpRequest http)
    {
        var chars = http.Headers.Sum(static header => 32L + header.Key.Length + header.Value.ToString().Length);
        return 1 + ((RequestMemoryEstimate.OfUnknownFields(request) + (2 * sizeof(char) * chars)) / WaitBytes);
    }

    private async Task AdmitAsync(IMessage request, ServerCallContext context, Func<Task> attempt)
    {
        var http = context.GetHttpContext();
        var (client, weight) = (CallerHeaders.ClientOf(http), WeightOf(request, http.Request));
        using var scope = new WaitScope(context.CancellationToken);
        ApiErrors.ThrowIf(_quota.TryTake(client, weight) ? null : ApiErrors.TooManyWaiters(client, _quota.PerClient));
        try
        {
            Track(scope, isOpen: true);
            http.Features.Set(scope);
            ApiErrors.ThrowIf(_status.IsStopping ? ApiErrors.Stopping() : null);
            using var revocation = _streams.Add(Caller.Of(context).Principal, () => scope.End(AuthErrors.Rejected()));

            // Only the node that the client called resumes, because it can route the request to the next leader.
            await (CallerHeaders.IsForwarded(context) ? attempt() : ResumeAsync(context, attempt, scope.Token));
        }
        catch (Exception) when (scope.Error is { } error)
        {
            throw error.ToException();
        }
        finally
        {
            Track(scope, isOpen: false);
            _quota.Return(client, weight);
        }
    }

    private async Task ResumeAsync(ServerCallContext context, Func<Task> attempt, CancellationToken token)
    {
        var redaction = ResponseRedaction.Of(context);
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
                if (outageSince is null || _time.GetElapsedTime(startedAt) >= Recovered)
                {
                    outageSince = _time.GetTimestamp();
                }
                else if (_time.GetElapsedTime(outageSince.Value) >= OutageMax)
                {
                    throw;
                }
            }

            // Forwarding leaves redaction to the leader, but the next attempt may be served by this node.
            redaction.IsEnabled = wasEnabled;
            await Task.Delay(ResumeDelay, _time, token);
        }
    }

    private static bool IsUnavailable(Exception error) =>
        ((error as RpcException)?.StatusCode ?? ErrorTranslator.ErrorOf(error)?.Code) == StatusCode.Unavailable;

    private void Track(WaitScope scope, bool isOpen)
    {
        lock (_openLock)
        {
            _ = isOpen ? _open.Add(scope) : _open.Remove(scope);
            _status.Waiters = _open.Count;
        }
    }

    private void EndAll()
    {
        WaitScope[] open;
        lock (_openLock)
        {
            open = [.. _open];
        }

        // The requests continue synchronously, which must not delay the leadership transfer.
        if (open.Length > 0)
        {
            _ = Task.Run(() => Array.ForEach(open, static scope => scope.End(ApiErrors.Stopping())));
        }
    }
}
