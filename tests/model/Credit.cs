using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// How many jobs and payload bytes a session may still receive in one grant. If the session has a free handler slot,
/// the first run always fits, whatever its size. Some runs cannot be prefetched and fit only if there is a free slot.
/// </summary>
internal sealed class Credit
{
    private readonly bool _hasFreeSlot;
    private readonly bool _enforcesStartDeadlines;
    private long _jobs;
    private long _slots;
    private long _bytes;
    private bool _isFirst = true;

    public Credit(GrantLeases grant, ModelSession session, bool enforcesStartDeadlines)
    {
        _enforcesStartDeadlines = enforcesStartDeadlines;
        var leased = session.Leased.Count;
        var capacity = Math.Min(Limits.MaxRunsPerGrant, Limits.MaxLeasesPerSession - leased);
        _jobs = Math.Min(Math.Max(0, grant.WindowJobs) - leased, capacity);
        _slots = Math.Min(Math.Max(0, grant.Slots) - leased, capacity);
        _bytes = Math.Min(grant.WindowBytes - session.LeasedBytes, Limits.MaxBytesPerGrant);
        _hasFreeSlot = _slots > 0;
    }

    /// <summary>True if any run may be granted, regardless of its size and options.</summary>
    public bool HasFreeSlot => _isFirst && _hasFreeSlot;

    public bool Fits(ModelRun run) =>
        ((_isFirst && _hasFreeSlot) || (_jobs > 0 && run.Bytes <= _bytes)) && (_slots > 0 || !NeedsSlot(run));

    public void Charge(ModelRun run)
    {
        if (!Fits(run))
        {
            throw new ModelMismatchException(
                $"{run} of {run.Bytes} bytes was granted; {_jobs} jobs, {_slots} slots, {_bytes} bytes were left.");
        }

        _isFirst = false;
        _jobs--;
        _slots--;
        _bytes -= run.Bytes;
    }

    /// <summary>
    /// True if the run must not be prefetched, so that it can be granted only to a session with a free handler slot.
    /// </summary>
    public bool NeedsSlot(ModelRun run) =>
        run.IsAtMostOnce || run.Policy.MaxAttempts == 1
        || (_enforcesStartDeadlines && run.IsTooLateToStart(long.MaxValue))
        || run.Queue.Limits.WholeQueue.Rate.IsSet || run.Queue.LimitOf(run.Key).Rate.IsSet;
}
