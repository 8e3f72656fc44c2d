using Sched.Wheel;

namespace Sched.Engine;

/// <summary>
/// The schedules whose next occurrences the leader must plan. The list is part of the replicated state, so a new leader
/// continues where the previous leader stopped.
/// </summary>
internal sealed class UnplannedSchedules(ApplyContext entry) : IDisposable
{
    // The schedules that need planning, indexed by how many armed occurrences they have (0 or 1).
    private readonly SeqBits[] _byArmed = [new(), new()];

    /// <summary>The next listed schedule with this number of armed occurrences; 0 if there is none.</summary>
    public long Next(int armed, long afterSeq) => _byArmed[armed].Next(afterSeq);

    /// <summary>Adds a schedule to the list if it needs more occurrences, and removes it otherwise.</summary>
    public void Update(ref ScheduleRow row)
    {
        var list = row.NeedsOccurrences ? row.Armed : -1;
        if (list == row.UnplannedList)
        {
            return;
        }

        if (row.UnplannedList >= 0)
        {
            _byArmed[row.UnplannedList].Clear(row.Seq);
        }

        if (list >= 0)
        {
            _byArmed[list].Set(row.Seq);
            entry.Effects.NeedsOccurrences = true;
        }

        row.UnplannedList = (sbyte)list;
    }

    /// <summary>Lists a schedule that was read from a snapshot.</summary>
    public void Restore(in ScheduleRow row)
    {
        if (row.UnplannedList >= 0)
        {
            _byArmed[row.UnplannedList].Set(row.Seq);
        }
    }

    public void Dispose() => Array.ForEach(_byArmed, static schedules => schedules.Dispose());
}
