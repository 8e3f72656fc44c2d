namespace Sched.Calendar;

/// <summary>
/// Rewrites two forms of Cronos and Quartz in standard syntax: a step without an end, such as <c>5/15</c>, and a range
/// that wraps, such as <c>22-2</c>. Schedules are stored in standard syntax, which every release reads.
/// </summary>
internal static class CronShorthand
{
    private const int Saturday = 6;

    /// <summary>Returns the standard form of an element, which can be a list; null if it is no shorthand.</summary>
    /// <exception cref="CalendarException">The element has no single meaning.</exception>
    public static string? Expand(in CronElement element)
    {
        var text = element.Text;
        var slash = text.IndexOf('/');
        var range = slash < 0 ? text : text[..slash];
        var dash = range.IndexOf('-');
        if ((dash < 0 && slash < 0) || !element.TryParseValue(dash < 0 ? range : range[..dash], out _))
        {
            return null;
        }

        var from = element.ParseValue(dash < 0 ? range : range[..dash]);
        var step = slash < 0 ? 1 : element.ParseStep(text[(slash + 1)..]);
        return dash < 0 ? ExpandOpenStep(in element, from, step)
            : element.TryParseValue(range[(dash + 1)..], out var to) && to >= element.Field.Min && to < from
                ? ExpandWrappedRange(in element, from, to, step)
            : null;
    }

    private static string ExpandOpenStep(in CronElement element, int from, int step)
    {
        var field = element.Field;
        if (field != CronField.DayOfWeek)
        {
            // The asterisk keeps the pattern firing in an hour that a clock change repeats, as in Cronos and Quartz.
            return from == 0 ? $"*/{step}" : FormatRange(field, from, field.Max, step);
        }

        // Cronos continues to 7, which is Sunday, and Quartz ends on Saturday.
        var toSaturday = FormatRange(field, from, Math.Max(from, Saturday), step);
        return from is > 0 and <= Saturday && (field.Max - from) % step == 0
            ? throw element.CreateError(
                "includes Sunday in some dialects only", $"{toSaturday}, or {toSaturday},SUN to include it")
            : toSaturday;
    }

    private static string ExpandWrappedRange(in CronElement element, int from, int to, int step)
    {
        var field = element.Field;
        if (field == CronField.Year)
        {
            throw element.CreateError("is a range that wraps", $"{to}-{from}");
        }

        var last = field == CronField.DayOfWeek ? Saturday : field.Max;
        if (from > last)
        {
            // The range wraps only because Sunday is written as 7.
            return FormatRange(field, field.Min, to, step);
        }

        // The step continues across the end of the field.
        var next = field.Min + step - 1 - ((last - from) % step);
        var upper = FormatRange(field, from, last, step);
        return next > to ? upper : $"{upper},{FormatRange(field, next, to, step)}";
    }

    private static string FormatRange(CronField field, int from, int to, int step) =>
        from == to ? field.FormatValue(from)
        : $"{field.FormatValue(from)}-{field.FormatValue(to)}{(step > 1 ? $"/{step}" : "")}";
}
