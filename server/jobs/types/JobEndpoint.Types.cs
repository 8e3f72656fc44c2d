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
            var space = RequestDefaults.Namespace(request.Namespace);
            var windowMs = request.Window is null ? JobTypeReport.WindowMsDefault : Times.BoundedMs(request.Window);
            ThrowIf(windowMs is >= JobTypeReport.WindowMsMin and <= JobTypeReport.WindowMsMax
                ? null
                : InvalidField("window", $"it is {request.Window!.Seconds} s, but must be from 1 minute to 7 days."));
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var condition = ConditionOf(JobTypeReport.RetryingIn(request.Queue), space, Caller.Of(context));
            var response = await _pages.TakeTurnAsync(
                context, () => JobTypeReport.ReadAsync(node, condition, windowMs, epoch));
            response.Revision = index;
            return response;
        });
}
