using Grpc.Core;
using Grpc.Core.Interceptors;
using Sched.Engine;
using Sched.Server.Platform;
using Sched.Server.Workers;
using Sched.V1;

namespace Sched.Server.Http;

/// <summary>
/// Limits the open worker streams and polls to what fits into this node's memory. One that a follower passes on counts
/// on both nodes.
/// </summary>
internal sealed class WorkerInterceptor(MemoryBudget budget) : Interceptor
{
    // The memory that an ordinary stream or poll holds.
    private const int BytesPerWorker = 32 * 1024;

    private readonly PerClientQuota _workerQuota = new(budget.ScaleToMemoryLimit(Limits.MaxSessions));

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        request is PollJobsRequest poll
            ? ServePollAsync(request, poll.CalculateSize(), context, continuation)
            : continuation(request, context);

    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        using var reservation = new MemoryReservation();
        if (context.Method == StreamingWorkerService.WorkRpcPath)
        {
            Reserve(reservation, context.GetHttpContext(), messageBytes: 0);
        }

        await continuation(requestStream, responseStream, context);
    }

    private async Task<TResponse> ServePollAsync<TRequest, TResponse>(
        TRequest request, int requestBytes, ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation)
        where TRequest : class
        where TResponse : class
    {
        using var reservation = new MemoryReservation();
        Reserve(reservation, context.GetHttpContext(), requestBytes);
        return await continuation(request, context);
    }

    private void Reserve(MemoryReservation reservation, HttpContext http, int messageBytes)
    {
        var client = CallerHeaders.GetQuotaKey(http);
        ApiErrors.ThrowIf(
            reservation.TryReserve(
                _workerQuota, client, RequestWeight.Compute(http.Request, BytesPerWorker, messageBytes))
                ? null
                : ApiErrors.TooManyStreams(client, _workerQuota.MaxPerClient));
    }
}
