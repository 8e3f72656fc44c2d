using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Tests how cluster time advances when leaders and clocks change.</summary>
public sealed class ClusterTimeTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new();

    public void Dispose() => _leader.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void A_leader_with_a_wrong_clock_continues_from_its_predecessors_time(int sign)
    {
        _leader.Time.WallOffset = sign * TimeSpan.FromHours(1);
        _leader.ChangeTerm();
        FixedDurationWorker worker = null!;
        _leader.Run(async () =>
        {
            worker = await _leader.OpenAsync("default", "mail", slots: 3, prefetch: 0, TimeSpan.FromMilliseconds(1));
            await _leader.SubmitAsync("default", "mail", 2, delayMs: 60_000);
            await _leader.SubmitAsync("default", "mail", 1, delayMs: 1_000);
            await _leader.PauseAsync(TimeSpan.FromSeconds(10));
        });
        Assert.Single(worker.Started);
    }

    [Fact]
    public void Time_that_is_behind_steps_forward_immediately()
    {
        FixedDurationWorker worker = null!;
        _leader.Run(async () =>
        {
            worker = await _leader.OpenAsync("default", "mail", slots: 3, prefetch: 0, TimeSpan.FromSeconds(20));
            await _leader.SubmitAsync("default", "mail", 1);
            await _leader.SubmitAsync("default", "mail", 1, delayMs: 3_000_000);
            await _leader.PauseAsync(TimeSpan.FromSeconds(1));
        });
        Assert.Single(worker.Started);

        _leader.SteerClock(TimeSpan.FromHours(1));
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(2, worker.Started.Count);
    }

    [Fact]
    public void A_clock_change_during_a_time_step_does_not_expire_leases()
    {
        FixedDurationWorker worker = null!;
        _leader.Run(async () =>
        {
            var rules = RunPolicy.Unset with { RunTimeoutMs = 60_000 };
            await _leader.Runtime.ProposeAsync("test", new PutQueue(JobEngine.DefaultNamespace, "mail", rules));
            worker = await _leader.OpenAsync("default", "mail", slots: 3, prefetch: 0, TimeSpan.FromSeconds(20));
            await _leader.SubmitAsync("default", "mail", 1);
            await _leader.PauseAsync(TimeSpan.FromSeconds(1));
        });
        _leader.SteerClock(TimeSpan.FromSeconds(10));
        _leader.SteerClock(TimeSpan.FromHours(1));
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(30)));
        Assert.Single(worker.Started);
        Assert.Equal(0, _leader.Read(static engine => engine.Runs.LiveCount));
    }

    [Fact]
    public void Time_that_is_ahead_runs_at_half_speed()
    {
        _leader.SteerClock(TimeSpan.FromMinutes(-5));
        FixedDurationWorker worker = null!;
        _leader.Run(async () =>
        {
            worker = await _leader.OpenAsync("default", "mail", slots: 3, prefetch: 0, TimeSpan.FromMilliseconds(1));
            await _leader.SubmitAsync("default", "mail", 1, delayMs: 10_000);
            await _leader.PauseAsync(TimeSpan.FromSeconds(19));
        });
        Assert.Empty(worker.Started);
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(2)));
        Assert.Single(worker.Started);
    }

    // Cluster time was ahead, and the previous leader slowed it down to correct that. Its last time report to the
    // followers predates the correction.
    [Fact]
    public void A_new_leader_does_not_continue_from_a_stale_time_that_is_ahead_of_the_clocks()
    {
        var stale = _leader.Runtime.CurrentClusterTime!;
        _leader.Runtime.ReceiveClusterTime(
            stale with { Term = stale.Term + 1, OffsetTicks = stale.OffsetTicks + TimeSpan.TicksPerSecond });
        _leader.ChangeTerm();

        var nowMs = _leader.Read(static engine => engine.EpochUnixMs) + _leader.Runtime.NowMs;
        Assert.InRange(nowMs - _leader.Time.GetUtcNow().ToUnixTimeMilliseconds(), -1, 0);
    }

    // After a long outage, cluster time lags for a minute before it jumps to the members' wall clocks. A job submitted
    // in that minute must still wait for its full delay.
    [Fact]
    public void A_delay_is_based_on_the_member_clocks_before_the_cluster_follows_them()
    {
        var outage = TimeSpan.FromHours(8);
        _leader.ClocksAhead = outage;
        _leader.ChangeTerm();
        FixedDurationWorker worker = null!;
        _leader.Run(async () =>
        {
            worker = await _leader.OpenAsync("default", "mail", slots: 3, prefetch: 0, TimeSpan.FromMilliseconds(1));
            await _leader.SubmitAsync("default", "mail", 1);
            await _leader.SubmitAsync("default", "mail", 1, delayMs: 30_000);
            await _leader.PauseAsync(TimeSpan.FromSeconds(10));
        });
        _leader.SteerClock(outage);
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(19)));
        Assert.Single(worker.Started);

        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(2)));
        Assert.Equal(2, worker.Started.Count);
    }

    [Theory]
    [InlineData(900, 0)]
    [InlineData(60_000, 0)]
    [InlineData(900, 500)]
    [InlineData(60_000, 900)]
    public void A_snooze_is_not_cut_short_by_a_forward_jump(int lagMs, int spreadMs)
    {
        _leader.ClocksAhead = TimeSpan.FromMilliseconds(lagMs);
        _leader.ClockSpread = TimeSpan.FromMilliseconds(spreadMs);
        _leader.ChangeTerm();
        FixedDurationWorker worker = null!;
        _leader.Run(async () =>
        {
            worker = await _leader.OpenAsync(
                "default", "mail", slots: 1, prefetch: 0, TimeSpan.FromMilliseconds(1), ackOf: _ => AckType.Snooze);
            await _leader.SubmitAsync("default", "mail", 1);
            await _leader.PauseAsync(TimeSpan.FromMilliseconds(50));
        });
        _leader.SteerClock(TimeSpan.FromMilliseconds(Math.Max(lagMs + spreadMs, 1_050)));
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(3)));

        Assert.InRange((worker.Starts[1].At - worker.Starts[0].At).TotalMilliseconds, 840, 1_100);
    }

    [Fact]
    public void Snoozes_before_during_and_after_a_forward_jump_keep_their_length()
    {
        const int Jobs = 200;
        _leader.ClocksAhead = TimeSpan.FromMinutes(5);
        _leader.ChangeTerm();
        FixedDurationWorker worker = null!;
        _leader.Run(async () =>
        {
            worker = await _leader.OpenAsync(
                "default", "mail", slots: 20, prefetch: 20, TimeSpan.FromMilliseconds(1), ackOf: _ => AckType.Snooze);
            await _leader.SubmitAsync("default", "mail", Jobs);
            while (worker.Starts.Count < Jobs / 2)
            {
                await _leader.PauseAsync(TimeSpan.FromMilliseconds(1));
            }
        });
        Assert.InRange(worker.Starts.Count, Jobs / 2, Jobs - 1);
        _leader.SteerClock(_leader.ClocksAhead);
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(1.5)));

        var startsByJob = worker.Starts.GroupBy(static start => start.Seq, static start => start.At).ToArray();
        Assert.Equal(Jobs, startsByJob.Length);
        Assert.All(startsByJob, static starts => Assert.InRange(
            (starts.ElementAtOrDefault(1) - starts.First()).TotalMilliseconds, 1_000, 1_100));
    }

    [Theory]
    [InlineData(BulkKind.Requeue, BulkState.Stopped, 0)]
    [InlineData(BulkKind.StartOver, BulkState.Stopped, 0)]
    [InlineData(BulkKind.Cancel, BulkState.Done, 1)]
    public void A_rewind_stops_a_bulk_requeue_even_if_its_next_step_is_ready(BulkKind kind, BulkState state, long steps)
    {
        var step = new TaskCompletionSource<BulkStep>();
        using var leader = new FaultFreeLeader(nextBulkStep: _ => step.Task);
        leader.SteerClock(TimeSpan.FromDays(1));
        leader.Rest(TimeSpan.FromSeconds(1));
        leader.Run(async () =>
        {
            var started = await leader.Runtime.ProposeAsync("test", new StartBulkOperation(
                "default", "all", new BulkAction(kind), new BulkScope("", 0, IsFailedOnly: false), default));
            await leader.PauseAsync(TimeSpan.FromSeconds(1));

            leader.Runtime.SteerClock(new ClockReading(leader.Time.WallOffsetTicks()), mayRewind: true);
            step.SetResult(new BulkStep(started.Result.ReturnValue, 1, [], default));
            await leader.PauseAsync(TimeSpan.FromSeconds(1));
        });

        var operation = leader.Read(static engine => engine.BulkOperations.RetainedOperations.Single());
        Assert.Equal(1, leader.Read(static engine => engine.Clock.RewindCount));
        Assert.Equal((state, steps), (operation.State, operation.AppliedStepCount));
    }

    [Fact]
    public void A_delay_is_rejected_until_the_term_has_a_time()
    {
        _leader.Log.Depose();
        _leader.Rest(TimeSpan.FromSeconds(1));
        _leader.Log.Elect();
        while (_leader.Runtime.Term < 0)
        {
            _leader.RunEvents(1);
        }

        _leader.Run(async () =>
        {
            Assert.False(_leader.Runtime.IsLeading);
            await Assert.ThrowsAsync<NotLeaderException>(() => _leader.SubmitAsync("default", "mail", 1, delayMs: 1));
            Assert.Single(await _leader.SubmitAsync("default", "mail", 1));
        });
    }

    [Fact]
    public void A_clock_accepted_by_an_operator_is_followed()
    {
        _leader.Run(async () =>
        {
            var accepted = _leader.Runtime.AcceptAgreedTimeAsync(
                "test", new ClockReading(_leader.Time.WallOffsetTicks() + TimeSpan.FromDays(8).Ticks));

            // Compare the clocks again before the previous correction is committed.
            _leader.Runtime.SteerClock(null);
            await accepted;
        });

        // Cluster time is counted from 366 days before bootstrap, so a jump of 8 days gives 374 days.
        Assert.InRange(_leader.Read(static engine => engine.Clock.NowMs) / 86_400_000.0, 374, 375);
        Assert.InRange(_leader.Runtime.NowMs / 86_400_000.0, 374, 375);
    }

    // Scenario: all clocks were five hours ahead and cluster time had followed them. The clocks are now corrected, so
    // the leader rewinds cluster time.
    [Fact]
    public void A_leader_failure_at_any_point_in_a_rewind_leaves_the_correct_time()
    {
        var moments = 0;
        for (var isOver = false; !isOver; moments++)
        {
            using var leader = new FaultFreeLeader();
            leader.SteerClock(TimeSpan.FromHours(5));
            leader.Run(async () =>
            {
                await leader.PauseAsync(TimeSpan.FromSeconds(1));
                await leader.SubmitAsync("default", "mail", 1, delayMs: 30_000);
            });
            var submitted = leader.Time.Elapsed;
            leader.SteerClock(TimeSpan.Zero, mayRewind: true);
            leader.RunEvents(moments);
            isOver = leader.Time.Elapsed > submitted + TimeSpan.FromSeconds(1);
            leader.ChangeTerm();
            leader.SteerClock(TimeSpan.Zero, mayRewind: true);
            FixedDurationWorker worker = null!;
            leader.Run(async () =>
            {
                worker = await leader.OpenAsync("default", "mail", slots: 3, prefetch: 0, TimeSpan.FromMilliseconds(1));
                await leader.PauseAsync(TimeSpan.FromSeconds(35));
            });

            var nowMs = leader.Read(static engine => engine.EpochUnixMs) + leader.Runtime.NowMs;
            Assert.InRange(nowMs - leader.Time.GetUtcNow().ToUnixTimeMilliseconds(), -1_000, 1_000);
            Assert.Equal(1, leader.Read(static engine => engine.Clock.RewindCount));
            var started = Assert.Single(worker.Started).Value - submitted;
            Assert.InRange(started, TimeSpan.FromSeconds(29.9), TimeSpan.FromSeconds(31));
        }

        Assert.True(moments > 5);
    }

    [Fact]
    public void A_rewind_preserves_a_delay_that_was_submitted_while_the_leader_lagged_slightly()
    {
        using var leader = new FaultFreeLeader();
        leader.SteerClock(TimeSpan.FromHours(5));
        leader.Run(() => leader.PauseAsync(TimeSpan.FromSeconds(1)));
        var ahead = TimeSpan.FromHours(5) + TimeSpan.FromMilliseconds(300);
        leader.ClocksAhead = ahead;
        leader.SteerClock(ahead);
        leader.Run(async () => await leader.SubmitAsync("default", "mail", 1, delayMs: 30_000));
        var submitted = leader.Time.Elapsed;

        leader.ClocksAhead = TimeSpan.Zero;
        leader.SteerClock(TimeSpan.Zero, mayRewind: true);
        FixedDurationWorker worker = null!;
        leader.Run(async () =>
        {
            worker = await leader.OpenAsync("default", "mail", slots: 3, prefetch: 0, TimeSpan.FromMilliseconds(1));
            await leader.PauseAsync(TimeSpan.FromSeconds(35));
        });

        var started = Assert.Single(worker.Started).Value - submitted;
        Assert.InRange(started, TimeSpan.FromSeconds(29.9), TimeSpan.FromSeconds(31));
    }

    [Fact]
    public void A_schedule_that_ran_while_the_time_was_wrong_runs_once_for_each_hour()
    {
        const long HourMs = 3_600_000;
        using var leader = new FaultFreeLeader(new PeriodicCalendar(HourMs));
        var runs = new Dictionary<long, long>();
        leader.Applied += _ => leader.Read(engine => Note(engine.Schedules.Find(1)?.RecentRuns ?? [], runs));
        leader.Run(() => leader.PutSchedulesAsync("mail", 1, ScheduleOverlap.AllowAll));
        leader.Rest(TimeSpan.FromHours(3));
        foreach (var days in (int[])[730, 30])
        {
            leader.SteerClock(TimeSpan.FromDays(days));
            leader.Rest(TimeSpan.FromHours(3));
            leader.SteerClock(TimeSpan.Zero, mayRewind: true);
            leader.Rest(TimeSpan.FromHours(3));
        }

        Assert.Equal(2, leader.Read(static engine => engine.Clock.RewindCount));
        var rightFromMs = leader.Read(static engine => engine.Clock.NowMs) - (3 * HourMs);
        leader.Rest(TimeSpan.FromDays(31));

        // While the clock was two years ahead, the missed occurrence ran late and three more fired.
        var nowMs = leader.Read(static engine => engine.Clock.NowMs);
        var ahead = runs.Keys.Where(fireTimeMs => fireTimeMs > nowMs).ToList();
        Assert.InRange(ahead.Count, 3, 4);
        Assert.All(ahead, fireTimeMs => Assert.InRange(fireTimeMs - nowMs, 690 * 24 * HourMs, 730 * 24 * HourMs));
        var hours = runs.Keys.Except(ahead).Where(fireTimeMs => fireTimeMs > rightFromMs).Order().ToList();
        Assert.Equal((nowMs / HourMs) - (rightFromMs / HourMs), hours.Count);
        Assert.All(hours.Zip(hours.Skip(1)), static pair => Assert.Equal(pair.First + HourMs, pair.Second));
    }

    [Fact]
    public void An_idle_cluster_writes_the_time_once_a_minute()
    {
        var entries = 0;
        _leader.Applied += _ => entries++;
        _leader.Rest(TimeSpan.FromMinutes(3.5));
        Assert.Equal(3, entries);
    }

    // Records the run of each occurrence, and asserts that no occurrence has two runs.
    private static bool Note(IReadOnlyList<OccurrenceEntry> history, Dictionary<long, long> runs)
    {
        foreach (var line in history.Where(static line => line.RunSeq > 0))
        {
            runs.TryAdd(line.FirstFireTimeMs, line.RunSeq);
            Assert.Equal(runs[line.FirstFireTimeMs], line.RunSeq);
        }

        return true;
    }
}
