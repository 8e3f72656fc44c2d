using Sched.Calendar;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Calendar;

/// <summary>Tests non-cron rules, rule combinations, exclusions, and start and end times.</summary>
public sealed class SpecTests
{
    [Theory]
    [InlineData("90m", 0, "2026-01-01T00:00 2026-01-01T01:30 2026-01-01T03:00")]
    [InlineData("PT7H", 0, "2026-01-01T00:00 2026-01-01T07:00 2026-01-01T14:00")]
    [InlineData("6h", 3_600_000, "2026-01-01T01:00 2026-01-01T07:00 2026-01-01T13:00")]
    [InlineData("1h1m1s", -1, "2026-01-01T00:22:16 2026-01-01T01:23:17 2026-01-01T02:24:18")]
    public void An_every_rule_counts_from_its_phase(string duration, long phaseMs, string fires) =>
        Assert.Equal(
            fires, string.Join(
                ' ', ScheduleBuilder.From(ScheduleBuilder.Of(new EverySpec(duration, phaseMs)), "2026-01-01", 3)));

    [Fact]
    public void An_every_rule_ignores_clock_changes() =>
        Assert.Equal(
            ["2026-03-08T06:00", "2026-03-08T07:00", "2026-03-08T08:00"],
            ScheduleBuilder.From(ScheduleBuilder.Of(new EverySpec("1h"), "America/New_York"), "2026-03-08T01:00", 3));

    [Theory]
    [InlineData("1d", "24")]
    [InlineData("", "")]
    [InlineData("PT", "")]
    [InlineData("5", "")]
    [InlineData("m", "")]
    [InlineData("-5m", "")]
    [InlineData("0s", "1ms|100")]
    [InlineData("999999999999h", "")]
    [InlineData("1000000h", "1ms|100")]
    public void An_invalid_duration_is_rejected(string text, string data)
    {
        var error = Assert.Throws<CalendarException>(() => DurationText.ParseMs(text));
        Golden.Check(error.Message, data);
    }

    [Fact]
    public void A_day_interval_follows_the_clock_and_counts_from_its_anchor()
    {
        var definition = ScheduleBuilder.Of(new DaysSpec(3, ["09:00", "02:30"], "2026-03-05"), "America/New_York");
        Assert.Equal(
            ["2026-03-05T07:30", "2026-03-05T14:00", "2026-03-08T07:00", "2026-03-08T13:00", "2026-03-11T06:30"],
            ScheduleBuilder.From(definition, "2026-03-03", 5));
        Assert.Equal(
            ["2026-01-01T09:00", "2026-01-04T09:00"],
            ScheduleBuilder.From(ScheduleBuilder.Of(new DaysSpec(3, ["09:00"])), "2025-12-30", 2));
    }

    [Fact]
    public void A_day_interval_finds_the_same_times_in_both_directions()
    {
        var occurrences = new CompiledSchedule(
            ScheduleBuilder.Of(new DaysSpec(11, ["00:00", "23:59:59"]), "Pacific/Apia"), ZoneData.Embedded);
        var ahead = new List<long>();
        for (var at = 0L; occurrences.TryGetNext(at, out at);)
        {
            ahead.Add(at);
        }

        var back = new List<long>();
        for (var at = long.MaxValue; occurrences.TryGetPrevious(at, out at);)
        {
            back.Insert(0, at);
        }

        Assert.Equal(2 * 84_006 / 11, ahead.Count, 3d);
        Assert.Equal(ahead, back.Where(at => at > 0));
    }

    [Theory]
    [InlineData(0, "09:00", "", "")]
    [InlineData(3, "9:00", "", "HH:MM")]
    [InlineData(3, "24:00", "", "HH:MM")]
    [InlineData(3, "09:00", "yesterday", "YYYY-MM-DD")]
    public void An_invalid_day_interval_is_rejected(int days, string time, string anchor, string data) =>
        Golden.Check(Rejection(new DaysSpec(days, [time], anchor)).Message, data);

    [Theory]
    [InlineData("2026-03-08T02:30:00", "America/New_York", "2026-03-08T07:00")]
    [InlineData("2026-03-08T02:30", "UTC", "2026-03-08T02:30")]
    [InlineData("2026-03-08T02:30:00+01:00", "America/New_York", "2026-03-08T01:30")]
    [InlineData("2026-03-08T02:30:00.000Z", "America/New_York", "2026-03-08T02:30")]
    public void An_at_rule_without_an_offset_is_local_time(string text, string zone, string fires) =>
        Assert.Equal([fires], ScheduleBuilder.From(ScheduleBuilder.Of(new AtSpec(text), zone), "2026-01-01", 2));

