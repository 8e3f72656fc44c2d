namespace Sched.Engine;

/// <summary>
/// An upper bound on the revisions in each group of slots of the schedule table, so that a reader finds the changed
/// schedules without visiting all rows. It is derived from the rows, and no command reads it.
/// </summary>
internal sealed class NewestRevisions
{
    public const int SlotsPerGroup = 128;

    private readonly List<long> _revisionByGroup = [];

    public void Record(int slot, long revision)
    {
        var group = slot / SlotsPerGroup;
        while (_revisionByGroup.Count <= group)
        {
            _revisionByGroup.Add(0);
        }

        _revisionByGroup[group] = Math.Max(_revisionByGroup[group], revision);
    }

    /// <summary>The first slot from this one on whose group may have a newer revision; -1 for none.</summary>
    public int FindSlotNewerThan(long revision, int fromSlot)
    {
        for (var group = fromSlot / SlotsPerGroup; group < _revisionByGroup.Count; group++)
        {
            if (_revisionByGroup[group] > revision)
            {
                return Math.Max(fromSlot, group * SlotsPerGroup);
            }
        }

        return -1;
    }
}
