using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The schedules whose next occurrences the leader must plan. The list is part of the replicated state, so a new leader
/// continues where the previous leader stopped.
/// </summary>
internal sealed class UnplannedSchedules(ApplyContext entry) : IDisposable
{
    // The schedules that need planning, indexed by how many armed occurrences they have (0 or 1).
    private readonly SeqBits[] _idsByArmedCount = [new(), new()];

    /// <summary>The next listed schedule with this number of armed occurrences; 0 if there is none.</summary>
    public long FindNextScheduleId(int armedCount, long afterSeq) => _idsByArmedCount[armedCount].Next(afterSeq);

    /// <summary>Adds a schedule to the list if it needs more occurrences, and removes it otherwise.</summary>
    public void UpdateMembership(ref ScheduleRow row)
    {
        var list = row.NeedsOccurrences ? row.ArmedCount : -1;
        if (list == row.UnplannedListIndex)
        {
            return;
        }

        if (row.UnplannedListIndex >= 0)
        {
            _idsByArmedCount[row.UnplannedListIndex].Clear(row.ScheduleId);
        }

        if (list >= 0)
        {
            _idsByArmedCount[list].Set(row.ScheduleId);
            entry.Effects.NeedsSchedulePlanning = true;
        }

        row.UnplannedListIndex = (sbyte)list;
    }

    /// <summary>Lists a schedule that was read from a snapshot.</summary>
    public void RestoreMembership(in ScheduleRow row)
    {
        if (row.UnplannedListIndex >= 0)
        {
            _idsByArmedCount[row.UnplannedListIndex].Set(row.ScheduleId);
        }
    }

    public void Dispose() => Array.ForEach(_idsByArmedCount, static schedules => schedules.Dispose());
}
