using System.Globalization;

namespace Sched.Server.Requests;

/// <summary>Formats times in natural language: <c>tonight at 02:30</c>, <c>since Tuesday</c>.</summary>
/// <param name="now">The current time in the user's time zone.</param>
internal sealed class HumanizedTime(DateTimeOffset now)
{
    private const int NightStartHour = 18;
    private const int NightEndHour = 6;

    /// <summary>Formats a future time.</summary>
    public string FormatFuture(DateTimeOffset time)
    {
        var days = (time.Date - now.Date).Days;
        var isTonight = (days == 0 && time.Hour >= NightStartHour)
            || (time.Hour < NightEndHour && (days == 0 || (days == 1 && now.Hour >= NightEndHour)));
        return isTonight ? FormatInvariant($"tonight at {time:HH:mm}")
            : days == 0 ? FormatInvariant($"today at {time:HH:mm}")
            : days == 1 ? FormatInvariant($"tomorrow at {time:HH:mm}")
            : days < 7 ? FormatInvariant($"on {time:dddd} at {time:HH:mm}")
            : time.Year == now.Year ? FormatInvariant($"on {time:d MMMM} at {time:HH:mm}")
            : FormatInvariant($"on {time:d MMMM yyyy} at {time:HH:mm}");
    }

    /// <summary>Formats a past time as a phrase such as <c>since Tuesday</c>.</summary>
    public string FormatSince(DateTimeOffset time) => (now.Date - time.Date).Days switch
    {
        <= 0 => FormatInvariant($"since {time:HH:mm}"),
        1 => FormatInvariant($"since yesterday at {time:HH:mm}"),
        < 7 => FormatInvariant($"since {time:dddd}"),
        _ when time.Year == now.Year => FormatInvariant($"since {time:d MMMM}"),
        _ => FormatInvariant($"since {time:d MMMM yyyy}"),
    };

    private static string FormatInvariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
