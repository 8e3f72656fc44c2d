using System.Globalization;
using Sched.Sdk;

namespace Sched.Cli.Output;

/// <summary>Parses and formats rates: <c>100/s</c>, <c>5/10m</c>.</summary>
internal static class RateText
{
    public const string Forms = "jobs per period of up to a day, such as 100/s, 5/m or 1/10m";

    public static bool TryParse(string text, out RateLimit? rate)
    {
        rate = null;
        var parts = text.Split('/');
        if (parts.Length == 2
            && int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            && FieldRanges.Rate.Count.Contains(count)
            && DurationFormat.TryParse(parts[1].Any(char.IsDigit) ? parts[1] : $"1{parts[1]}", out var period)
            && FieldRanges.Rate.Period.Contains(period))
        {
            rate = new RateLimit { Count = count, Period = period };
        }

        return rate is not null;
    }

    public static string Show(RateLimit rate)
    {
        var period = DurationFormat.Of(rate.Period);
        var burst = rate.Burst > 1 ? $", burst {rate.Burst}" : "";
        return $"{rate.Count}/{(period is "1s" or "1m" or "1h" or "1d" ? period[1..] : period)}{burst}";
    }
}
