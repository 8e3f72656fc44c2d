using Grpc.Core;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>Implements the RPC for job type stats.</summary>
internal sealed partial class JobEndpoint
{
    public override Task<GetJobTypeStatsResponse> GetJobTypeStats(
        GetJobTypeStatsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var windowMs =
                request.Window is null ? JobTypeReport.DefaultWindowMs : Times.ToMsOrMinusOne(request.Window);
            ThrowIf(FieldValidator.ValidateRange("window", request.Window, FieldRanges.GetJobTypeStatsRequest.Window));
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var condition = CreateCondition(
                JobTypeReport.CreateRetryingFilter(request.Queue), ns, Caller.FromContext(context));
            var response = await JobTypeReport.ComputeStatsAsync(node, condition, windowMs, epoch);
            response.Revision = index;
            return response;
        });
}
