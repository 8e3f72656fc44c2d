using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Sched.Calendar;

namespace Sched.Cli.Calendars;

/// <summary>
/// Reads the days that the all-day events of an iCalendar file (RFC 5545) cover. Ical.Net cannot parse the
/// file: it uses reflection, and schedctl is compiled ahead of time.
/// </summary>
/// <param name="firstYear">The first year in which recurring events are expanded.</param>
/// <param name="lastYear">The last such year.</param>
internal sealed partial class IcsReader(int firstYear, int lastYear)
{
    private const int LeapYear = 1972;

    // The number of consecutive years that contain common and leap years starting on every day of the week.
    private const int WeekdayCycleYears = 28;

    // The length of a day on which clocks go forward.
    private static readonly TimeSpan ShortestDay = TimeSpan.FromHours(23);

    private static readonly DateOnly FirstDay = DateOnly.FromDateTime(DateTime.UnixEpoch);

    /// <summary>If not empty, only events that contain one of these texts are read. Case is ignored.</summary>
    public IReadOnlyList<string> IncludedTexts { get; init; } = [];

    /// <summary>Events that contain one of these texts are ignored. Case is ignored.</summary>
    public IReadOnlyList<string> ExcludedTexts { get; init; } = [];

    /// <summary>The distinct names of the last call's events, the imported ones first.</summary>
    public IReadOnlyList<(string Name, bool IsImported)> EventNames { get; private set; } = [];

    /// <summary>What the last call read, expanded and ignored.</summary>
    public string Summary { get; private set; } = "";

    /// <exception cref="UsageException">The file is invalid, or has an event that is not a set of days.</exception>
    public List<DateOnly> Read(string text)
    {
        var all = EventsOf(text);
        ThrowIfFiltersCannotMatch(all);
        var byReason = all.ToLookup(FindReasonToIgnore);
        List<Event> events = [.. byReason[""]];
        EventNames = [.. byReason.OrderBy(static group => group.Key, StringComparer.Ordinal)
            .SelectMany(static group => group.Select(each => (each.DisplayName, group.Key.Length == 0))).Distinct()];

        // An event with a RECURRENCE-ID replaces or cancels one instance of the event with the same UID.
        var replaced = all.Where(static each => each["RECURRENCE-ID"] is not null)
            .ToLookup(static each => each["UID"]?.Value, static each => each["RECURRENCE-ID"]!);

        // The longest event that starts on each day. Overlapping events therefore take no memory.
        var lengths = new Dictionary<DateOnly, int>();
        foreach (var each in events)
        {
            var start = DateOf(each["DTSTART"] ?? throw Error(each.Line, "the event has no DTSTART."));
            var length = LengthOf(each, start);
            var starts = each.All("RRULE").SelectMany(rule => Expand(rule, each["DTSTART"]!))
                .Concat(each.All("RDATE").SelectMany(DatesOf))
                .Append(start)
                .Except(each.All("EXDATE").SelectMany(DatesOf))
                .Except(each["RECURRENCE-ID"] is null ? replaced[each["UID"]?.Value].Select(DateOf) : []);
            foreach (var first in starts)
            {
                lengths[first] = Math.Max(length, lengths.GetValueOrDefault(first));
            }
        }

        var days = DaysOf(lengths);
        var early = days.RemoveAll(static day => day < FirstDay);
        var recurring = events.Count(static each => each["RRULE"] is not null);
        Summary = $"Read {NumberText.Count(events.Count, "event")}."
            + (recurring > 0 ? $" Expanded {recurring} recurring from {firstYear} through {lastYear}." : "")
            + string.Concat(byReason.Where(static group => group.Key.Length > 0)
                .Select(static group => $" Ignored {group.Count()} {group.Key}."))
            + (early > 0 ? $" Ignored {NumberText.Count(early, "day")} before 1970." : "");
        return days.Count > 0 ? days : throw new UsageException($"it contains no days. {Summary}");
    }

    // Invalid bytes become U+FFFD, so a filter with the letter that they stand for would silently miss the event.
    private void ThrowIfFiltersCannotMatch(List<Event> events)
    {
        if (IncludedTexts.Concat(ExcludedTexts).FirstOrDefault(static text => !Ascii.IsValid(text)) is { } filter
            && events.Find(static each => each.Mentions("\uFFFD")) is { } unreadable)
        {
            throw Error(
                unreadable.Line,
                $"the event is not UTF-8 text, so '{filter}' may not match it. Save the file as UTF-8, or filter by "
                + "ASCII letters.");
        }
    }

