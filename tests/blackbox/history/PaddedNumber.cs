using System.Globalization;

namespace Sched.Tests.BlackBox;

/// <summary>A number as a text of any size, in which a missing or foreign part is noticed.</summary>
internal static class PaddedNumber
{
    public static string Format(long number, int padding) =>
        padding == 0 ? $"{number}" : $"{number}:{padding}:{new string((char)('a' + (number % 26)), padding)}";

    /// <summary>Returns 0 for null, and -1 for a damaged text.</summary>
    public static long Parse(string? text) =>
        (text ?? "0").Split(':') is var parts
        && long.TryParse(parts[0], CultureInfo.InvariantCulture, out var number)
        && int.TryParse(parts.ElementAtOrDefault(1) ?? "0", CultureInfo.InvariantCulture, out var padding)
        && (text is null || text == Format(number, padding))
            ? number
            : -1;
}
