using System.Text;
using Grpc.Core;
using Sched.Calendar;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Schedules;

/// <content>The RPCs for named calendars.</content>
internal sealed partial class ScheduleEndpoint
{
    private const int UsersListedMax = 20;

    public override Task<PutCalendarResponse> PutCalendar(PutCalendarRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(ScheduleRequests.TryReadEtag(request.Etag, out var revision)
                ? null
                : InvalidField("etag", "it is not valid. Read the calendar again and send its current etag."));
            var put = await AskCalendarAsync(
                context, () => CalendarCodec.Read(space, request.Calendar) with { Revision = revision });
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var (known, code) = node.Host.Read(
                engine => (engine.Calendars.Find(space, put.Name), engine.Calendars.Admit(put)));
            if (code == ResultCode.Done && !request.ValidateOnly)
            {
                ThrowIf(node.Rejection);
                code = (await node.Runtime.ProposeAsync(Caller.Of(context).Text, put)).Result.Code;
            }

            ThrowIf(code == ResultCode.RevisionConflict
                ? CalendarChanged(put.Name)
                : Of(code, code == ResultCode.NamespaceNotFound ? space : put.Name));
            var response = new PutCalendarResponse { Created = known is null };
            response.Unchanged = code == ResultCode.Duplicate;
            if (request.ValidateOnly && known is not null && !response.Unchanged)
            {
                await PreviewAsync(known, put, response, context);
            }

            return response;
        });

    public override Task<CalendarInfo> GetCalendar(CalendarRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Name("name", request.Name));
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var calendar = node.Host.Read(engine => engine.Calendars.Find(space, request.Name))
                ?? throw CalendarNotFound(request.Name).ToException();
            var (count, users) = await ReadUsersAsync(space, request.Name, UsersListedMax);
            var info = CalendarCodec.InfoOf(calendar, count, await node.EpochUnixMsAsync(context.CancellationToken));
            info.Schedules.Add(users.Select(static user => Encoding.UTF8.GetString(user.Revision.Id.Span)));
            return info;
        });

    public override Task<ListCalendarsResponse> ListCalendars(
        ListCalendarsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            ThrowIf(node.Host.Read(engine => engine.Namespaces.TryGet(space, out _))
                ? null
                : Of(ResultCode.NamespaceNotFound, space));
            var response = new ListCalendarsResponse();
            foreach (var (calendar, count) in node.Host.Read(engine => engine.Calendars.List()
                .Where(each => each.Namespace == space)
                .Select(each => (each, engine.Calendars.UsersOf(space, each.Name, 0).Count)).ToArray()))
            {
                response.Calendars.Add(CalendarCodec.InfoOf(calendar, count, epoch));
                response.Calendars[^1].Spec.Dates.Clear();
            }

            return response;
        });

    public override Task<DeleteCalendarResponse> DeleteCalendar(CalendarRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Name("name", request.Name));
            var applied = await node.Runtime.ProposeAsync(
                Caller.Of(context).Text, new DeleteCalendar(space, request.Name));
            ThrowIf(applied.Result.Code switch
            {
                ResultCode.CalendarNotFound => null,
                ResultCode.CalendarInUse => Of(ResultCode.CalendarInUse, request.Name),
                var code => Of(code, space),
            });
            return new DeleteCalendarResponse { Existed = applied.Result.Code != ResultCode.CalendarNotFound };
        });

    private static ApiError CalendarNotFound(string name) => new(
        StatusCode.NotFound, ErrorReason.CalendarNotFound,
        $"There is no calendar '{name}' in this namespace. To see the names, run: schedctl calendar list",
        ("calendar", name));

    private static ApiError CalendarChanged(string name) => new(
        StatusCode.Aborted, ErrorReason.EtagMismatch,
        $"Calendar '{name}' was created, changed or deleted since you read it. Read it again and retry your change.",
        ("calendar", name));

    // Returns a lookup that compiles each calendar once.
    private Func<string, BusinessCalendar?> CalendarsOf(string space)
    {
        var calendars = node.Host.Read(static engine => engine.Calendars.List())
            .Where(calendar => calendar.Namespace == space)
            .ToDictionary(
                static calendar => calendar.Name,
                static calendar => new Lazy<BusinessCalendar>(() => CalendarCodec.Compile(calendar.Data)));
        return name => calendars.GetValueOrDefault(name)?.Value;
    }

    private async Task<(int Count, (ScheduleView View, JobRecord Revision)[] Users)> ReadUsersAsync(
        string space, string name, int listedMax)
    {
        var (count, ids) = node.Host.Read(engine => engine.Calendars.UsersOf(space, name, listedMax));
        ScheduleView[] views =
            [.. ids.Select(id => node.Host.Read(engine => engine.Schedules.Find(id))).OfType<ScheduleView>()];
        Array.Sort(views, static (one, other) => one.Revision.CompareTo(other.Revision));
        var revisions = views.Length == 0
            ? []
            : await node.Readers.ReadJobsAsync(Array.ConvertAll(views, static view => view.Revision));
        return (count, [.. views.Zip(revisions).Where(static user => user.Second.Template is not null)]);
    }

    private async Task PreviewAsync(
        CalendarView known, PutCalendar put, PutCalendarResponse into, ServerCallContext context)
    {
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        var (count, users) = await ReadUsersAsync(put.Namespace, put.Name, CalendarChangePreview.SchedulesMax);
        var (zones, nowUnixMs) = (node.Zones, epoch + node.Runtime.NowMs);
        into.IsPartial = count > CalendarChangePreview.SchedulesMax;
        await AskCalendarAsync(context, () =>
        {
            new CalendarChangePreview(
                CalendarCodec.Compile(known.Data), CalendarCodec.Compile(put.Data), zones, nowUnixMs).AddTo(
                users.Where(static user => !user.View.IsBackfill)
                    .Select(user => (user.Revision, epoch + user.View.PlannedUntilMs)),
                into);
            return into;
        });
    }
}