    [Theory]
    [InlineData("tomorrow")]
    [InlineData("1969-12-31T23:00:00Z")]
    [InlineData("2200-01-01T00:00:00")]
    [InlineData("2026-03-08T02:30:00.5")]
    public void An_invalid_at_rule_is_rejected(string text) =>
        Assert.Equal("at", Rejection(new AtSpec(text)).Field);

    [Fact]
    public void Several_rules_for_one_occurrence_fire_once()
    {
        var definition = ScheduleBuilder.Cron("0 9 * * *") with
        {
            Specs =
            [
                new CronSpec("0 9 * * *"), new CronSpec("0 */9 * * *"), new EverySpec("9h"),
                new AtSpec("2026-01-01T09:00"),
            ],
        };
        Assert.Equal(
            ScheduleBuilder.Between(definition, "2026-01-01", "2026-01-03"),
            ScheduleBuilder.From(definition, "2026-01-01", 9));
        Assert.Equal(
            ["2026-01-01T00:00", "2026-01-01T09:00", "2026-01-01T18:00", "2026-01-02T00:00", "2026-01-02T03:00"],
            ScheduleBuilder.From(definition, "2026-01-01", 5));
    }

    [Fact]
    public void Nothing_fires_on_an_excluded_local_date()
    {
        var definition = ScheduleBuilder.Cron("0 0,23 * * *", "Asia/Tokyo") with
        {
            Exclusions =
            [
                DateRange.Parse("2026-01-02"), DateRange.Parse("2026-01-03/2026-01-05"), DateRange.Parse("2026-01-04"),
            ],
        };
        Assert.Equal(
            ["2025-12-31T15:00", "2026-01-01T14:00", "2026-01-05T15:00"],
            ScheduleBuilder.From(definition, "2026-01-01", 3));
        var occurrences = new CompiledSchedule(definition, ZoneData.Embedded);
        Assert.True(occurrences.TryGetPrevious(ScheduleBuilder.Occurrence("2026-01-05T15:00Z"), out var before));
        Assert.Equal("2026-01-01T14:00", ScheduleBuilder.Show(before));
        Assert.Equal(
            8,
            occurrences.Explain(ScheduleBuilder.Occurrence("2026-01-01T00:00Z"),
                ScheduleBuilder.Occurrence("2026-01-07T00:00Z"), includeSkipped: true)
                .Count(row => row is { Reason: Reason.Excluded, Fires: false }));
    }

    [Fact]
    public void Excluding_every_date_is_detected_quickly()
    {
        var definition = ScheduleBuilder.Cron("* * * * * *", "Europe/Berlin") with
        {
            Exclusions = [DateRange.Parse("1970-01-01/2199-12-31"), DateRange.Parse("1960-01-01/1969-12-31")],
        };
        var occurrences = new CompiledSchedule(definition, ZoneData.Embedded);
        Assert.False(occurrences.TryGetNext(0, out _));
        Assert.False(occurrences.TryGetPrevious(long.MaxValue, out _));
    }

    [Fact]
    public void Exclusions_agree_with_what_is_explained()
    {
        var random = new Random(7);
        for (var i = 0; i < 40; i++)
        {
            var first = 20_000 + random.Next(300);
            var definition = ScheduleBuilder.Cron(
                "*/7 */5 * * *", Zones.Distinct[random.Next(Zones.Distinct.Length)]) with
            {
                Exclusions = [new(first, first + random.Next(3)), new(first + 5, first + 5)],
            };
            var occurrences = new CompiledSchedule(definition, ZoneData.Embedded);
            var (from, to) = ((first - 3) * 86_400_000L, (first + 9) * 86_400_000L);
            long[] explained =
                [.. occurrences.Explain(from, to, includeSkipped: false).Select(row => row.FireTimeMs!.Value)];
            var ahead = new List<long>();
            for (var at = from - 1; occurrences.TryGetNext(at, out at) && at < to;)
            {
                ahead.Add(at);
            }

            var back = new List<long>();
            for (var at = to; occurrences.TryGetPrevious(at, out at) && at >= from;)
            {
                back.Insert(0, at);
            }

            Assert.Equal(explained, ahead);
            Assert.Equal(explained, back);
        }
    }

