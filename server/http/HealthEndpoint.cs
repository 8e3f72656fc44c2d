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
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(500);

    // Watching requires no token, so the streams' memory is limited. With ample memory, a client gets 1,024 streams.
    private readonly PerClientQuota _watches = new(budget.Scale(4 * 1_024 * RequestMemoryGuard.SmallBytes));

    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        IsKnown(request.Service)
            ? Task.FromResult(new HealthCheckResponse { Status = CurrentStatus() })
            : throw new RpcException(new Status(
                StatusCode.NotFound, "The service is unknown. Leave the service name empty to check the node."));

    /// <summary>Sends the status and then each change, until the node shuts down.</summary>
    public override async Task Watch(
        HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        var (client, isKnown) = (CallerHeaders.ClientOf(context.GetHttpContext()), IsKnown(request.Service));

        // The stream keeps its request.
        var bytes = new HealthCheckRequest { Service = request.Service }.CalculateSize()
            + RequestMemoryEstimate.OfUnknownFields(request);
        using var held = new MemoryReservation();
        ApiErrors.ThrowIf(held.TryHold(_watches, client, RequestMemoryGuard.SmallBytes + bytes)
            ? null
            : ApiErrors.TooMuchHeld(client, _watches.PerClient));

        using var timer = new PeriodicTimer(WatchInterval, time);
        ServingStatus? sent = null;
        bool isLast;
        do
        {
            isLast = status.IsStopping;
            var current = isKnown ? CurrentStatus() : ServingStatus.ServiceUnknown;
            if (current != sent)
            {
                sent = current;
                await responseStream.WriteAsync(
                    new HealthCheckResponse { Status = current }, context.CancellationToken);
            }
        }
        while (!isLast && await timer.WaitForNextTickAsync(context.CancellationToken));
    }

    private static bool IsKnown(string service) =>
        service.Length == 0 || PublicCalls.All.Any(method => method.Service.FullName == service);

    private ServingStatus CurrentStatus() =>
        readiness.WhyNotReady() is null ? ServingStatus.Serving : ServingStatus.NotServing;
}
