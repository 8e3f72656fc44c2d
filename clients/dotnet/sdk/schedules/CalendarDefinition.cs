namespace Sched.Sdk;

/// <summary>The non-business days that schedules share. See <see cref="ScheduleTimes.Calendar"/>.</summary>
public sealed record CalendarDefinition
{
    // Indexed by DayOfWeek.
    private static readonly string[] Days = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

    /// <summary>The name, 1 to 100 characters, unique in the namespace.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// Holidays: a date such as <c>2026-12-24</c>, or an inclusive range of two dates separated by a slash. Default:
    /// none.
    /// </summary>
    public IReadOnlyList<string> Dates { get; init; } = [];

    /// <summary>The weekend days; empty for none. Default: Saturday and Sunday.</summary>
    public IReadOnlyList<DayOfWeek> Weekend { get; init; } = [DayOfWeek.Saturday, DayOfWeek.Sunday];

    /// <summary>A description for display, up to 200 characters. Default: none.</summary>
    public string Description { get; init; } = "";

    internal static CalendarDefinition Of(V1.CalendarSpec spec) => new()
    {
        Name = spec.Name,
        Dates = spec.Dates,
        Weekend = [.. spec.Weekend.Where(Days.Contains).Select(static day => (DayOfWeek)Array.IndexOf(Days, day))],
        Description = spec.Description,
    };

    internal V1.CalendarSpec ToProto() => new()
    {
        Name = Name,
        Dates = { Dates },
        Weekend = { Weekend.Select(NameOf).DefaultIfEmpty("none") },
        Description = Description,
    };

    // An undefined day is sent as its number, which the cluster rejects.
    private static string NameOf(DayOfWeek day) => Days.ElementAtOrDefault((int)day) ?? $"{day}";
}

/// <summary>What happens to an occurrence on a day that is not a business day.</summary>
public enum NonBusinessDayPolicy
{
    /// <summary>The schedule does not fire.</summary>
    Skip = 1,

    /// <summary>The run is due at the same local time on the next business day.</summary>
    Next = 2,

    /// <summary>The run is due at the same local time on the previous business day.</summary>
    Previous = 3,
}