    [Fact]
    public void The_start_is_inclusive_and_the_end_exclusive()
    {
        var definition = ScheduleBuilder.Cron("0 * * * *") with
        {
            StartMs = ScheduleBuilder.Occurrence("2026-01-01T10:00Z"),
            EndMs = ScheduleBuilder.Occurrence("2026-01-01T12:00Z"),
        };
        Assert.Equal(["2026-01-01T10:00", "2026-01-01T11:00"], ScheduleBuilder.From(definition, "2025-01-01", 9));
        Assert.Equal(
            ["2026-01-01T10:00", "2026-01-01T11:00"], ScheduleBuilder.Between(definition, "2025-01-01", "2027-01-01"));
        var occurrences = new CompiledSchedule(definition, ZoneData.Embedded);
        Assert.True(occurrences.TryGetPrevious(long.MaxValue, out var last));
        Assert.Equal("2026-01-01T11:00", ScheduleBuilder.Show(last));
        Assert.False(occurrences.TryGetPrevious(ScheduleBuilder.Occurrence("2026-01-01T10:00Z"), out _));
        Assert.Throws<CalendarException>(
            () => new CompiledSchedule(definition with { EndMs = definition.StartMs }, ZoneData.Embedded));
    }

    [Fact]
    public void Explained_rows_contain_reasons_and_skipped_times()
    {
        string Rows(ScheduleDefinition definition, string from, string to) => string.Join(
            ' ',
            new CompiledSchedule(definition, ZoneData.Embedded)
                .Explain(ScheduleBuilder.Occurrence(from), ScheduleBuilder.Occurrence(to), includeSkipped: true)
                .Select(row => $"{(row.FireTimeMs is { } at ? ScheduleBuilder.Show(at)[11..] : "-")}"
                    + $"={ScheduleBuilder.Show(row.LocalMs)[11..]}{row.OffsetSeconds / 3600}"
                    + $":{row.Reason}{(row.Fires ? "" : "!")}"));

        var fixedTimes = ScheduleBuilder.Cron("0,30 2 * * *", "America/New_York");
        var (from, to) = ("2026-03-08T05:00Z", "2026-03-08T09:00Z");
        Assert.Equal("07:00=03:00-4:GapNextValid", Rows(fixedTimes, from, to));
        Assert.Equal(
            "07:00=03:00-4:GapShifted 07:30=03:30-4:GapShifted",
            Rows(fixedTimes with { DstGap = GapPolicy.Shift }, from, to));
        Assert.Equal(
            "-=02:00-5:GapSkipped! -=02:30-5:GapSkipped!", Rows(fixedTimes with { DstGap = GapPolicy.Skip }, from, to));
        Assert.Equal(
            "06:40=01:40-5:Match -=02:00-5:GapSkipped! -=02:40-5:GapSkipped! 07:00=03:00-4:Match",
            Rows(ScheduleBuilder.Cron("*/40 * * * *", "America/New_York"), "2026-03-08T06:30Z", "2026-03-08T07:30Z"));
        Assert.Equal(
            "05:30=01:30-4:OverlapFirst 06:30=01:30-5:OverlapSkipped!",
            Rows(ScheduleBuilder.Cron("30 1 * * *", "America/New_York"), "2026-11-01T04:00Z", "2026-11-01T09:00Z"));
        Assert.Equal(
            "05:30=01:30-4:OverlapFirst 06:30=01:30-5:OverlapSecond 07:30=02:30-5:Match",
            Rows(ScheduleBuilder.Cron("30 * * * *", "America/New_York"), "2026-11-01T05:00Z", "2026-11-01T08:00Z"));

        // Both 02:00 and 03:00 map to this occurrence. The row shows 03:00, because DST skips 02:00.
        Assert.Equal("07:00=03:00-4:Match", Rows(ScheduleBuilder.Cron("0 2,3 * * *", "America/New_York"), from, to));
    }

    [Fact]
    public void Searching_allocates_no_memory()
    {
        var zone = ZoneData.Embedded.GetZone("America/New_York");
        string[] patterns = ["* * * * *", "30 2 * * *", "0 0 29 2 *", "0 0 LW * FRI#2", "*/5 * * * * * 2026"];
        foreach (var text in patterns)
        {
            var pattern = CronPattern.Parse(text, default);
            var times = new ZonedTimes(pattern, zone, GapPolicy.NextValid, OverlapPolicy.Auto);
            var sum = times.NextAfter(0) ^ times.PreviousBefore(1_800_000_000_000);
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var at = 1_770_000_000_000; at < 1_790_000_000_000; at += 9_999_999_999)
            {
                sum ^= times.NextAfter(at) ^ times.PreviousBefore(at);
            }

            Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
            Assert.NotEqual(1, sum);
        }
    }

    private static CalendarException Rejection(TimeSpec spec) =>
        Assert.Throws<CalendarException>(() => new CompiledSchedule(ScheduleBuilder.Of(spec), ZoneData.Embedded));
}
