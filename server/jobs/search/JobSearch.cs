using System.Text;
using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// Finds jobs that match a filter: first unfinished jobs, then finished jobs. It scans the most selective job list for
/// the filter, so most searches read few non-matching jobs.
/// </summary>
internal sealed class JobSearch
{
    private readonly Replica _node;
    private readonly JobCondition _condition;
    private readonly HistoryPages _historyPages;
    private readonly IRunList? _unfinishedList;
    private readonly IRunList? _finishedList;
    private readonly List<ListedRun> _candidateRuns = [];
    private readonly Dictionary<uint, string> _workerNameBySession = [];

    /// <param name="node">The node.</param>
    /// <param name="condition">Selects the jobs.</param>
    /// <param name="cursor">The cursor to start from.</param>
    /// <param name="isOldestFirst">
    /// Whether failed and dead jobs are listed oldest first. Searches for other jobs have a fixed order.
    /// </param>
    public JobSearch(Replica node, JobCondition condition, SearchCursor cursor, bool isOldestFirst = false)
    {
        (_node, _condition) = (node, condition);
        var newestOutcome = FindNewestScheduleOutcome();
        _unfinishedList = !condition.IncludesUnfinished ? null
            : condition is { BatchId: not null, SingleUnfinishedState: RunState.Leased }
                ? new SingleStateList(node, condition, RunState.Leased)
            : condition.BatchId is not null ? new BatchJobList(node.Host, condition, isLive: true)
            : condition.RequiresFailedAttempt ? new RetryingJobList(node.Host, condition, isOldestFirst)
            : newestOutcome is not null ? new ScheduleRunList(node.Host, condition)
            : condition.ChildSeqs is not null ? new ChildList(node.Host, condition, isLive: true)
            : condition.SingleUnfinishedState is { } state ? new SingleStateList(node, condition, state)
            : new UnfinishedList(node.Host, condition);
        var pages = _historyPages = new HistoryPages(node);
        _finishedList = !condition.IncludesFinished ? null
            : condition.BatchId is not null ? new BatchJobList(node.Host, condition, isLive: false)
            : condition.FinishedMustBeDead ? new DeadList(node, pages, condition, isOldestFirst)
            : newestOutcome is { } newest && ScheduleOutcomeList.CanResumeFrom(cursor)
                ? new ScheduleOutcomeList(pages, condition, newest)
            : condition.ScheduleName.Length == 0 && ChildList.ListsFinishedJobs(condition, cursor)
                ? new ChildList(node.Host, condition, isLive: false)
            : new FinishedList(pages, condition);
        ResumeCursor = cursor;
    }

    /// <summary>Whether the search stops before corrupt jobs. By default it skips them.</summary>
    public bool StopsAtCorruption { get; init; }

    /// <summary>Set if the search has stopped because the jobs at <see cref="ResumeCursor"/> are corrupt.</summary>
    public ApiError? CorruptionError { get; private set; }

    /// <summary>The cursor to resume from; null when the search is complete.</summary>
    public SearchCursor? ResumeCursor { get; private set; }

    /// <summary>
    /// The finish time that the search has scanned back to; null while it is still scanning unfinished jobs, or if it
    /// lists children in their own order.
    /// </summary>
    public long? ScannedBackToMs { get => _finishedList is ChildList ? null : field; private set; }

    /// <summary>If set, it is told of the finished jobs that the search has not found.</summary>
    public EvictionGaps? Gaps { get; init; }

    /// <summary>The number of jobs scanned so far.</summary>
    public int ScannedCount { get; private set; }

