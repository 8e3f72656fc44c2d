using System.Text;
using FsCheck.Xunit;
using Sched.Calendar;

namespace Sched.Tests.Calendar;

/// <summary>For any input, the calendar's parsers either succeed or throw CalendarException.</summary>
public sealed class FuzzTests
{
    private const string CronCharacters = "0123456789 \t*,-/?#+@()LWHJANSUMO~";
    private const string RuleCharacters = "FREQ=DAILYWKMOTH;BYSP0123456789,-+:\n ";

    private static readonly string[] RuleParts =
    [
        "FREQ=DAILY", "FREQ=WEEKLY", "FREQ=MONTHLY", "FREQ=YEARLY", "INTERVAL=3", "COUNT=5", "UNTIL=20300101",
        "WKST=SU",
        "BYDAY=MO,-1FR", "BYDAY=TU", "BYMONTH=2", "BYMONTHDAY=29,-1", "BYYEARDAY=366", "BYWEEKNO=53", "BYSETPOS=-1",
        "BYHOUR=2", "BYMINUTE=30", "BYSECOND=59", "DTSTART:20260101T000000", "DTSTART=20991231T235959",
    ];

    [Property(MaxTest = 400)]
    public void A_cron_pattern_is_read_or_rejected(byte[] bytes)
    {
        Rejects(() => CronPattern.Parse(Encoding.Latin1.GetString(bytes), new HashKey("n", "s")));
        Rejects(() => CronPattern.Parse(Spell(bytes, CronCharacters), new HashKey("n", "s")));
    }

    [Property(MaxTest = 400)]
    public void Every_accepted_cron_pattern_can_be_searched(byte[] bytes) => Rejects(() =>
    {
        // Five random words, mostly valid fields.
        string[] pieces =
            ["*", "*/7", "1", "1-5", "2,4", "H", "H/5", "L", "15W", "MON#2", "5L", "?", "+1", "1-9/4", "JAN"];
        var text = string.Join(' ', bytes.Select(value => pieces[value % pieces.Length]));
        var times = new ZonedTimes(
            CronPattern.Parse(text, default),
            ZoneData.Embedded.GetZone("Africa/Cairo"),
            GapPolicy.Shift,
            OverlapPolicy.Both);
        times.PreviousBefore(times.NextAfter(1_700_000_000_000));
    });

    [Property(MaxTest = 400)]
    public void A_duration_is_read_or_rejected(byte[] bytes)
    {
        Rejects(() => DurationText.ParseMs(Encoding.Latin1.GetString(bytes)));
        Rejects(() => DurationText.ParseMs(Spell(bytes, "0123456789hmsPTHMSd.")));
    }

    [Property(MaxTest = 200)]
    public void A_recurrence_rule_is_read_or_rejected(byte[] bytes)
    {
        Rejects(() => RRuleTimes.Parse(Encoding.Latin1.GetString(bytes)));
        Rejects(() => RRuleTimes.Parse(Spell(bytes, RuleCharacters)));
    }

    [Property(MaxTest = 60)]
    public void Every_accepted_recurrence_rule_can_be_searched(byte[] bytes) => Rejects(() =>
    {
        var times = RRuleTimes.Parse(string.Join(';', bytes.Select(value => RuleParts[value % RuleParts.Length])));
        times.FindAtOrBefore(times.FindAtOrAfter(1_700_000_000));
    });

    [Property(MaxTest = 200)]
    public void Dates_and_times_are_read_or_rejected(byte[] bytes)
    {
        var text = Spell(bytes, "0123456789-:TZ/+.");
        Rejects(() => DateRange.Parse(text));
        Rejects(() => Ask(new AtSpec(text)));
        Rejects(() => Ask(new DaysSpec(2, [text], text)));
    }

    private static bool Ask(TimeSpec spec) =>
        new CompiledSchedule(ScheduleBuilder.Of(spec), ZoneData.Embedded).TryGetNext(1_700_000_000_000, out _);

    private static string Spell(byte[] bytes, string characters) =>
        string.Concat(bytes.Select(value => characters[value % characters.Length]));

    private static void Rejects(Action read)
    {
        try
        {
            read();
        }
        catch (CalendarException)
        {
            // Invalid input may throw CalendarException. Any other exception fails the test.
        }
    }
}
