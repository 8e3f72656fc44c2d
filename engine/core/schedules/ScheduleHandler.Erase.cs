namespace Sched.Engine;

/// <summary>Erases schedule definitions.</summary>
internal sealed partial class ScheduleHandler
{
    /// <summary>
    /// Removes a revision and the changes of its schedule up to the one that ended it. If it is the current revision,
    /// this deletes the schedule first, regardless of the work budget, and returns true.
    /// </summary>
    public bool EraseRevision(in JobRecord revision)
    {
        var name = JobIds.ComputeKeyHash(entry.HashKey, revision.NamespaceId, revision.Id.Span);
        var isCurrent = schedules.TryGetSlotByName(name, out var slot) && schedules[slot].Revision == revision.Seq;
        for (var isLeft = isCurrent; isLeft;)
        {
            isLeft = Delete(slot, cancelsAll: false, new ChangeAuthor("")).Code == ResultCode.Partial;
        }

        changeLog.RemoveRevision(name, revision.Seq);
        return isCurrent;
    }
}
