using Sched.JepsenStyle.Demo;
using Sched.JepsenStyle.Workers;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Jepsen;

/// <summary>Each occurrence must have one outcome and at most one run; anything else fails the demo.</summary>
public sealed class SchedulesCheckResultTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    private static readonly TimedSchedule Schedule = TimedSchedule.Mix("q", 1, Start, Start.AddSeconds(3))[0];

    private static readonly OccurrenceRun[] Runs =
        [.. Schedule.Occurrences().Select(static ms => new OccurrenceRun($"job-{ms}", Schedule.Name, ms))];

    [Fact]
    public void One_outcome_and_one_run_for_each_occurrence_pass()
    {
        var outcome = Check(fired: 3, skipped: 0, Runs);

        Assert.True(outcome.Holds);
        Assert.Equal(3, outcome.Kinds[0].Occurrences);
    }

    [Fact]
    public void A_skipped_occurrence_has_an_outcome() => Assert.True(Check(fired: 2, skipped: 1, Runs[..2]).Holds);

    [Fact]
    public void An_occurrence_without_an_outcome_is_missing() =>
        Assert.Equal(1, Check(fired: 2, skipped: 0, Runs[..2]).Kinds[0].Missing);

    [Fact]
    public void A_run_that_never_reached_a_worker_is_missing() =>
        Assert.Equal(1, Check(fired: 3, skipped: 0, Runs[..2]).Kinds[0].Missing);

    [Fact]
    public void A_second_run_of_an_occurrence_is_a_double() =>
        Assert.Equal(1, Check(fired: 3, skipped: 0, [.. Runs, Runs[0] with { Job = "other" }]).Kinds[0].Doubled);

    [Fact]
    public void A_second_attempt_does_not_count_as_a_second_run() =>
        Assert.True(Check(fired: 3, skipped: 0, [.. Runs, Runs[0]]).Holds);

    [Fact]
    public void A_run_without_an_occurrence_is_reported() =>
        Assert.False(Check(fired: 3, skipped: 0, [.. Runs, new OccurrenceRun("other", Schedule.Name, 5)]).Holds);

    private static SchedulesCheckResult Check(long fired, long skipped, OccurrenceRun[] runs)
    {
        var ended = new ScheduleInfo(new V1.Schedule
        {
            Spec = Schedule.Request.ToMessage(),
            Totals =
            {
                new V1.OccurrenceTotal { Outcome = V1.OccurrenceOutcome.Fired, Count = fired },
                new V1.OccurrenceTotal { Outcome = V1.OccurrenceOutcome.SkippedOverlap, Count = skipped },
            },
        });
        return SchedulesCheckResult.Of([Schedule], [ended], runs);
    }
}