    /// <summary>Scans the next jobs and returns the matches.</summary>
    /// <param name="maxRuns">The maximum number of jobs to scan.</param>
    public async Task<List<FoundJob>> FindNextMatchesAsync(int maxRuns)
    {
        var cursor = ResumeCursor ?? throw new InvalidOperationException("The search has ended.");
        if ((cursor.ListIndex == 0 ? _unfinishedList : _finishedList) is not { } list)
        {
            ResumeCursor = GetNextListCursor(cursor.ListIndex);
            return [];
        }

        _candidateRuns.Clear();
        var next = await list.ListNextRunsAsync(cursor, maxRuns, _candidateRuns);
        ScannedCount += _candidateRuns.Count;
        if (_candidateRuns.Count == 0 && next is not null)
        {
            // Without a record to wait for, a long scan would delay other requests.
            await _node.Scheduler.YieldAsync();
        }

        var found = await (cursor.ListIndex == 0 ? ReadUnfinishedJobsAsync() : ReadFinishedJobsAsync());
        if (StopsAtCorruption && _node.IsStoreCorrupt)
        {
            next = await StopBeforeCorruptionAsync(list, cursor, next, found);
        }

        if (Gaps is not null && next is null && list is FinishedList or ScheduleOutcomeList
            && _historyPages.MissingPage is { } missing)
        {
            await Gaps.NoteMissingPageAsync(missing);
        }

        if (cursor.ListIndex == 1 && CorruptionError is null)
        {
            ScannedBackToMs =
                found.Count > 0 ? found[^1].FinishedOrFailedAtMs : next?.SecondaryPosition ?? ScannedBackToMs;
        }

        var isPast = found.Count > 0 && list.IsPastTimeRange(found[^1].FinishedOrFailedAtMs);
        ResumeCursor = isPast ? GetNextListCursor(cursor.ListIndex) : next ?? GetNextListCursor(cursor.ListIndex);

        found.RemoveAll(job => !_condition.Matches(in job));
        if (_condition.ExcludesCommandJobs)
        {
            _node.Host.RunLocked(engine => found.RemoveAll(job => engine.Batches.CanRunStartCommandJob(job.Job.Seq)));
        }

        if (_condition.FiltersByPrefetchState)
        {
            found.RemoveAll(
                job => !_condition.MatchesPrefetchState(PrefetchedJobs.IsPrefetched(_node, job.UnfinishedRun)));
        }

        if (_condition.OnlyKeyBlockingJobs)
        {
            _node.Host.RunLocked(engine => found.RemoveAll(job => !engine.Backlogs.IsRunBlockingKey(job.Job.Seq)));
        }

        return _condition.WorkerName.Length == 0 ? found : await FilterByWorkerAsync(found);
    }

    /// <summary>The name of a session's worker, cached per search.</summary>
    public async ValueTask<string> GetWorkerNameAsync(uint session)
    {
        if (!_workerNameBySession.TryGetValue(session, out var name))
        {
            _workerNameBySession[session] = name = await JobMessageBuilder.GetWorkerNameAsync(_node, session);
        }

        return name;
    }

    private async Task<List<FoundJob>> FilterByWorkerAsync(List<FoundJob> jobs)
    {
        var found = new List<FoundJob>();
        foreach (var job in jobs)
        {
            if (await GetWorkerNameAsync(job.WorkerSessionNumber) == _condition.WorkerName)
            {
                found.Add(job);
            }
        }

        return found;
    }

    /// <summary>Rewinds the cursor to just after this job, so later jobs are scanned again.</summary>
    public void RewindCursorToAfter(in FoundJob job)
    {
        ResumeCursor = job.NextCursor ?? GetNextListCursor(job.IsUnfinished ? 0 : 1);
        ScannedBackToMs = job.IsUnfinished ? null : job.FinishedOrFailedAtMs;
    }

    // Removes the jobs that follow a corrupt job, and returns the cursor before it.
    private async Task<SearchCursor?> StopBeforeCorruptionAsync(
        IRunList list, SearchCursor cursor, SearchCursor? next, List<FoundJob> found)
    {
        if (await CorruptRuns.FindAsync(_node, _candidateRuns, found, cursor.ListIndex == 1) is { } corrupt)
        {
            var laterSeqs = _candidateRuns.Skip(corrupt.Start).Select(static run => run.Seq).ToHashSet();
            found.RemoveAll(job => laterSeqs.Contains(job.Job.Seq));
            return StopAt(corrupt.Start, corrupt.Error, _candidateRuns[corrupt.End - 1].NextCursor);
        }

        // These lists end at a history page that they cannot read, as if it had expired.
        return next is null && list is FinishedList or ScheduleOutcomeList
            && _historyPages.CorruptPage is var (page, error)
            ? StopAt(_candidateRuns.Count, error, new SearchCursor(1, OutcomePage.GetFirstOutcomeNumber(page)))
            : next;

        SearchCursor? StopAt(int position, CorruptRecordException cause, SearchCursor? after)
        {
            if (position > 0)
            {
                return _candidateRuns[position - 1].NextCursor;
            }

            CorruptionError = ApiErrors.ListCorrupt(cause.Message, after ?? GetNextListCursor(cursor.ListIndex));
            return cursor;
        }
    }

