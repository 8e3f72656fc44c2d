using System.Text;
using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.KeyedEngine;

namespace Sched.Tests.Engine;

/// <summary>A schedule whose runs save their state, wait or fail. It fires every ten minutes.</summary>
public sealed class LongRunTests : IDisposable
{
    private const long MinuteMs = 60_000;
    private const long PeriodMs = 10 * MinuteMs;
    private const long DayMs = 24 * 60 * MinuteMs;

    private KeyedEngine _cluster = new();

    private ScheduleView Schedule => _cluster.Engine.Schedules.Find(1)!;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(ScheduleOverlap.Skip, 1, false, RunState.Dead)]
    [InlineData(ScheduleOverlap.BufferOne, 1, false, RunState.Dead)]
    [InlineData(ScheduleOverlap.Skip, 1, true, RunState.Scheduled)]
    [InlineData(ScheduleOverlap.Skip, 2, false, RunState.Scheduled)]
    [InlineData(ScheduleOverlap.CancelOther, 1, false, RunState.Scheduled)]
    public void A_retry_is_dropped_only_if_the_run_has_saved_nothing_and_blocks_the_next(
        ScheduleOverlap overlap, int maxConcurrency, bool saves, RunState state)
    {
        var lease = StartFirstRun(new SchedulePolicy { Overlap = overlap, MaxConcurrent = maxConcurrency });
        if (saves)
        {
            _cluster.SaveText(lease, state: "step 1");
        }

        FailJustBeforeNextRun(lease, "502");

        Assert.Equal(state, _cluster.GetState(lease.Seq));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(Limits.MaxErrorBytes / 3)]
    public void A_dropped_retry_is_explained_in_the_last_line_of_the_error(int characters)
    {
        var lease = StartFirstRun(new SchedulePolicy());

        FailJustBeforeNextRun(lease, new string('€', characters));

        var error = _cluster.ReadOutcome(lease.Seq).ResultOrError.Span;
        Assert.InRange(error.Length, 1, Limits.MaxErrorBytes);
        Assert.Matches(characters == 0 ? "^Not retried" : "^€+\nNot retried", Encoding.UTF8.GetString(error));
    }

    [Fact]
    public void At_level_2_a_retry_is_dropped_whatever_the_capacity()
    {
        _cluster.Dispose();
        _cluster = new KeyedEngine(FeatureLevels.Version1);
        var lease = StartFirstRun(new SchedulePolicy { MaxConcurrent = 2 });
        _cluster.SaveText(lease, state: "step 1");

        FailJustBeforeNextRun(lease, "502");

        Assert.Equal("502"u8, _cluster.ReadOutcome(lease.Seq).ResultOrError.Span);
    }

    [Fact]
    public void A_wait_for_a_job_stops_the_lateness_clock_until_its_timeout()
    {
        var lease = StartFirstRun(new SchedulePolicy { LateAfterMs = MinuteMs });
        var target = _cluster.SubmitOne(Job("")).RunSeq;
        _cluster.Apply(new SaveState(lease, 1, "a"u8.ToArray(), "")
        {
            Suspension = new Suspension([new WaitTarget(target, IsBatch: false)], 5 * MinuteMs),
        });

        _cluster.Advance(4 * MinuteMs);
        Assert.Null(Schedule.LateSinceMs);
        _cluster.Advance(MinuteMs);
        _cluster.Advance(MinuteMs - 1);
        Assert.Null(Schedule.LateSinceMs);
        _cluster.Advance(1);
        Assert.Equal(_cluster.ClockMs, Schedule.LateSinceMs);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_wait_for_delayed_children_blocks_the_schedule_and_one_for_due_children_makes_it_late(bool isDelayed)
    {
        var lease = StartFirstRun(new SchedulePolicy());
        _cluster.AwaitChildren(lease, Job("") with { DueMs = isDelayed ? DayMs : 0 });
        _cluster.Advance(PeriodMs - 1);
        Assert.Empty(ListBlocked());

        _cluster.Advance(1);

        Assert.Equal(ScheduleOutcome.SkippedOverlap, Schedule.RecentRuns[0].Outcome);
        Assert.Equal((isDelayed, !isDelayed), (ListBlocked().Count == 1, Schedule.LateSinceMs is not null));
    }

    [Fact]
    public void A_dead_run_makes_its_schedule_late_however_long_late_after_is()
    {
        var lease = StartFirstRun(new SchedulePolicy { LateAfterMs = 4 * DayMs });
        _cluster.AckLease(lease, AckType.Fail);

        _cluster.Advance(Limits.MinLateScheduleGraceMs);

        Assert.Equal(_cluster.ClockMs, Schedule.LateSinceMs);
    }

    private List<BlockedSchedule> ListBlocked()
    {
        var blocked = new List<BlockedSchedule>();
        _cluster.Engine.Schedules.ListLate(0, int.MaxValue, [], blocked);
        return blocked;
    }

    private LeaseRef StartFirstRun(SchedulePolicy policy)
    {
        var spec = new ScheduleSpec { Name = "s"u8.ToArray(), Job = Job("") with { ContentHash = 1 }, Rules = policy };
        _cluster.Apply(new PutSchedules(Namespace, [_cluster.QueueView.Name], [spec]));
        var step = new ScheduleStep(
            1, 1, Schedule.PlannedUntilMs, null,
            [.. new[] { PeriodMs, 2 * PeriodMs }.Select(ms => new PlannedOccurrence(ms, ms, OccurrenceKind.OnTime))],
            IsLast: false);
        _cluster.Apply(new PlanOccurrences([step with { Job = spec.Job with { Id = spec.Name } }]));
        _cluster.Advance(PeriodMs - _cluster.ClockMs);
        return Assert.Single(_cluster.LeaseResumable());
    }

    private void FailJustBeforeNextRun(LeaseRef lease, string error)
    {
        _cluster.Advance(PeriodMs - 1);
        AckItem[] items = [new(lease.Seq, lease.Token, AckType.Retry, Encoding.UTF8.GetBytes(error))];
        _cluster.Apply(new AckRuns(_cluster.GetRun(lease.Seq).SessionNumber, FencingToken.None, 0, default, items));
    }
}
