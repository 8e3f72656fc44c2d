namespace Sched.Engine;

/// <summary>Queries live runs.</summary>
public sealed class RunQueries
{
    private readonly IJobStore _store;
    private readonly RunTable _runs;
    private readonly RunLookup _lookup;

    internal RunQueries(IJobStore store, RunTable runs, RunLookup lookup) =>
        (_store, _runs, _lookup) = (store, runs, lookup);

    public long LiveCount => _runs.Live.Count;

    /// <summary>The newest sequence number of a job, a batch or a schedule change.</summary>
    public long LastSeq => _runs.LastSeq;

    public bool IsLive(long seq) => _runs.IsLive(seq);

    /// <summary>
    /// Returns the sequence number of the first live run after the given number, or 0 if there is none. The argument
    /// may be unvalidated client input.
    /// </summary>
    public long NextLive(long afterSeq) => _runs.NextLive(afterSeq);

    /// <summary>Returns the live run for a job record. Its state is None if the run is not live.</summary>
    public RunView ViewOf(in JobRecord job) => _lookup.ViewOf(in job);

    /// <summary>
    /// Finds a live run by sequence number. Reads the store, so use it only for tests and diagnostics.
    /// </summary>
    public RunView? Find(long seq)
    {
        if (!IsLive(seq))
        {
            return null;
        }

        var job = new JobRecord[1];
        _store.ReadJobs([seq], job);
        return ViewOf(in job[0]);
    }

    /// <summary>
    /// Finds a live run that has been leased at least once; null for other runs. Does not read the store.
    /// </summary>
    public RunView? FindStarted(long seq) => _lookup.FindStarted(seq);

    /// <summary>Lists live runs that have failed several times, most recent failure first.</summary>
    /// <param name="attemptsMin">Lists only runs with at least this many attempts.</param>
    /// <param name="scanMax">How many failed runs to scan.</param>
    /// <param name="into">Receives the runs and their queues.</param>
    public void ListRepeatedlyFailing(
        int attemptsMin, int scanMax, List<(long Seq, uint Queue, long FailedMs)> into)
    {
        for (var slot = _runs.NewestFailed; slot >= 0 && scanMax > 0; scanMax--)
        {
            ref readonly var row = ref _runs.Peek(slot);
            if (row.Attempts >= attemptsMin)
            {
                into.Add((row.Seq, row.Queue, RunTable.TimeOf(row.Failure)));
            }

            slot = row.OlderFailed;
        }
    }

    /// <summary>Lists live runs whose last attempt failed, in the order of their failures.</summary>
    /// <param name="from">The position to start at.</param>
    /// <param name="isOldestFirst">Whether the oldest failure comes first.</param>
    /// <param name="scanMax">How many runs to scan.</param>
    /// <param name="listedMax">How many runs to list.</param>
    /// <param name="filter">Filters runs by queue and state.</param>
    /// <param name="into">Receives the cursors of the runs.</param>
    /// <returns>The next cursor; null at the end.</returns>
    public FailedCursor? ListFailed(
        FailedCursor from,
        bool isOldestFirst,
        int scanMax,
        int listedMax,
        Func<uint, RunState, bool> filter,
        List<FailedCursor> into)
    {
        // If the cursor's run has left the list or failed again, its links no longer mark the position, so rescan the
        // list from the start.
        if (!_runs.TryGetSlot(from.Seq, out var slot) || _runs.Peek(slot).Failure != from.Failure)
        {
            slot = isOldestFirst ? _runs.OldestFailed : _runs.NewestFailed;
        }

        for (var start = from.Start; slot >= 0; scanMax--)
        {
            ref readonly var row = ref _runs.Peek(slot);
            var hasStarted = isOldestFirst ? row.Failure >= start : row.Failure <= start;
            start = hasStarted ? row.Failure : start;
            var cursor = new FailedCursor(row.Seq, row.Failure, start);
            if (scanMax == 0 || into.Count == listedMax)
            {
                return cursor;
            }

            if (hasStarted && filter(row.Queue, row.State))
            {
                into.Add(cursor);
            }

            slot = isOldestFirst ? row.NewerFailed : row.OlderFailed;
        }

        return null;
    }
}
