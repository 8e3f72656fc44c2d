using Grpc.Core;
using Grpc.Health.V1;
using Sched.Server.Membership;
using Sched.Server.Platform;
using Sched.V1;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace Sched.Server.Http;

/// <summary>
/// Serves the standard gRPC health service. The node, named by the empty string, and each of its public services report
/// the result of <see cref="ReadinessCheck"/>.
/// </summary>
internal sealed class HealthEndpoint(
    ReadinessCheck readiness, NodeStatus status, MemoryBudget budget, TimeProvider time)
    : Grpc.Health.V1.Health.HealthBase
{
    private static readonly TimeSpan WatchPollInterval = TimeSpan.FromMilliseconds(500);

    // Watching requires no token, so the streams' memory is limited. With ample memory, a client gets 1,024 streams.
    private readonly PerClientQuota _watchMemoryQuota =
        new(budget.ScaleToMemoryLimit(4 * 1_024 * RequestMemoryGuard.MaxSmallRequestBytes));

    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        IsKnownService(request.Service)
            ? Task.FromResult(new HealthCheckResponse { Status = GetServingStatus() })
            : throw new RpcException(new Status(
                StatusCode.NotFound, "The service is unknown. Leave the service name empty to check the node."));

    /// <summary>Sends the status and then each change, until the node shuts down.</summary>
    public override async Task Watch(
        HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var (client, isKnown) = (CallerHeaders.GetQuotaKey(http), IsKnownService(request.Service));

        // The stream keeps its request. Unknown fields are allowed in this protocol, and hold an object per two bytes.
        var knownBytes = new HealthCheckRequest { Service = request.Service }.CalculateSize();
        var bytes = knownBytes + ((long)(request.CalculateSize() - knownBytes) * RequestMemoryEstimate.MaxBytesPerByte);
        using var reservation = new MemoryReservation();
        ApiErrors.ThrowIf(
            reservation.TryReserve(_watchMemoryQuota, client, RequestMemoryGuard.GetOpenRequestBytes(http) + bytes)
                ? null
                : ApiErrors.MemoryQuotaExceeded(client, _watchMemoryQuota.MaxPerClient));

        using var timer = new PeriodicTimer(WatchPollInterval, time);
        ServingStatus? sent = null;
        bool isLast;
        do
        {
            isLast = status.IsStopping;
            var current = isKnown ? GetServingStatus() : ServingStatus.ServiceUnknown;
            if (current != sent)
            {
                sent = current;
                await responseStream.WriteAsync(
                    new HealthCheckResponse { Status = current }, context.CancellationToken);
            }
        }
        while (!isLast && await timer.WaitForNextTickAsync(context.CancellationToken));
    }

    private static bool IsKnownService(string service) =>
        service.Length == 0 || PublicCalls.All.Any(method => method.Service.FullName == service);

    private ServingStatus GetServingStatus() =>
        readiness.GetNotReadyReason() is null ? ServingStatus.Serving : ServingStatus.NotServing;
}
