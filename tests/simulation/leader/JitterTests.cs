using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Tests 1,000 schedules that fire on the hour with an hour of jitter.</summary>
public sealed class JitterTests : IDisposable
{
    private const int Schedules = 1_000;

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly byte[][] Names = [.. Enumerable.Range(1, Schedules).Select(BitConverter.GetBytes)];

    private readonly FaultFreeLeader _leader = new(new PeriodicCalendar(3_600_000));

    public JitterTests()
    {
        // Advance to half past the hour, when about half of the schedules have reached their jittered fire time.
        Propose(Put(version: 1));
        _leader.Rest(90 * Minute);
        Assert.InRange(Fired(), Schedules * 4 / 10, Schedules * 6 / 10);
    }

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void A_paused_schedule_does_not_run()
    {
        var before = Fired();

        Propose(Change(ScheduleChange.Pause));
        _leader.Rest(180 * Minute);

        Assert.Equal(before, Fired());
    }

    [Fact]
    public void A_deleted_schedule_does_not_run()
    {
        Propose(Change(ScheduleChange.Delete));
        _leader.Rest(180 * Minute);

        Assert.Equal(0, _leader.Read(static engine => engine.Runs.LiveCount));
    }

    [Fact]
    public void An_updated_schedule_still_runs_once_in_the_current_hour()
    {
        Propose(Put(version: 2));
        _leader.Rest(29 * Minute);

        Assert.All(
            _leader.Schedules(),
            static schedule => Assert.Equal(1, schedule.CountsByOutcome.Sum() + schedule.WaitingOccurrenceCount));
        Assert.InRange(Fired(), Schedules * 95 / 100, Schedules);
    }

    [Fact]
    public void Missed_runs_do_not_all_start_together_after_an_outage()
    {
        _leader.Log.Depose();
        _ = _leader.PauseAsync(180 * Minute);
        _leader.Rest(180 * Minute);
        var before = Fired();
        _leader.Log.Elect();

        var most = 0;
        for (var minute = 0; minute < 30; minute++)
        {
            _leader.Rest(Minute);
            var now = Fired();
            most = Math.Max(most, now - before);
            before = now;
        }

        Assert.InRange(most, 20, Schedules / 5);
        Assert.Equal(Schedules, _leader.Schedules().Count(static schedule => schedule.CountsByOutcome.Sum() > 3));
    }

    private static PutSchedules Put(ulong version) => new(JobEngine.DefaultNamespace, ["q"], [
        .. Names.Select(name => new ScheduleSpec
        {
            Name = name,
            Job = new NewJob { ContentHash = version },
            Rules = new SchedulePolicy { JitterMs = 3_600_000, Overlap = ScheduleOverlap.AllowAll },
        }),
    ]);

    private static ChangeSchedules Change(ScheduleChange change) => new(
        JobEngine.DefaultNamespace, [.. Names.Select(static name => (ReadOnlyMemory<byte>)name)], change);

    private int Fired() => (int)_leader.Schedules().Sum(static schedule =>
        schedule.CountsByOutcome.Count == 0 ? 0
            : schedule.CountsByOutcome[(int)ScheduleOutcome.Fired]
                + schedule.CountsByOutcome[(int)ScheduleOutcome.FiredLate]);

    private void Propose(Command command) => _leader.Run(async () =>
    {
        var applied = await _leader.Runtime.ProposeAsync("test", command);
        Assert.All(applied.Result.Items, static item => Assert.Equal(ResultCode.Done, item.Code));
    });
}
