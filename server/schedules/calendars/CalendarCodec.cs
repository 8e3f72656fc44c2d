using System.Globalization;
using Google.Protobuf;
using Sched.Calendar;
using Sched.Engine;
using Sched.V1;
using Limits = Sched.Engine.Limits;

namespace Sched.Server.Schedules;

/// <summary>Converts named calendars between their API form, their stored form and their compiled form.</summary>
internal static class CalendarCodec
{
    /// <summary>Validates a calendar and normalizes it, so that equal calendars are stored as equal bytes.</summary>
    /// <exception cref="Grpc.Core.RpcException">A field is invalid.</exception>
    public static PutCalendar ToPutCommand(string ns, CalendarSpec? calendar)
    {
        calendar ??= new CalendarSpec();
        ApiErrors.ThrowIf(ScheduleRequestConverter.ValidateName("calendar.name", calendar.Name)
            | FieldValidator.ValidateText(
                "calendar.description", calendar.Description, FieldRanges.CalendarSpec.DescriptionLength));
        try
        {
            var stored = new CalendarSpec
            {
                Dates = { calendar.Dates.Distinct().Order(StringComparer.Ordinal) },
                Weekend = { BusinessCalendar.NormalizeWeekend(calendar.Weekend) },
                Description = calendar.Description,
            };
            ApiErrors.ThrowIf(stored.CalculateSize() is > Limits.MaxCalendarBytes and var bytes
                ? ApiErrors.InvalidField(
                    "calendar.dates",
                    $"the calendar has {bytes} bytes, and the limit is {Limits.MaxCalendarBytes}. Remove past dates.")
                : null);
            var lastDay = Compile(stored).LastHolidayDay;
            ApiErrors.ThrowIf(lastDay < 0
                ? ApiErrors.InvalidField(
                    "calendar.dates", $"the last date, {stored.Dates[^1]}, is before 1970. Add current dates.")
                : null);
            return new PutCalendar(ns, calendar.Name, stored.ToByteArray()) { LastDay = lastDay };
        }
        catch (CalendarException e)
        {
            throw ApiErrors.InvalidField(e.Field == "weekend" ? "calendar.weekend" : "calendar.dates", e.Message)
                .ToException();
        }
    }

    /// <summary>Compiles <see cref="CalendarView.EncodedDays"/>.</summary>
    public static BusinessCalendar Compile(ReadOnlyMemory<byte> data) =>
        Compile(CalendarSpec.Parser.ParseFrom(data.Span));

    /// <summary>Compiles a schedule's calendar; null if it has none.</summary>
    public static BusinessCalendar? Compile(CalendarView? calendar) =>
        calendar is null ? null : Compile(calendar.EncodedDays);

    public static CalendarInfo ToCalendarInfo(CalendarView calendar, int schedules, long epochUnixMs)
    {
        var spec = CalendarSpec.Parser.ParseFrom(calendar.EncodedDays.Span);
        spec.Name = calendar.Name;
        return new CalendarInfo
        {
            Namespace = calendar.Namespace,
            Spec = spec,
            LastDate = calendar.LastListedUnixDay == 0
                ? ""
                : DateTime.UnixEpoch.AddDays(calendar.LastListedUnixDay)
                    .ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
            ChangedAt = Times.ToTimestamp(epochUnixMs, calendar.UpdatedAtMs),
            ScheduleCount = schedules,
            Etag = ScheduleRequestConverter.FormatEtag(calendar.Revision),
        };
    }

    private static BusinessCalendar Compile(CalendarSpec stored) =>
        BusinessCalendar.Parse(stored.Dates, stored.Weekend);
}
