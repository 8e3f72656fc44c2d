using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Workers;

/// <summary>
/// The RPCs with which a handler runs a group of children and reads their outcomes. A handler repeats them on every
/// attempt, so a request that changes nothing is answered without a log entry.
/// </summary>
internal sealed partial class WorkerEndpoint
{
    public override Task<RunChildrenResponse> RunChildren(RunChildrenRequest request, ServerCallContext context)
    {
        var (lease, caller) = (LeaseHandle.Parse(request.Lease), Caller.FromContext(context));
        ThrowIf(ChildRequests.Validate(request));
        RequestDefaults.ValidateSubmitSize(request.CalculateSize());
        return node.Scheduler.RunAsync(async () =>
        {
            await node.ReadBarrierAsync(caller, context.CancellationToken);
            ThrowIf(node.AuthorizeSession(lease.Session, caller.Principal));
            if (node.Host.Read(static engine => engine.FeatureLevel) is < FeatureLevels.Version1 and var level)
            {
                throw new FeatureNotEnabledException(FeatureLevels.Version1, level);
            }

            return await new GroupRunner(node, caller, lease, request).RunAsync(context.CancellationToken);
        });
    }

    public override Task<ListChildOutcomesResponse> ListChildOutcomes(
        ListChildOutcomesRequest request, ServerCallContext context)
    {
        var (lease, caller) = (LeaseHandle.Parse(request.Lease), Caller.FromContext(context));
        ThrowIf(ChildRequests.Validate(request));
        return node.Scheduler.RunAsync(async () =>
        {
            await node.ReadBarrierAsync(caller, context.CancellationToken);
            ThrowIf(node.AuthorizeSession(lease.Session, caller.Principal));
            return await new FamilyReader(node).ListOutcomesAsync(lease, request.Name, request.FirstIndex);
        });
    }
}
