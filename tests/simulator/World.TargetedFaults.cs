using Sched.Engine;
using Sched.Tests.Checker;
using Sched.Tests.Simulator.Actors;
using Sched.Tests.Simulator.Clock;
using Sched.Tests.Simulator.Plan;
using Sched.Wire.Format;

namespace Sched.Tests.Simulator;

/// <content>
/// Crashes the leader just after a schedule fires, while its next runs are being planned. Random faults would rarely
/// hit this short window.
/// </content>
internal sealed partial class World
{
    private const long MaxHuntFor = 8 * Timeline.Millisecond;

    private const long MaxZoneWalk = 3 * Timeline.Second;

    private long _occurrencesSeen;

    private void TargetedFaults(long firedAt)
    {
        var random = new SeededRandom(Options.Seed, $"instant {++_occurrencesSeen}");
        if (_isHealed || !random.Happens(Options.HuntsPerMille, 1_000))
        {
            return;
        }

        var wait = random.Happens(1, 4) ? 0 : random.Between(0, MaxHuntFor);
        Timeline.After(wait, () =>
        {
            if (!_isHealed && Raft.Leader >= 0)
            {
                CountMoment(firedAt);
                CrashLeader(random);
            }
        });
    }

    // In some runs, installs new time zone data, and then usually crashes the leader while it is recomputing the
    // schedules' next runs.
    private void PlanZones()
    {
        var random = new SeededRandom(Options.Seed, "zones");
        if (!Options.HasSchedules || !random.Happens(1, 2))
        {
            return;
        }

        var installer = new ClientActor(this, NewProcess("installer", 0));
        var wait = random.Between(0, Options.SafetyMs * Timeline.Millisecond);
        installer.Process.After(wait, () => installer.InstallTimeZoneData(() =>
        {
            Counts.ZoneInstalls++;
            if (!_isHealed && random.Happens(3, 4))
            {
                Timeline.After(random.Between(0, MaxHuntFor), () => CrashLeader(random));
            }
        }));
    }

    // Deletes the schedules. If time zone data was installed, first waits for the leader to replan their occurrences.
    private void EndSchedules()
    {
        Timeline.After(Counts.ZoneInstalls > 0 ? MaxZoneWalk : 0, () =>
        {
            if (Counts.ZoneInstalls > 0 && Raft.Leader >= 0 && _nodes[Raft.Leader] is { Runtime.IsLeading: true } leader
                && leader.HasOutdatedOccurrences)
            {
                Fail(new PropertyViolationException("zones", "Occurrences that were found with older zone data stay."));
            }

            new ClientActor(this, NewProcess("scheduler", 0)).EndSchedules();
        });
    }

    private void CrashLeader(SeededRandom random)
    {
        var atMs = (int)(Timeline.Now / Timeline.Millisecond);
        Happen(new Fault(atMs, FaultKind.CrashNode, 0, (int)random.Between(50, 800)));
    }

    // Records the stage of the occurrence plan at the time of the crash: not yet proposed, not yet committed, or not
    // yet applied on all nodes.
    private void CountMoment(long firedAt)
    {
        var disk = Raft.Disks[Raft.Leader];
        var commit = Raft.LogOf(Raft.Leader)?.Commit ?? 0;
        for (var index = Math.Max(firedAt, disk.BaseIndex) + 1; index <= disk.LastIndex; index++)
        {
            if (disk.EntryAt(index).Bytes is { } bytes
                && Array.Exists(EntryReader.Read(bytes).Commands, static each => each is PlanOccurrences))
            {
                Counts.KilledUncommitted += index > commit ? 1 : 0;
                Counts.KilledUnapplied += index <= commit ? 1 : 0;
                return;
            }
        }

        Counts.KilledUnproposed++;
    }
}
