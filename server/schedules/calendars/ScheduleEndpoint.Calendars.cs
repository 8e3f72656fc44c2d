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
    private const int MaxListedCalendarSchedules = 20;

    public override Task<PutCalendarResponse> PutCalendar(PutCalendarRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(ScheduleRequestConverter.TryParseEtag(request.Etag, out var revision)
                ? null
                : InvalidField("etag", "it is not valid. Read the calendar again and send its current etag."));
            var put = await RunCalendarQueryAsync(
                () => CalendarCodec.ToPutCommand(ns, request.Calendar) with { Revision = revision });
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var (known, code) = node.Host.Read(
                engine => (engine.Calendars.Find(ns, put.Name), engine.Calendars.ValidatePut(put)));

            // Previewed before the change, so that a failed preview cannot hide a change that was applied.
            var response = new PutCalendarResponse { Created = known is null };
            if (code == ResultCode.Done && known is not null)
            {
                await PreviewCalendarChangeAsync(known, put, request.ValidateOnly, response, context);
            }

            if (code == ResultCode.Done && !request.ValidateOnly)
            {
                ThrowIf(node.GetNewWorkRejection(ns));
                code = (await node.ProposeAsync(Caller.FromContext(context), put)).Result.Code;
            }

            ThrowIf(code == ResultCode.RevisionConflict
                ? CalendarEtagMismatchError(put.Name)
                : FromResultCode(code, code == ResultCode.NamespaceNotFound ? ns : put.Name));
            response.Unchanged = code == ResultCode.Duplicate;
            return response;
        });

    public override Task<CalendarInfo> GetCalendar(CalendarRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var calendar = node.Host.Read(engine => engine.Calendars.Find(ns, request.Name))
                ?? throw CalendarNotFoundError(request.Name).ToException();
            var (count, users) = await ReadSchedulesUsingCalendarAsync(ns, request.Name, MaxListedCalendarSchedules);
            var info = CalendarCodec.ToCalendarInfo(
                calendar, count, await node.GetEpochUnixMsAsync(context.CancellationToken));
            info.Schedules.Add(users.Select(static user => Encoding.UTF8.GetString(user.Revision.Id.Span)));
            return info;
        });

    public override Task<ListCalendarsResponse> ListCalendars(
        ListCalendarsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            ThrowIf(node.Host.Read(engine => engine.Namespaces.TryGetNumber(ns, out _))
                ? null
                : FromResultCode(ResultCode.NamespaceNotFound, ns));
            var response = new ListCalendarsResponse();
            foreach (var (calendar, count) in node.Host.Read(engine => engine.Calendars.List()
                .Where(each => each.Namespace == ns)
                .Select(each => (each, engine.Calendars.GetSchedulesUsing(ns, each.Name, 0).Count)).ToArray()))
            {
                response.Calendars.Add(CalendarCodec.ToCalendarInfo(calendar, count, epoch));
                response.Calendars[^1].Spec.Dates.Clear();
            }

            return response;
        });

    public override Task<DeleteCalendarResponse> DeleteCalendar(CalendarRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            var applied = await node.ProposeAsync(
                Caller.FromContext(context), new DeleteCalendar(ns, request.Name));
            ThrowIf(applied.Result.Code switch
            {
                ResultCode.CalendarNotFound => null,
                ResultCode.CalendarInUse => FromResultCode(ResultCode.CalendarInUse, request.Name),
                var code => FromResultCode(code, ns),
            });
            return new DeleteCalendarResponse { Existed = applied.Result.Code != ResultCode.CalendarNotFound };
        });

    private static ApiError CalendarNotFoundError(string name) => new(
        StatusCode.NotFound, ErrorReason.CalendarNotFound,
        $"There is no calendar '{name}' in this namespace. To see the names, run: schedctl calendar list",
        ("calendar", name));

    private static ApiError CalendarEtagMismatchError(string name) => new(
        StatusCode.Aborted, ErrorReason.EtagMismatch,
        $"Calendar '{name}' was created, changed or deleted since you read it. Read it again and retry your change.",
        ("calendar", name));

    // Returns a lookup that compiles each calendar once.
    private Func<string, BusinessCalendar?> CreateCalendarLookup(string ns)
    {
        var calendars = node.Host.Read(static engine => engine.Calendars.List())
            .Where(calendar => calendar.Namespace == ns)
            .ToDictionary(
                static calendar => calendar.Name,
                static calendar => new Lazy<BusinessCalendar>(() => CalendarCodec.Compile(calendar.EncodedDays)));
        return name => calendars.GetValueOrDefault(name)?.Value;
    }

    private async Task<(int Count, (ScheduleView View, JobRecord Revision)[] Users)> ReadSchedulesUsingCalendarAsync(
        string ns, string name, int maxListed)
    {
        var (count, ids) = node.Host.Read(engine => engine.Calendars.GetSchedulesUsing(ns, name, maxListed));
        ScheduleView[] views =
            [.. ids.Select(id => node.Host.Read(engine => engine.Schedules.Find(id))).OfType<ScheduleView>()];
        Array.Sort(views, static (one, other) => one.Revision.CompareTo(other.Revision));
        var revisions =
            await node.RecordReader.ReadWithoutSpecsAsync(Array.ConvertAll(views, static view => view.Revision));
        return (count, [.. views.Zip(revisions).Where(static user => user.Second.ScheduleTemplate is not null)]);
    }

    private async Task PreviewCalendarChangeAsync(
        CalendarView known, PutCalendar put, bool listsChanges, PutCalendarResponse into, ServerCallContext context)
    {
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        var (count, users) = await ReadSchedulesUsingCalendarAsync(
            put.Namespace, put.Name, CalendarChangePreview.MaxPreviewedSchedules);
        var (zones, nowUnixMs) = (node.TimeZones, epoch + node.Runtime.NowMs);
        into.IsPartial = count > CalendarChangePreview.MaxPreviewedSchedules;
        await RunCalendarQueryAsync(() =>
        {
            var schedules = Array.FindAll(users, static user => !user.View.IsBackfill);
            var preview = new CalendarChangePreview(
                CalendarCodec.Compile(known.EncodedDays), CalendarCodec.Compile(put.Data), zones, nowUnixMs);
            preview.AddSchedulesWithoutRunsToResponse(schedules.Select(static user => user.Revision), into);
            if (listsChanges)
            {
                preview.AddChangesToResponse(
                    schedules.Select(user => (user.Revision, epoch + user.View.PlannedUntilMs)), into);
            }

            return into;
        });
    }
}
