using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf.WellKnownTypes;
using Microsoft.AspNetCore.Components;
using Sched.Sdk;

namespace Sched.Dashboard;

/// <summary>Formats times in the viewer's time zone: <c>09:51</c>, <c>tonight 02:30</c>, <c>Sun 04:00</c>.</summary>
/// <param name="now">The current time.</param>
/// <param name="zone">The viewer's time zone.</param>
public sealed partial class Clock(DateTimeOffset now, TimeZoneInfo zone)
{
    private const int EveningHour = 18;
    private const int MorningHour = 6;

    public DateTimeOffset Now { get; } = TimeZoneInfo.ConvertTime(now, zone);

    public DateOnly Today => DateOnly.FromDateTime(Now.DateTime);

    public TimeZoneInfo Zone => zone;

    /// <summary>The period that recent stats cover: the current and the previous hour of UTC.</summary>
    public string RecentWindow =>
        $"since {Format(Now.AddTicks(-(Now.UtcTicks % TimeSpan.TicksPerHour)).AddHours(-1))}";

    public DateTimeOffset Local(DateTimeOffset time) => TimeZoneInfo.ConvertTime(time, zone);

    /// <summary>
    /// Returns a night's range, 20:00 to 08:00. Before 08:00, "tonight" is the night that began yesterday.
    /// </summary>
    /// <param name="nights">0 for tonight, -1 for last night.</param>
    public (DateTimeOffset From, DateTimeOffset To) Night(int nights)
    {
        const int Evening = 20;
        const int Morning = 8;
        var day = Now.Date.AddDays((Now.Hour < Morning ? -1 : 0) + nights);
        return (FromLocal(day.AddHours(Evening)), FromLocal(day.AddDays(1).AddHours(Morning)));
    }

    /// <summary>Converts a time entered in the viewer's time zone.</summary>
    public DateTimeOffset FromLocal(DateTime time)
    {
        var local = DateTime.SpecifyKind(time, DateTimeKind.Unspecified);
        return new DateTimeOffset(local, zone.GetUtcOffset(local));
    }

    /// <summary>Formats a time relative to today.</summary>
    public string Format(DateTimeOffset time)
    {
        var local = Local(time);
        var days = (local.Date - Now.Date).Days;
        var isTonight = local > Now && (local.Hour < MorningHour
            ? days == 1 || (days == 0 && Now.Hour < MorningHour)
            : days == 0 && local.Hour >= EveningHour && Now.Hour < EveningHour);
        var format = isTonight ? "'tonight' HH:mm"
            : days == 0 ? "HH:mm"
            : days == 1 ? "'tomorrow' HH:mm"
            : days == -1 ? "'yesterday' HH:mm"
            : Math.Abs(days) < 7 ? "ddd HH:mm"
            : local.Year == Now.Year || Math.Abs(days) < 60 ? "d MMM HH:mm"
            : "d MMM yyyy";
        return local.ToString(format, CultureInfo.InvariantCulture);
    }

    /// <summary>The time of day: <c>09:51</c>, or <c>09:51:30</c> if the seconds matter.</summary>
    public static string Minute(DateTimeOffset time) =>
        time.ToString(time.Second == 0 ? "HH:mm" : "HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>
    /// Formats a time for use in a sentence: <c>at 09:51</c>, <c>yesterday 17:20</c>, <c>on Sun 04:00</c>.
    /// </summary>
    public string When(DateTimeOffset time) => Format(time) is var text && char.IsAsciiDigit(text[0])
        ? $"{(text.Length == 5 ? "at" : "on")} {text}"
        : char.IsAsciiLetterUpper(text[0]) ? $"on {text}" : text;

    /// <summary>
    /// Converts the times in a server message to the viewer's time zone. Text that only resembles a time, such as a
    /// queue name, is left unchanged.
    /// </summary>
    public string InText(string text) => UtcTime().Replace(text, match =>
        DateTimeOffset.TryParse(match.Value, CultureInfo.InvariantCulture, out var time) ? Format(time) : match.Value);

    /// <summary>When something is due: <c>tonight 02:30</c>, or <c>now</c> if that time has passed.</summary>
    public string Due(DateTimeOffset time) => time > Now ? Format(time) : "now";

    /// <summary>Formats a due time for use in a sentence, with the time remaining.</summary>
    public string Ahead(DateTimeOffset time) =>
        time > Now ? $"{When(time)}, in {Relative(time)}" : "now, waiting for a worker";

    /// <summary>Describes a schedule's recurrence, omitting the time zone if it matches the viewer's.</summary>
    public string Pattern(ScheduleInfo schedule)
    {
        var (words, own) = (schedule.Description, $", {zone.Id}");
        return words.EndsWith(own, StringComparison.Ordinal) ? words[..^own.Length] : words;
    }

    /// <summary>Renders a time element with the UTC time as its tooltip.</summary>
    public MarkupString At(DateTimeOffset? time) => time is { } known ? Element(known, Format(known)) : default;

    public MarkupString At(Timestamp? time) => At(time?.ToDateTimeOffset());

    /// <summary>Renders a time with seconds (<c>03:10:37</c>), or with the day if it is not today.</summary>
    public MarkupString Exactly(DateTimeOffset time)
    {
        var local = Local(time);
        var isToday = local.Date == Now.Date;
        return Element(time, isToday ? local.ToString("HH:mm:ss", CultureInfo.InvariantCulture) : Format(time));
    }

    /// <summary>The duration between now and a past or future time.</summary>
    public string Relative(DateTimeOffset time) => DurationFormat.Short((time - Now).Duration());

    private static MarkupString Element(DateTimeOffset time, string text)
    {
        var utc = time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
        return new MarkupString($"<time datetime=\"{utc}Z\" title=\"{utc} UTC\">{text}</time>");
    }

    [GeneratedRegex(@"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")]
    private static partial Regex UtcTime();
}
