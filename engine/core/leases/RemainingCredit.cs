namespace Sched.Engine;

/// <summary>
/// How many more runs and payload bytes a session may lease in one grant command. The first run is exempt from the byte
/// limit, so that an oversized payload can still be delivered.
/// </summary>
internal struct RemainingCredit
{
    private readonly bool _hasFreeSlot;
    private long _bytesLeft;
    private bool _isFirstRun;

    public RemainingCredit(GrantLeases grant, SessionState session)
    {
        var capacity = Math.Min(Limits.MaxRunsPerGrant, Limits.MaxLeasesPerSession - session.LeasedCount);
        var slots = Math.Max(0, grant.Slots);
        var window = Math.Max(0, session.IsPrefetchSuspended ? Math.Min(slots, grant.WindowJobs) : grant.WindowJobs);
        JobsLeft = Math.Min(window - session.LeasedCount, capacity);
        FreeWorkerSlots = Math.Min(slots - session.LeasedCount, capacity);
        _bytesLeft = Math.Min(Math.Max(0, grant.WindowBytes) - session.LeasedBytes, Limits.MaxBytesPerGrant);
        _hasFreeSlot = FreeWorkerSlots > 0;
        _isFirstRun = true;
    }

    public int JobsLeft { get; private set; }

    /// <summary>Free worker slots: how many more runs could start immediately.</summary>
    public int FreeWorkerSlots { get; private set; }

    public bool TryChargeRun(long bytes)
    {
        var fits = (_isFirstRun && _hasFreeSlot) || (JobsLeft > 0 && bytes <= _bytesLeft);
        if (!fits)
        {
            return false;
        }

        _isFirstRun = false;
        JobsLeft--;
        FreeWorkerSlots--;
        _bytesLeft -= bytes;
        return true;
    }
}
