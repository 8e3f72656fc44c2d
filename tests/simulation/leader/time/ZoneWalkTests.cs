using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>
/// After a time zone data update, the leader recomputes the planned runs of all schedules. If the leader fails partway
/// through, the next leader must finish the work.
/// </summary>
public sealed class ZoneWalkTests : IDisposable
{
    private const int Schedules = 3_000;
    private const long HourMs = 3_600_000;
    private const long ShiftMs = 600_000;

    private readonly FaultFreeLeader _leader = new(new PeriodicCalendar(HourMs, ShiftMs));

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void An_installation_moves_the_occurrences_of_all_schedules()
    {
        PutSchedules();
        Assert.All(NextOccurrences(), static ms => Assert.Equal(0, ms % HourMs));

        Install("2026a");
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(20)));

        Assert.All(NextOccurrences(), static ms => Assert.Equal(ShiftMs, ms % HourMs));
    }

    [Fact]
    public void A_new_leader_continues_where_the_previous_one_stopped()
    {
        PutSchedules();
        Install("2026a");
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromMilliseconds(10)));
        var moved = NextOccurrences().Count(static ms => ms % HourMs == ShiftMs);
        Assert.InRange(moved, 1, Schedules - 1);

        _leader.ChangeTerm();
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(20)));

        Assert.All(NextOccurrences(), static ms => Assert.Equal(ShiftMs, ms % HourMs));
    }

    [Fact]
    public void A_new_leader_applies_the_data_that_another_leader_installed()
    {
        PutSchedules();

        _leader.ChangeTerm(betweenTerms: new InstallTimeZoneData("2026a", "2026a"u8.ToArray()));
        _leader.Run(() => _leader.PauseAsync(TimeSpan.FromSeconds(20)));

        Assert.All(NextOccurrences(), static ms => Assert.Equal(ShiftMs, ms % HourMs));
    }

    private void PutSchedules() => _leader.Run(async () =>
    {
        await _leader.PutSchedulesAsync("q", Schedules);
        await _leader.PauseAsync(TimeSpan.FromSeconds(20));
    });

    private void Install(string version) => _leader.Run(() =>
        _leader.Runtime.ProposeAsync("test", new InstallTimeZoneData(version, Encoding.UTF8.GetBytes(version))));

    private List<long> NextOccurrences()
    {
        var schedules = _leader.Schedules();
        Assert.Equal(Schedules, schedules.Count);
        return [.. schedules.Select(static schedule => schedule.UpcomingOccurrences[0].FireTimeMs)];
    }
}