    // Returns an empty string for an event to import.
    private string FindReasonToIgnore(Event each) =>
        string.Equals(each["STATUS"]?.Value, "CANCELLED", StringComparison.OrdinalIgnoreCase) ? "cancelled"
        : (IncludedTexts.Count > 0 && !IncludedTexts.Any(each.Mentions)) || ExcludedTexts.Any(each.Mentions)
            ? "filtered out"
        : IsShorterThanADay(each) ? "shorter than a day"
        : "";

    // A longer event with a time of day may be a holiday written in another time zone, so it remains an error.
    private static bool IsShorterThanADay(Event each) =>
        TimeOf(each["DTSTART"]) is { } start && (TimeOf(each["DTEND"]) is { } end
            ? end > start && end - start < ShortestDay
            : start.TimeOfDay > TimeSpan.Zero
                && (each["DURATION"] is not { } duration || PartOfDay().IsMatch(duration.Value)));

    private static DateTime? TimeOf(Property? property) =>
        DateTime.TryParseExact(
            property?.Value.TrimEnd('Z'), "yyyyMMdd'T'HHmmss", CultureInfo.InvariantCulture, DateTimeStyles.None,
            out var time)
            ? time
            : null;

    private static List<DateOnly> DaysOf(Dictionary<DateOnly, int> lengths)
    {
        var days = new List<DateOnly>();
        foreach (var (first, length) in lengths.OrderBy(static each => each.Key))
        {
            var from = days.Count > 0 && days[^1] >= first ? days[^1].AddDays(1) : first;
            for (var day = from; day < first.AddDays(length); day = day.AddDays(1))
            {
                days.Add(day);
            }
        }

        return days;
    }

    private static List<Event> EventsOf(string text)
    {
        var (events, open) = (new List<Event>(), new Stack<string>());
        foreach (var property in PropertiesOf(text))
        {
            var component = property.Value.ToUpperInvariant();
            if (property.Name == "BEGIN")
            {
                open.Push(component);
                events.AddRange(component == "VEVENT" ? [new Event(property.Line, [])] : []);
            }
            else if (open.Count == 0 || (property.Name == "END" && open.Pop() != component))
            {
                throw Error(property.Line, $"{property.Name} has no matching BEGIN. Use a complete iCalendar file.");
            }
            else if (property.Name == "EXRULE" || property.Parameter("RANGE") is not null)
            {
                throw Error(property.Line, "EXRULE and RANGE are not supported. List the exceptions with EXDATE.");
            }
            else if (property.Name != "END" && open.Peek() == "VEVENT")
            {
                events[^1].Properties.Add(property);
            }
        }

        return open.Count == 0 ? events : throw new UsageException($"END:{open.Peek()} is missing. It is incomplete.");
    }

    private static IEnumerable<Property> PropertiesOf(string text)
    {
        var (line, cr) = (1, text.TrimEnd().Contains('\n', StringComparison.Ordinal) ? "" : "\n");
        foreach (var folded in LineBreak().Split(text.TrimStart('\uFEFF').Replace("\r", cr, StringComparison.Ordinal)))
        {
            if (!string.IsNullOrWhiteSpace(folded))
            {
                yield return ContentLine().Match(Fold().Replace(folded, "")) is { Success: true, Groups: var parts }
                    ? new Property(line, parts[1].Value.ToUpperInvariant(), parts[2].Value, parts[3].Value.Trim())
                    : throw Error(
                        line, "expected NAME:VALUE. Use an iCalendar file, in UTF-8 or with a byte-order mark.");
            }

            line += 1 + folded.AsSpan().Count('\n');
        }
    }

    // DTEND is exclusive. Some calendars repeat DTSTART in it for a one-day event.
    private static int LengthOf(Event each, DateOnly start)
    {
        var days = each["DTEND"] is { } end ? DateOf(end).DayNumber - start.DayNumber
            : each["DURATION"] is not { } duration ? 1
            : WholeDays().Match(duration.Value) is { Success: true, Groups: var parts }
                ? int.Parse(parts[1].Value, CultureInfo.InvariantCulture) * (parts[2].Value == "W" ? 7 : 1)
            : throw Error(duration.Line, $"'{duration.Value}' is not a number of days. Use a duration such as P2D.");
        return days is >= 0 and <= BusinessCalendar.MaxConsecutiveDaysOff
            ? Math.Max(1, days)
            : throw Error(
                each.Line, $"the event lasts {days} days. Use 1 to {BusinessCalendar.MaxConsecutiveDaysOff} days.");
    }

