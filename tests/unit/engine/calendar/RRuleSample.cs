using System.Globalization;
using Sched.Calendar;

namespace Sched.Tests.Calendar;

/// <summary>A random RRULE, for comparisons with other libraries.</summary>
/// <param name="Start">DTSTART.</param>
/// <param name="Rule">The rule without DTSTART.</param>
/// <param name="LastYear">The last year that is compared.</param>
internal sealed record RRuleSample(DateTime Start, string Rule, int LastYear)
{
    /// <summary>How many of the first times are compared.</summary>
    public const int MaxTimes = 40;

    private static readonly string[] Weekdays = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"];

    public string Text => $"DTSTART:{Format(Start)};{Rule}";

    public static string Format(DateTime time) => time.ToString("yyyyMMdd'T'HHmmss", CultureInfo.InvariantCulture);

    public static RRuleSample Create(Random random)
    {
        string[] frequencies = ["DAILY", "WEEKLY", "MONTHLY", "YEARLY", "YEARLY"];
        var frequency = frequencies[random.Next(frequencies.Length)];
        var isYearly = frequency == "YEARLY";

        // Many starts are near New Year, where weeks and years disagree.
        var start = new DateTime(random.Next(1971, 2160), 1, 1, random.Next(24), random.Next(60), random.Next(60))
            .AddDays(random.Next(4) == 0 ? random.Next(-5, 6) : random.Next(365));
        var lastYear = start.Year + (isYearly ? 20 : frequency == "MONTHLY" ? 5 : 2);
        List<string> parts = [$"FREQ={frequency}"];
        Add("BYMONTH", 3, () => $"{random.Next(1, 13)}");
        var hasWeeks = isYearly && Add("BYWEEKNO", 4, () => Signed(53));
        _ = isYearly && Add("BYYEARDAY", 5, () => Signed(366));
        _ = frequency != "WEEKLY" && Add("BYMONTHDAY", 4, () => Signed(31));
        var maxOrdinal = isYearly && !parts.Exists(static part => part.Contains("BYMONTH=", StringComparison.Ordinal))
            ? 53
            : 5;
        var hasOrdinals = (isYearly || frequency == "MONTHLY") && !hasWeeks && random.Next(2) == 0;
        Add("BYDAY", 2, () => (hasOrdinals && random.Next(8) > 0 ? Signed(maxOrdinal) : "") + Weekdays[random.Next(7)]);
        Add("BYHOUR", 4, () => $"{random.Next(24)}");
        Add("BYMINUTE", 6, () => $"{random.Next(60)}");
        Add("BYSECOND", 12, () => $"{random.Next(60)}");
        _ = parts.Count > 1 && Add("BYSETPOS", 4, () => Signed(6));
        parts.AddRange(random.Next(2) == 0 ? [$"INTERVAL={random.Next(1, random.Next(4) == 0 ? 40 : 5)}"] : []);
        parts.AddRange(random.Next(3) == 0 ? [$"WKST={Weekdays[random.Next(7)]}"] : []);
        var until = start.AddSeconds(random.NextInt64((lastYear - start.Year) * 200L * 86_400));
        parts.AddRange(random.Next(6) switch
        {
            0 => [$"COUNT={random.Next(1, 30)}"],
            1 => [$"UNTIL={Format(until)}"],
            _ => [],
        });

        var sample = new RRuleSample(start, string.Join(';', parts), lastYear);
        var combinations = parts.Aggregate(1, static (product, part) => product * part.Split(',').Length);
        return combinations <= Sched.Calendar.Limits.MaxRRuleCombinations ? sample : Create(random);

        bool Add(string name, int oneIn, Func<string> createValue)
        {
            var isAdded = random.Next(oneIn) == 0;
            var values = Enumerable.Range(0, random.Next(1, 4)).Select(_ => createValue());
            parts.AddRange(isAdded ? [$"{name}={string.Join(',', values)}"] : []);
            return isAdded;
        }

        // Half of the values are at the ends of their range.
        string Signed(int max) => (random.Next(3) == 0 ? "-" : "")
            + random.Next(4) switch { 0 => random.Next(1, 3), 1 => max - random.Next(2), _ => random.Next(1, max + 1) };
    }

    public bool Has(string part) => Rule.Contains($"{part}=", StringComparison.Ordinal);

    /// <summary>Lists Sched's times, and checks that a backward search finds the same.</summary>
    public string[] Expand()
    {
        LocalTimes rule;
        try
        {
            rule = RRuleTimes.Parse(Text);
        }
        catch (CalendarException error) when (error.Error == CalendarError.NeverFires)
        {
            return [];
        }

        var (times, end) = (new List<long>(), EpochDays.FromDate(LastYear + 1, 1, 1) * 86_400L);
        for (var at = rule.FindAtOrAfter(0); at < end && times.Count < MaxTimes; at = rule.FindAtOrAfter(at + 1))
        {
            Xunit.Assert.Equal(times.LastOrDefault(LocalTimes.NoPreviousMatch), rule.FindAtOrBefore(at - 1));
            times.Add(at);
        }

        return [.. times.Select(static time => Format(DateTime.UnixEpoch.AddSeconds(time)))];
    }
}
