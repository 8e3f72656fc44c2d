using Grpc.Core;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Schedules;

/// <content>The RPCs for schedule groups and the timeline.</content>
internal sealed partial class ScheduleEndpoint
{
    private const long HourMs = 3_600_000;

    public override Task<ListScheduleGroupsResponse> ListScheduleGroups(
        ListScheduleGroupsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            return (await _lookup.Grouper.ReadAsync(space, epoch)).Summary;
        });

    public override Task<ScheduleTimeline> GetScheduleTimeline(
        GetScheduleTimelineRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Time("from", request.From) | FieldValidator.Time("to", request.To));
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var fromMs = request.From is { } from ? Times.CeilingMs(from) - epoch : node.Runtime.NowMs;
            var toMs = request.To is { } to ? Times.CeilingMs(to) - epoch : fromMs + (12 * HourMs);
            ThrowIf(toMs - fromMs is > 0 and <= 24 * HourMs
                ? null
                : InvalidField("to", "it must be after 'from' and within one day of it."));
            var groups = await _lookup.Grouper.ReadAsync(space, epoch);
            var timeline = await new TimelineForecast(node, space, groups, fromMs, toMs)
                .ReadAsync(question => AskCalendarAsync(context, question), epoch);
            timeline.Partial = groups.Summary.Partial;
            return timeline;
        });
}