    private DateOnly[] Expand(Property rule, Property start)
    {
        // Rules are expanded from 1970 on. Only a rule that repeats every year gives the same days from a later start.
        var first = DateOf(start);
        var text = RRuleSpec.Normalize(rule.Value);
        rule = rule with { Value = Until().Replace(text, until => LocalDateOf(until, start)) };
        return first >= FirstDay ? ExpandInYears(rule, first, firstYear, lastYear)
            : EveryYear().IsMatch(rule.Value) ? ExpandInYears(rule, InLeapYear(first), firstYear, lastYear)
            : YearlyWithinYear().IsMatch(rule.Value) ? ExpandYearByYear(rule, first)
            : throw Error(start.Line, $"the recurring event starts in {first.Year}. Use a DTSTART from 1970 on.");
    }

    // A yearly rule has the same days in all years of the same length that start on the same day of the week. Such
    // years after 1970 therefore stand in for the earlier years that COUNT and INTERVAL depend on.
    private DateOnly[] ExpandYearByYear(Property rule, DateOnly first)
    {
        var parts = rule.Value.Split(';');
        var bounds = Array.FindAll(parts, static part => Bound().IsMatch(part));
        var everyYear = rule with { Value = string.Join(';', parts.Except(bounds)) };
        var days = ExpandInYears(everyYear, InLeapYear(first), LeapYear + 1, LeapYear + WeekdayCycleYears)
            .ToLookup(static day => KindOf(day.Year), static day => day.DayOfYear);
        var (interval, until) = (NumberOf("INTERVAL=") ?? 1, NumberOf("UNTIL=") ?? int.MaxValue);
        return [.. Enumerable.Range(first.Year, lastYear - first.Year + 1)
            .Where(year => (year - first.Year) % interval == 0)
            .SelectMany(year => days[KindOf(year)].Distinct().Select(day => new DateOnly(year, 1, 1).AddDays(day - 1)))
            .Where(day => day >= first && (day.Year * 10_000) + (day.Month * 100) + day.Day <= until)
            .Take(NumberOf("COUNT=") ?? int.MaxValue)
            .Where(day => day.Year >= firstYear)];

        static (bool, DayOfWeek) KindOf(int year) => (DateTime.IsLeapYear(year), new DateOnly(year, 1, 1).DayOfWeek);

        int? NumberOf(string prefix) =>
            Array.Find(bounds, part => part.StartsWith(prefix, StringComparison.Ordinal)) is { } found
                ? int.Parse(found.AsSpan(prefix.Length), CultureInfo.InvariantCulture)
                : null;
    }

    private static DateOnly InLeapYear(DateOnly day) => new(LeapYear, day.Month, day.Day);

