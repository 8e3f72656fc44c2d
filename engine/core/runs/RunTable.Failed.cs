namespace Sched.Engine;

/// <summary>
/// The list of live runs whose last attempt failed, linked through their rows in order of failure. Most of these runs
/// are waiting for a retry. A run stays in the list until an attempt succeeds, or until the run finishes or is
/// requeued.
/// </summary>
internal sealed partial class RunTable
{
    // A failure ID is a timestamp followed by this many counter bits, which allows a million failures per millisecond.
    private const int FailureCounterBits = 20;

    /// <summary>The slot of the run that failed most recently; -1 if the list is empty.</summary>
    public int NewestFailedSlot { get; private set; } = -1;

    public int OldestFailedSlot { get; private set; } = -1;

    /// <summary>The lowest failure ID for a given time. Failure IDs are unique and increasing.</summary>
    public static long GetMinFailureIdAtTime(long timeMs) =>
        Math.Clamp(timeMs, 1, Limits.MaxDueMs) << FailureCounterBits;

    /// <summary>Extracts the timestamp from a failure ID.</summary>
    public static long GetFailureTimeMs(long failure) => failure >> FailureCounterBits;

    /// <summary>Records a failed attempt. Returns true if the run was not already marked as failed.</summary>
    public bool MarkFailed(int slot)
    {
        var isNew = !UnmarkFailed(slot);
        var failure = GetMinFailureIdAtTime(_applyContext.ClockMs);
        ref var row = ref _rows[slot];
        row.OlderFailedSlot = NewestFailedSlot;
        if (NewestFailedSlot >= 0)
        {
            failure = Math.Max(failure, _rows.GetReadOnly(NewestFailedSlot).FailureId + 1);
            _rows[NewestFailedSlot].NewerFailedSlot = slot;
        }
        else
        {
            OldestFailedSlot = slot;
        }

        NewestFailedSlot = slot;
        ref var changed = ref EditRow(slot);
        changed.FailureId = failure;
        return isNew;
    }

    /// <summary>Removes a run from the failed list. Returns whether it was in the list.</summary>
    public bool UnmarkFailed(int slot)
    {
        if (_rows.GetReadOnly(slot).FailureId == 0)
        {
            return false;
        }

        ref var row = ref _rows[slot];
        if (row.NewerFailedSlot >= 0)
        {
            _rows[row.NewerFailedSlot].OlderFailedSlot = row.OlderFailedSlot;
        }
        else
        {
            NewestFailedSlot = row.OlderFailedSlot;
        }

        if (row.OlderFailedSlot >= 0)
        {
            _rows[row.OlderFailedSlot].NewerFailedSlot = row.NewerFailedSlot;
        }
        else
        {
            OldestFailedSlot = row.NewerFailedSlot;
        }

        row.NewerFailedSlot = row.OlderFailedSlot = -1;
        ref var changed = ref EditRow(slot);
        changed.FailureId = 0;
        return true;
    }
}

/// <summary>A cursor into the list of failed runs.</summary>
/// <param name="RunSeq">The run at the cursor; 0 for the start of the list.</param>
/// <param name="FailureId">The run's failure ID.</param>
/// <param name="StartFailureId">The failure ID to start listing from.</param>
public readonly record struct FailedRunCursor(long RunSeq, long FailureId, long StartFailureId)
{
    /// <summary>When the run failed.</summary>
    public long FailedAtMs => RunTable.GetFailureTimeMs(FailureId);

    /// <summary>A cursor at the first failure since a time, for listing oldest first.</summary>
    public static FailedRunCursor CreateSince(long timeMs) => new(0, 0, RunTable.GetMinFailureIdAtTime(timeMs));

    /// <summary>A cursor at the last failure before a time, for listing newest first.</summary>
    public static FailedRunCursor CreateBefore(long timeMs) => new(0, 0, RunTable.GetMinFailureIdAtTime(timeMs) - 1);
}
