using Grpc.Core;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <content>The RPC that checks whether a schedule will run.</content>
internal sealed partial class ScheduleEndpoint
{
    public override Task<ScheduleCheck> CheckSchedule(GetScheduleRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Name("name", request.Name));
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);

            // Wait until a new schedule has its first fire time, which takes milliseconds.
            await node.Runtime.WhenPlannedAsync();
            var (view, revision, queue) = await _guard.FindAsync(Caller.Of(context), space, request.Name);
            var schedule = new ScheduleMapper(epoch, space, node.Zones, node.Runtime.NowMs)
                .Of(view, in revision, queue);
            schedule.Running.Add(await _lookup.ListRunsAsync(view));
            await _lookup.AddErrorsAsync(schedule, view, countMax: 1);

            var definition = ScheduleSpec.Parser.ParseFrom(revision.Template!.Definition.Span);
            var zones = node.Zones;
            definition.Times.TimeZone = zones.HasZone(request.TimeZone) ? request.TimeZone : definition.Times.TimeZone;
            var budget = new Sched.Calendar.StepBudget(ScheduleTimesValidator.StepsMax);
            var times = await AskCalendarAsync(
                context, () => ScheduleTimesReader.Read(definition, zones, budget));
            var nextMs = view.Armed is [var next, ..]
                ? ScheduleMapper.ShownDueMs(next.DueMs, next.FireTimeMs)
                : (long?)null;
            var worker = node.Host.Read(engine => engine.Queues.Get(view.Queue).LastSession);
            var workerLeftMs = worker == 0 ? 0 : (await node.Readers.ReadSessionAsync(worker)).ClosedMs;
            var check = new NextRunChecker(node, schedule, view, workerLeftMs, ms => times.LocalTimeOf(epoch + ms))
                .Result(nextMs);
            check.Next = nextMs is { } dueMs ? Times.ToTimestamp(epoch, dueMs) : null;
            check.Revision = index;
            return check;
        });
}