    private static DateOnly[] ExpandInYears(Property rule, DateOnly first, int fromYear, int toYear)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"DTSTART:{first:yyyyMMdd}T000000;{rule.Value}");
        try
        {
            var times = new CompiledSchedule(
                new ScheduleDefinition { Specs = [new RRuleSpec(text)] }, ZoneData.Embedded);
            return [.. times.Explain(MsOf(fromYear), MsOf(toYear + 1), includeSkipped: false)
                .Select(static time => DateTime.UnixEpoch.AddMilliseconds(time.LocalMs))
                .Select(time => time.TimeOfDay == TimeSpan.Zero
                    ? DateOnly.FromDateTime(time)
                    : throw Error(rule.Line, "the rule has a time of day. Remove BYHOUR, BYMINUTE and BYSECOND."))];
        }
        catch (CalendarException error)
        {
            throw Error(rule.Line, error.Message);
        }

        static long MsOf(int year) => new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
    }

    // If an event starts at midnight in a time zone, RFC 5545 requires its UNTIL to be in UTC.
    private static string LocalDateOf(Match until, Property start)
    {
        if (start.Parameter("TZID") is not { } zone || !DateTimeOffset.TryParseExact(
            until.Value, "yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out var time))
        {
            return until.Groups["date"].Value;
        }

        var zones = ZoneData.Embedded;
        zone = ZoneData.ToIanaName(zone);
        return zones.HasZone(zone)
            ? time.AddMinutes(zones.OffsetMinutesAt(zone, time)).ToString("yyyyMMdd", CultureInfo.InvariantCulture)
            : throw Error(start.Line, zones.DescribeUnknownZone(zone));
    }

    private static IEnumerable<DateOnly> DatesOf(Property property) =>
        property.Value.Split(',').Select(value => DateOf(property with { Value = value }));

    // Some calendars write an all-day event as one from local midnight to local midnight.
    private static DateOnly DateOf(Property property) =>
        DateOnly.TryParseExact(
            property.Value.Replace("T000000", "", StringComparison.Ordinal), "yyyyMMdd", CultureInfo.InvariantCulture,
            DateTimeStyles.None, out var date) && date.Year < 2200
            ? date
            : throw Error(
                property.Line,
                $"{property.Name} '{property.Value}' is not a whole day before 2200. Make the event an all-day event, "
                + "or ignore it with --exclude-events.");

    private static UsageException Error(int line, string message) => new($"Line {line}: {message}");

    [GeneratedRegex(@"\n(?![ \t])")]
    private static partial Regex LineBreak();

    [GeneratedRegex(@"\n[ \t]")]
    private static partial Regex Fold();

    [GeneratedRegex("""^([A-Za-z0-9-]+)(;(?:"[^"]*"|[^":])*)?:(.*)$""")]
    private static partial Regex ContentLine();

    [GeneratedRegex(@"^\+?P([0-9]{1,4})([DW])$")]
    private static partial Regex WholeDays();

    [GeneratedRegex("(?<=UNTIL=)(?<date>[0-9]{8})T[0-9]{6}Z?")]
    private static partial Regex Until();

    [GeneratedRegex("^(?!.*(COUNT=|INTERVAL=(?!1(;|$)))).*FREQ=YEARLY")]
    private static partial Regex EveryYear();

    // Week numbers also depend on the neighboring years.
    [GeneratedRegex("^(?!.*BYWEEKNO=).*FREQ=YEARLY")]
    private static partial Regex YearlyWithinYear();

    // An invalid bound does not match, so it stays in the rule and is rejected with it.
    [GeneratedRegex("^(?:(?:COUNT|INTERVAL)=[1-9][0-9]{0,3}|UNTIL=[0-9]{8})$")]
    private static partial Regex Bound();

    [GeneratedRegex(@"^\+?PT(?:(?:1?[0-9]|2[0-2])H(?:[0-9]{1,2}M)?|[0-9]{1,3}M)?(?:[0-9]{1,2}S)?$")]
    private static partial Regex PartOfDay();

    [GeneratedRegex(@"\\(.)")]
    private static partial Regex EscapedCharacter();

    [GeneratedRegex(""";([^=;]+)=(?:"([^"]*)"|([^;]*))""")]
    private static partial Regex NamedValue();

    private sealed record Property(int Line, string Name, string Parameters, string Value)
    {
        public string? Parameter(string name) => NamedValue().Matches(Parameters)
            .Where(match => match.Groups[1].Value.Equals(name, StringComparison.OrdinalIgnoreCase))
            .Select(static match => match.Groups[2].Value + match.Groups[3].Value)
            .FirstOrDefault();
    }

    private sealed record Event(int Line, List<Property> Properties)
    {
        public Property? this[string name] => All(name).FirstOrDefault();

        /// <summary>The name, with the first lines of the categories and the description.</summary>
        public string DisplayName => string.Join(" - ", Texts.Select(static text => text.Split('\n')[0])
            .DefaultIfEmpty($"(no name, line {Line})"));

        private IEnumerable<string> Texts => All("SUMMARY").Concat(All("CATEGORIES")).Concat(All("DESCRIPTION"))
            .Where(static property => property.Value.Length > 0)
            .Select(static property => EscapedCharacter().Replace(
                property.Value, static match => match.Value is @"\n" or @"\N" ? "\n" : match.Groups[1].Value));

        public IEnumerable<Property> All(string name) => Properties.Where(property => property.Name == name);

        public bool Mentions(string text) => Texts.Any(each => each.Contains(text, StringComparison.OrdinalIgnoreCase));
    }
}
