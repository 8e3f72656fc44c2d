using Microsoft.CodeAnalysis;
using Sched.Calendar;

namespace Sched.Hosting.Generator;

/// <summary>The arguments of a class's <c>[Cron]</c> or <c>[FixedDelay]</c> attributes.</summary>
/// <param name="Patterns">
/// The cron patterns, joined by newlines. A string is used instead of an array so that the record has value equality.
/// </param>
/// <param name="Zone">The time zone.</param>
/// <param name="LateAfter">How soon after its scheduled time a run must succeed; null for no limit.</param>
internal sealed record Schedule(string Patterns, string Zone, string? LateAfter)
{
    private const char Line = '\n';

    private static readonly Lazy<string[]> Zones = new(static () => Read("zones.txt"));

    // Maps Windows zone names to IANA names, such as "W. Europe Standard Time=Europe/Berlin".
    private static readonly Lazy<string[]> WindowsZones = new(static () => Read("windows-zones.txt"));

    /// <summary>The fixed delay; null for a cron schedule.</summary>
    public string? Delay { get; private set; }

    private bool IsMixed { get; set; }

    private string? CalendarFault { get; set; }

    private string[] Cron => Delay is null ? Patterns.Split(Line) : [];

    /// <summary>Combines the attributes of a class into one schedule. Returns null if the class has none.</summary>
    public static Schedule? Of(INamedTypeSymbol type)
    {
        var delay = type.GetAttributes()
            .FirstOrDefault(static each => each.AttributeClass?.ToDisplayString() == AttributePlacement.FixedDelay);
        return delay?.ConstructorArguments is [var text]
            ? new Schedule("", "UTC", ValueOf(delay, nameof(LateAfter)) as string)
            {
                Delay = text.Value as string ?? "",
                IsMixed = OfCron(type) is not null,
            }
            : OfCron(type);
    }

    private static Schedule? OfCron(INamedTypeSymbol type)
    {
        AttributeData[] attributes = [.. type.GetAttributes()
            .Where(static each => each.AttributeClass?.ToDisplayString() == AttributePlacement.Cron)];
        Schedule[] all = [.. attributes
            .Select(static each => each.ConstructorArguments is [var pattern, var zone]
                ? new Schedule(
                    pattern.Value as string ?? "",
                    zone.Value as string ?? "",
                    ValueOf(each, nameof(LateAfter)) as string)
                : null)
            .OfType<Schedule>()];
        return all.Length == 0 ? null : new Schedule(
            Join(all.Select(static each => each.Patterns)),
            Join(all.Select(static each => each.Zone).Distinct()),
            all.Any(static each => each.LateAfter is not null)
                ? Join(all.Select(static each => each.LateAfter).OfType<string>().Distinct())
                : null)
        {
            CalendarFault = (CountOf("Calendar"), CountOf("NonBusinessDay")) switch
            {
                ( > 1, _) or (_, > 1) => "It has two values for Calendar or NonBusinessDay. Keep one.",
                (0, 1) => "NonBusinessDay requires a calendar. Set Calendar.",
                _ when CountOf("BusinessDay") > 1 => "It has two values for BusinessDay. Keep one.",
                (0, _) when CountOf("BusinessDay") == 1 => "BusinessDay requires a calendar. Set Calendar.",
                _ => null,
            },
        };

        int CountOf(string name) => attributes.Select(each => ValueOf(each, name)).OfType<object>().Distinct().Count();
    }

    private static object? ValueOf(AttributeData attribute, string name) =>
        attribute.NamedArguments.FirstOrDefault(each => each.Key == name).Value.Value;

    /// <summary>Returns the validation error; null if the cluster will accept the schedule.</summary>
    public string? Fault()
    {
        try
        {
            if (Delay is not null)
            {
                _ = DurationText.ParseMs(Delay);
            }

            foreach (var pattern in Cron)
            {
                CronParser.ValidateNew(pattern);
                _ = CronPattern.Parse(pattern, default);
            }
        }
        catch (CalendarException error)
        {
            return error.OneLineMessage;
        }

        return IsMixed ? "It has both [Cron] and [FixedDelay]. Remove one."
            : CalendarFault is not null ? CalendarFault
            : Zone.Contains(Line) ? "It has two time zones. Use the same one in each [Cron]."
            : LateAfter?.Contains(Line) is true ? "It has two values for LateAfter. Keep one."
            : LateAfter is not null && !DurationFormat.TryParse(LateAfter, out _)
                ? $"LateAfter is '{LateAfter}'. Use {DurationFormat.Forms}."
            : Zones.Value.Contains(Zone, StringComparer.Ordinal) ? null
            : WindowsZones.Value.Any(each => each.StartsWith($"{Zone}=", StringComparison.Ordinal)) ? null
            : $"'{Zone}' is not a known time zone. Use {Near(Zone) ?? "a name such as Europe/Berlin or UTC"}.";
    }

    private static string Join(IEnumerable<string> lines) => string.Join($"{Line}", lines);

    // Suggests a zone for common mistakes: only the city, or the wrong case.
    private static string? Near(string zone) => Zones.Value.FirstOrDefault(
        each => each.Equals(zone, StringComparison.OrdinalIgnoreCase)
            || each.EndsWith($"/{zone}", StringComparison.OrdinalIgnoreCase))
        ?? WindowsZones.Value.FirstOrDefault(each => each.StartsWith($"{zone}=", StringComparison.OrdinalIgnoreCase))
            ?.Split('=')[1];

    private static string[] Read(string file)
    {
        using var stream = typeof(Schedule).Assembly.GetManifestResourceStream(file);
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd().Split(['\n'], StringSplitOptions.RemoveEmptyEntries);
    }
}
