using Grpc.Core;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <content>The RPCs that check whether and when a schedule will run.</content>
internal sealed partial class ScheduleEndpoint
{
    public override Task<SchedulePreview> PreviewSchedule(PreviewScheduleRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var schedule = new ScheduleSpec { Name = request.Name, Times = request.Times, Policy = request.Policy };
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            node.Host.Read(engine => RequestDefaults.GetNamespaceId(engine, ns));
            var (calendarOf, calendarName) = (CreateCalendarLookup(ns), schedule.Times?.Calendar ?? "");
            var converter = CreatePutConverter(epoch, ns, Caller.FromContext(context), calendarOf, build: "");
            var mapper = new ScheduleMapper(epoch, ns, node.TimeZones, node.Runtime.NowMs);
            var (next, description) = await RunCalendarQueryAsync(() =>
            {
                var (definition, calendar) = (converter.ConvertForPreview(schedule), calendarOf(calendarName));
                ThrowIf(calendar is null && calendarName.Length > 0
                    ? FromResultCode(Engine.ResultCode.CalendarNotFound, calendarName)
                    : null);
                return mapper.PreviewOccurrences(definition, calendar);
            });
            ThrowIf(next.Count == 0 && !request.Times.Manual
                ? ScheduleNeverFires("times", "none of its fire times is in the future. Check its dates and its end.")
                : null);
            return new SchedulePreview { Description = description, Next = { next } };
        });

    public override Task<ScheduleCheck> CheckSchedule(GetScheduleRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);

            // Wait until a new schedule has its first fire time, which takes milliseconds.
            await Caller.FromContext(context).Seat.WaitWithoutSeatAsync(node.Runtime.WhenNextBlockPlannedAsync());
            var (view, revision, queue) =
                await _authorizer.GetAuthorizedAsync(Caller.FromContext(context), ns, request.Name);
            var schedule = new ScheduleMapper(epoch, ns, node.TimeZones, node.Runtime.NowMs)
                .ToMessage(view, in revision, queue);
            schedule.Running.Add(await _scheduleLookup.ListUnfinishedRunIdsAsync(view));
            await _scheduleLookup.AddRecentRunErrorsAsync(schedule, view, maxCount: 1);

            var definition = ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate!.Definition.Span);
            var zones = node.TimeZones;
            definition.Times.TimeZone = zones.HasZone(request.TimeZone) ? request.TimeZone : definition.Times.TimeZone;
            var budget = new Sched.Calendar.StepBudget(ScheduleTimesValidator.MaxCalendarSteps);
            var times = await RunCalendarQueryAsync(() => ScheduleTimesCompiler.Compile(definition, zones, budget));
            var nextMs = view.UpcomingOccurrences is [var next, ..]
                ? ScheduleMapper.GetDisplayDueMs(next.DueMs, next.FireTimeMs)
                : (long?)null;
            var worker = node.Host.Read(engine => engine.Queues.GetView(view.QueueNumber).LastSessionNumber);
            var workerLeftMs = worker == 0 ? 0 : (await node.RecordReader.ReadSessionAsync(worker)).ClosedMs;
            var check = new NextRunChecker(node, schedule, view, workerLeftMs, ms => times.ToLocalTime(epoch + ms))
                .RunAllChecks(nextMs);
            check.Next = nextMs is { } dueMs ? Times.ToTimestamp(epoch, dueMs) : null;
            check.Revision = index;
            return check;
        });
}
