namespace Sched.Engine;

/// <summary>Queries live runs.</summary>
public sealed class RunQueries
{
    private readonly IJobStore _store;
    private readonly RunTable _runs;
    private readonly RunLookup _runLookup;

    internal RunQueries(IJobStore store, RunTable runs, RunLookup lookup) =>
        (_store, _runs, _runLookup) = (store, runs, lookup);

    public long LiveCount => _runs.LiveSeqs.Count;

    /// <summary>The newest sequence number of a job, a batch or a schedule change.</summary>
    public long LastSeq => _runs.LastSeq;

    public bool IsLive(long seq) => _runs.IsLive(seq);

    /// <summary>
    /// Returns the sequence number of the first live run after the given number, or 0 if there is none. The argument
    /// may be unvalidated client input.
    /// </summary>
    public long FindNextLiveSeq(long afterSeq) => _runs.FindNextLiveSeq(afterSeq);

    /// <summary>The queue and key tag of a live run that has a fairness key; otherwise zeros.</summary>
    public (uint Queue, int Tag) GetKeyTag(long seq) => !_runs.TryGetOptionSlot(seq, out var optionSlot)
        ? default
        : (_runs.TryGetSlot(seq, out var slot)
            ? _runs.PeekRow(slot).QueueId
            : _runs.OptionRows[optionSlot].Options.OriginalQueueId, _runs.GetKeyTag(seq));

    /// <summary>Returns the live run for a job record. Its state is None if the run is not live.</summary>
    public RunView GetView(in JobRecord job) => _runLookup.GetView(in job);

    /// <summary>
    /// Finds a live run by sequence number. Reads the store, so limit how often a client can cause a call.
    /// </summary>
    public RunView? Find(long seq)
    {
        if (!IsLive(seq))
        {
            return null;
        }

        var job = new JobRecord[1];
        _store.ReadJobs([seq], job);
        return GetView(in job[0]);
    }

    /// <summary>
    /// Finds a live run that has been leased at least once; null for other runs. Does not read the store.
    /// </summary>
    public RunView? FindStartedRun(long seq) => _runLookup.FindStartedRun(seq);

    /// <summary>Lists live runs that have failed several times, most recent failure first.</summary>
    /// <param name="minAttempts">Lists only runs with at least this many attempts.</param>
    /// <param name="maxScanned">How many failed runs to scan.</param>
    /// <param name="into">Receives the runs and their queues.</param>
    public void ListRepeatedlyFailing(
        int minAttempts, int maxScanned, List<(long Seq, uint Queue, long FailedMs)> into)
    {
        for (var slot = _runs.NewestFailedSlot; slot >= 0 && maxScanned > 0; maxScanned--)
        {
            ref readonly var row = ref _runs.PeekRow(slot);
            if (row.AttemptCount >= minAttempts)
            {
                into.Add((row.Seq, row.QueueId, RunTable.GetFailureTimeMs(row.FailureId)));
            }

            slot = row.OlderFailedSlot;
        }
    }

    /// <summary>Lists live runs whose last attempt failed, in the order of their failures.</summary>
    /// <param name="from">The position to start at.</param>
    /// <param name="isOldestFirst">Whether the oldest failure comes first.</param>
    /// <param name="maxScanned">How many runs to scan.</param>
    /// <param name="maxListed">How many runs to list.</param>
    /// <param name="filter">Filters runs by queue and state.</param>
    /// <param name="into">Receives the cursors of the runs.</param>
    /// <returns>The next cursor; null at the end.</returns>
    public FailedRunCursor? ListFailed(
        FailedRunCursor from,
        bool isOldestFirst,
        int maxScanned,
        int maxListed,
        Func<uint, RunState, bool> filter,
        List<FailedRunCursor> into)
    {
        // If the cursor's run has left the list or failed again, its links no longer mark the position, so rescan the
        // list from the start.
        if (!_runs.TryGetSlot(from.RunSeq, out var slot) || _runs.PeekRow(slot).FailureId != from.FailureId)
        {
            slot = isOldestFirst ? _runs.OldestFailedSlot : _runs.NewestFailedSlot;
        }

        for (var start = from.StartFailureId; slot >= 0; maxScanned--)
        {
            ref readonly var row = ref _runs.PeekRow(slot);
            var hasStarted = isOldestFirst ? row.FailureId >= start : row.FailureId <= start;
            start = hasStarted ? row.FailureId : start;
            var cursor = new FailedRunCursor(row.Seq, row.FailureId, start);
            if (maxScanned == 0 || into.Count == maxListed)
            {
                return cursor;
            }

            if (hasStarted && filter(row.QueueId, row.State))
            {
                into.Add(cursor);
            }

            slot = isOldestFirst ? row.NewerFailedSlot : row.OlderFailedSlot;
        }

        return null;
    }
}
