using System.Runtime.CompilerServices;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>The precision and size of a schedule's daily records.</summary>
public sealed class ScheduleDayTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(2_047, 2_047)]
    [InlineData(2_049, 2_050)]
    [InlineData(4_095, 4_096)]
    [InlineData(840_000, 840_192)]
    [InlineData(int.MaxValue, int.MaxValue)]
    public void A_run_time_is_kept_with_three_digits(int runMs, int keptMs)
    {
        var day = new ScheduleDay(7, DayOutcome.Dead, 3, 0).WithOccurrence(DayOutcome.Succeeded, 5_000, runMs);

        Assert.Equal(new ScheduleDay(7, DayOutcome.Dead, 4_095, keptMs), ScheduleDay.FromBits(7, day.ToBits()));
    }

    [Fact]
    public void The_bytes_of_a_day_never_change()
    {
        var day = new ScheduleDay(61, DayOutcome.Dead, 3, 840_192);

        var bytes = ScheduleDay.EncodeDays([0, day.ToBits()]);

        Assert.Equal("00000000" + "3900694E", Convert.ToHexString(bytes));
        var key = new PeriodKey(PeriodOwner.Schedule, 1, PeriodLength.Month, 2);
        Assert.Equal([day], ScheduleDay.DecodeRecord(new PeriodRecord(key, 1, bytes)));
    }

    [Fact]
    public void The_first_day_of_a_schedule_writes_no_record()
    {
        const int Today = 20_000;
        var days = default(ScheduleDays);

        Assert.Equal(0, days.GetRecordsToFlush(Today).Count);
        days.BeginDay(Today);
        Assert.Contains(Today / ScheduleDays.DaysPerRecord, Enumerable.Range(
            days.GetRecordsToFlush(Today + 365).First, days.GetRecordsToFlush(Today + 365).Count));
    }

    /// <summary>
    /// The history dominates a schedule's memory use. Together with their 216-byte rows, 100,000 schedules take 86 MB.
    /// </summary>
    [Fact]
    public void The_occurrence_history_is_648_bytes() => Assert.Equal(648, Unsafe.SizeOf<OccurrenceHistory>());
}
