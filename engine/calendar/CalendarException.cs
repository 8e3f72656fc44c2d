namespace Sched.Calendar;

/// <summary>Why the calendar rejects a schedule or zone data.</summary>
public enum CalendarError
{
    /// <summary>The text is not valid.</summary>
    Invalid = 1,

    /// <summary>The text is valid, but no time from 1970 to 2199 matches it.</summary>
    NeverFires = 2,

    /// <summary>The search for a fire time exceeded its step budget.</summary>
    BudgetExceeded = 3,

    /// <summary>The time zone is unknown.</summary>
    UnknownZone = 4,

    /// <summary>The zone data is corrupt, or in another format.</summary>
    CorruptZones = 5,
}

/// <summary>
/// The only exception that the calendar throws for invalid input. Reports the problem, its position and a suggested
/// fix.
/// </summary>
public sealed class CalendarException : Exception
{
    internal CalendarException(CalendarError error, string field, int position, string message)
        : base(message)
    {
        Error = error;
        Field = field;
        Position = position;
    }

    /// <summary>The kind of error.</summary>
    public CalendarError Error { get; }

    /// <summary>The invalid field, such as <c>hour</c>; empty if the error applies to the whole input.</summary>
    public string Field { get; }

    /// <summary>1-based position of the invalid character; 0 if no single character is at fault.</summary>
    public int Position { get; }

    /// <summary>Field, position and message in one line.</summary>
    public string OneLineMessage => (Field.Length > 0, Position > 0) switch
    {
        (true, true) => $"{Field}, position {Position}: {Message}",
        (true, false) => $"{Field}: {Message}",
        (false, true) => $"position {Position}: {Message}",
        _ => Message,
    };
}
