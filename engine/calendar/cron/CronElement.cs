namespace Sched.Calendar;

/// <summary>
/// One element of a comma-separated cron field. Parse errors include the field name and the element's position.
/// </summary>
internal readonly ref struct CronElement(CronField field, ReadOnlySpan<char> text, int position)
{
    public CronField Field { get; } = field;

    public ReadOnlySpan<char> Text { get; } = text;

    /// <summary>Position of the element in the pattern, counted from 1.</summary>
    public int Position { get; } = position;

    public CalendarException CreateError(string problem, string replacement) =>
        new(CalendarError.Invalid, Field.Name, Position, $"'{Text}' {problem}. Use {replacement}.");

    /// <summary>Reads a number or a name such as <c>MON</c>.</summary>
    public int ParseValue(ReadOnlySpan<char> text)
    {
        if (TryParseValue(text, out var value))
        {
            return value >= Field.Min && value <= Field.Max
                ? value
                : throw CreateError(
                    text.Length == Text.Length ? "is out of range" : $"goes out of range with {value}",
                    Field.AllowedValuesText);
        }

        throw CreateError("is not a valid value for this field", Field.AllowedValuesText);
    }

    public bool TryParseValue(ReadOnlySpan<char> text, out int value)
    {
        if (TryParseNumber(text, out value))
        {
            return true;
        }

        for (var i = 0; i < Field.ValueNames.Length; i++)
        {
            if (text.Equals(Field.ValueNames[i], StringComparison.OrdinalIgnoreCase))
            {
                value = i + (Field == CronField.Month ? 1 : 0);
                return true;
            }
        }

        return false;
    }

    /// <summary>Reads a number of up to five digits.</summary>
    public static bool TryParseNumber(ReadOnlySpan<char> text, out int value)
    {
        value = 0;
        foreach (var digit in text)
        {
            if (!char.IsAsciiDigit(digit))
            {
                return false;
            }

            value = (value * 10) + (digit - '0');
        }

        return text.Length is > 0 and <= 5;
    }

    /// <summary>Reads a step, which is at least 1.</summary>
    public int ParseStep(ReadOnlySpan<char> text)
    {
        if (!TryParseNumber(text, out var step))
        {
            throw CreateError("has a non-numeric step", "a number of at least 1 after the slash");
        }

        return step > 0 ? step : throw CreateError("has step 0", "a step of at least 1");
    }
}
