using System.Globalization;
using Sched.Calendar;

namespace Sched.Tests.Calendar;

/// <summary>Helpers to build schedule definitions and format their fire times.</summary>
internal static class ScheduleBuilder
{
    public static ScheduleDefinition Cron(string pattern, string zone = "UTC") => Of(new CronSpec(pattern), zone);

    public static ScheduleDefinition Of(TimeSpec spec, string zone = "UTC") => new() { Specs = [spec], Zone = zone };

    /// <summary>The first times at or after a local time, in UTC: <c>2026-03-08T07:00</c>.</summary>
    public static string[] From(ScheduleDefinition definition, string local, int count) =>
        [.. Ahead(definition, local).Take(count)];

    /// <summary>The fire times between two local times.</summary>
    public static string[] Between(ScheduleDefinition definition, string from, string to)
    {
        var occurrences = new CompiledSchedule(definition, ZoneData.Embedded);
        return
        [
            .. occurrences.Explain(Local(occurrences, from), Local(occurrences, to), includeSkipped: false)
                .Select(static row => Show(row.FireTimeMs!.Value)),
        ];
    }

    public static IEnumerable<string> Ahead(ScheduleDefinition definition, string local)
    {
        var occurrences = new CompiledSchedule(definition, ZoneData.Embedded);
        var at = Local(occurrences, local) - 1;
        while (occurrences.TryGetNext(at, out at))
        {
            yield return Show(at);
        }
    }

    public static string Show(long occurrenceMs)
    {
        var text = DateTimeOffset.FromUnixTimeMilliseconds(occurrenceMs)
            .ToString("yyyy-MM-dd'T'HH:mm:ss", CultureInfo.InvariantCulture);
        return text.EndsWith(":00", StringComparison.Ordinal) ? text[..^3] : text;
    }

    public static long Occurrence(string text) =>
        DateTimeParser.TryParseInstantMs(text, out var occurrence) ? occurrence : throw new FormatException(text);

    public static long Local(CompiledSchedule occurrences, string text) =>
        DateTimeParser.TryParseLocalMs(text, out var local)
            ? occurrences.LocalToUnixMs(local)
            : throw new FormatException(text);
}
