namespace Sched.Calendar;

/// <summary>One field of a cron pattern: its name in messages, its range, and the names of its values.</summary>
internal sealed record CronField(string Name, int Min, int Max, string[] ValueNames)
{
    public static CronField Second { get; } = new("second", 0, 59, []);

    public static CronField Minute { get; } = new("minute", 0, 59, []);

    public static CronField Hour { get; } = new("hour", 0, 23, []);

    public static CronField DayOfMonth { get; } = new("day of month", 1, 31, []);

    public static CronField Month { get; } = new(
        "month", 1, 12, ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"]);

    /// <summary>The day-of-week field, in which both 0 and 7 mean Sunday.</summary>
    public static CronField DayOfWeek { get; } = new(
        "day of week", 0, 7, ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"]);

    public static CronField Year { get; } = new("year", Limits.MinYear, Limits.MaxYear, []);

    /// <summary>
    /// The range of values that <c>H</c> picks from. Days of the month are limited to those that exist in every month,
    /// and weekday 7 is excluded so that Sunday is not twice as likely.
    /// </summary>
    public (int Min, int Max) HashedValueRange =>
        this == DayOfMonth ? (1, 28) : this == DayOfWeek ? (0, 6) : (Min, Max);

    /// <summary>The allowed values, for messages.</summary>
    public string AllowedValuesText => ValueNames.Length == 0
        ? $"{Min}-{Max}"
        : $"{Min}-{Max} or {ValueNames[0]}-{ValueNames[^1]}";

    public bool IsDayField => this == DayOfMonth || this == DayOfWeek;

    /// <summary>Writes a value, by name if it has one.</summary>
    public string FormatValue(int value) =>
        ValueNames.Length == 0 ? $"{value}" : ValueNames[(value - Min) % ValueNames.Length];
}