    private SearchCursor? GetNextListCursor(int list) =>
        list == 0 && _finishedList is not null ? new SearchCursor(1) : null;

    // Returns the sequence number of the schedule's newest outcome; null if the filter has no schedule or the schedule
    // was deleted. A deleted schedule's jobs are found by scanning for its name instead.
    private long? FindNewestScheduleOutcome() => _condition.ScheduleName.Length == 0 ? null : _node.Host.Read(engine =>
        engine.Schedules.Find(_condition.NamespaceId, Encoding.UTF8.GetBytes(_condition.ScheduleName)) is { } schedule
            ? engine.Schedules.GetNewestOutcomeNumber(schedule.Seq)
            : (long?)null);

    private async Task<List<FoundJob>> ReadUnfinishedJobsAsync()
    {
        var jobs = await ReadJobsAsync(_candidateRuns);
        var runs = _node.Host.Read(engine => Array.ConvertAll(jobs, job => engine.Runs.GetView(in job)));
        var found = new List<FoundJob>(jobs.Length);
        for (var i = 0; i < jobs.Length; i++)
        {
            // A job that has finished in the meantime is listed with the finished jobs.
            if (runs[i].State != RunState.None)
            {
                var failure = runs[i].FailedAtMs > 0 ? await ReadLastFailureAsync(runs[i].LastAttemptToken) : default;
                found.Add(new FoundJob(jobs[i], runs[i], default, failure, _candidateRuns[i].NextCursor));
            }
        }

        return found;
    }

    private async Task<List<FoundJob>> ReadFinishedJobsAsync()
    {
        // Read the engine first, then the store. Otherwise a job that finishes again in between would show its old
        // outcome.
        ListedRun[] listed =
            _node.Host.Read(engine => _candidateRuns.Where(run => !engine.Runs.IsLive(run.Seq)).ToArray());
        var outcomes = listed.Length == 0
            ? []
            : await _node.RecordReader.ReadOutcomesAsync(Array.ConvertAll(listed, static run => run.Seq));

        // Skip stale entries: a requeued job may have a newer outcome.
        var exist = _node.Host.Read(engine => Array.ConvertAll(outcomes, end => engine.History.IsRetained(in end)));
        if (Gaps is not null && _finishedList is FinishedList or ScheduleOutcomeList)
        {
            foreach (var missing in listed.Where((_, i) => !exist[i]))
            {
                await Gaps.NoteMissingOutcomeAsync(missing.OutcomeNumber);
            }
        }

        int[] visibleIndexes = [.. Enumerable.Range(0, outcomes.Length).Where(
            i => exist[i] && !outcomes[i].IsDeleted
                && (listed[i].OutcomeNumber == 0 || outcomes[i].ClusterOutcomeSeq == listed[i].OutcomeNumber))];
        var jobs = await ReadJobsAsync([.. visibleIndexes.Select(i => listed[i])]);
        return
        [
            .. visibleIndexes
                .Zip(jobs, (i, job) => new FoundJob(job, default, outcomes[i], default, listed[i].NextCursor))
                .Where(static found => found.Job.Seq > 0),
        ];
    }

    private async Task<JobRecord[]> ReadJobsAsync(List<ListedRun> runs) =>
        runs.Count == 0 ? [] : await _node.RecordReader.ReadJobsAsync([.. runs.Select(static run => run.Seq)]);

    private async Task<AttemptRecord> ReadLastFailureAsync(FencingToken newest)
    {
        await foreach (var attempt in
            _node.RecordReader.ReadAttemptsAsync(newest, ErrorFingerprinter.MaxAttemptsScanned))
        {
            if (ErrorFingerprinter.IsFailedOutcome(attempt.Outcome))
            {
                return attempt;
            }
        }

        return default;
    }
}
