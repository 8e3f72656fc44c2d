using Google.Protobuf.Reflection;

namespace Sched.V1;

/// <summary>All client-facing RPCs, excluding node-to-node RPCs.</summary>
public static class PublicCalls
{
    /// <summary>The RPCs, ordered by service.</summary>
    public static IReadOnlyList<MethodDescriptor> All { get; } =
    [
        .. new[]
        {
            JobService.Descriptor, ScheduleService.Descriptor, QueueService.Descriptor, WorkerService.Descriptor,
            AlertService.Descriptor, ClusterService.Descriptor, AccessService.Descriptor, MulticallService.Descriptor,
        }.SelectMany(static service => service.Methods),
    ];
}
