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
    private readonly IRunList? _live;
    private readonly IRunList? _ended;
    private readonly List<ListedRun> _listed = [];
    private readonly Dictionary<uint, string> _workers = [];

    /// <param name="node">The node.</param>
    /// <param name="condition">Selects the jobs.</param>
    /// <param name="place">The cursor to start from.</param>
    /// <param name="isOldestFirst">
    /// Whether failed and dead jobs are listed oldest first. Searches for other jobs have a fixed order.
    /// </param>
    public JobSearch(Replica node, JobCondition condition, SearchCursor place, bool isOldestFirst = false)
    {
        (_node, _condition) = (node, condition);
        var newestEnd = FindNewestEnd();
        _live = !condition.HasLive ? null
            : condition is { Batch: not null, OnlyLiveState: RunState.Leased }
                ? new StateList(node, condition, RunState.Leased)
            : condition.Batch is not null ? new BatchJobList(node.Host, condition, isLive: true)
            : condition.NeedsFailure ? new FailedList(node.Host, condition, isOldestFirst)
            : newestEnd is not null ? new ScheduleRunList(node.Host, condition)
            : condition.OnlyLiveState is { } state ? new StateList(node, condition, state)
            : new UnfinishedList(node.Host, condition);
        var pages = new HistoryPages(node);
        _ended = !condition.HasEnded ? null
            : condition.Batch is not null ? new BatchJobList(node.Host, condition, isLive: false)
            : condition.IsOfDead ? new DeadList(node, pages, condition, isOldestFirst)
            : newestEnd is { } newest && ScheduleOutcomeList.CanContinue(place)
                ? new ScheduleOutcomeList(pages, condition, newest)
            : new FinishedList(pages, condition);
        Place = place;
    }

    /// <summary>The cursor to resume from; null when the search is complete.</summary>
    public SearchCursor? Place { get; private set; }

    /// <summary>
    /// The finish time that the search has scanned back to; null while it is still scanning unfinished jobs.
    /// </summary>
    public long? ReachedMs { get; private set; }

    /// <summary>The number of jobs scanned so far.</summary>
    public int LookedAt { get; private set; }

    /// <summary>Scans the next jobs and returns the matches.</summary>
    /// <param name="runsMax">The maximum number of jobs to scan.</param>
    public async Task<List<FoundJob>> NextAsync(int runsMax)
    {
        var place = Place ?? throw new InvalidOperationException("The search has ended.");
        if ((place.List == 0 ? _live : _ended) is not { } list)
        {
            Place = AfterList(place.List);
            return [];
        }

        _listed.Clear();
        var next = await list.NextAsync(place, runsMax, _listed);
        LookedAt += _listed.Count;
        var found = await (place.List == 0 ? LookAtLiveAsync() : LookAtEndedAsync());
        if (place.List == 1)
        {
            ReachedMs = found.Count > 0 ? found[^1].AtMs : next?.Second ?? ReachedMs;
        }

        var isPast = found.Count > 0 && list.IsPast(found[^1].AtMs);
        Place = isPast ? AfterList(place.List) : next ?? AfterList(place.List);

        found.RemoveAll(job => !_condition.Matches(in job));
        if (_condition.IsWithoutCommands)
        {
            _node.Host.Locked(engine => found.RemoveAll(job => engine.Batches.MayStartCommand(job.Job.Seq)));
        }

        if (_condition.NeedsPrefetchState)
        {
            found.RemoveAll(job => !_condition.IsOfLease(PrefetchedJobs.Contains(_node, job.Run)));
        }

        if (_condition.IsOfBlocking)
        {
            _node.Host.Locked(engine => found.RemoveAll(job => !engine.Queues.IsBlocking(job.Job.Seq)));
        }

        return _condition.Worker.Length == 0 ? found : await OfWorkerAsync(found);
    }

    /// <summary>The name of a session's worker, cached per search.</summary>
    public async ValueTask<string> WorkerNameAsync(uint session)
    {
        if (!_workers.TryGetValue(session, out var name))
        {
            _workers[session] = name = await JobLookup.WorkerNameAsync(_node, session);
        }

        return name;
    }

    private async Task<List<FoundJob>> OfWorkerAsync(List<FoundJob> jobs)
    {
        var found = new List<FoundJob>();
        foreach (var job in jobs)
        {
            if (await WorkerNameAsync(job.Session) == _condition.Worker)
            {
                found.Add(job);
            }
        }

        return found;
    }

    /// <summary>Rewinds the cursor to just after this job, so later jobs are scanned again.</summary>
    public void RevertTo(in FoundJob job)
    {
        Place = job.After ?? AfterList(job.IsLive ? 0 : 1);
        ReachedMs = job.IsLive ? null : job.AtMs;
    }

    private SearchCursor? AfterList(int list) => list == 0 && _ended is not null ? new SearchCursor(1) : null;

    // Returns the sequence number of the schedule's newest outcome; null if the filter has no schedule or the schedule
    // was deleted. A deleted schedule's jobs are found by scanning for its name instead.
    private long? FindNewestEnd() => _condition.Schedule.Length == 0 ? null : _node.Host.Read(engine =>
        engine.Schedules.Find(_condition.Namespace, Encoding.UTF8.GetBytes(_condition.Schedule)) is { } schedule
            ? engine.Schedules.NewestOutcomeOf(schedule.Seq)
            : (long?)null);

    private async Task<List<FoundJob>> LookAtLiveAsync()
    {
        var jobs = await ReadJobsAsync(_listed);
        var runs = _node.Host.Read(engine => Array.ConvertAll(jobs, job => engine.Runs.ViewOf(in job)));
        var found = new List<FoundJob>(jobs.Length);
        for (var i = 0; i < jobs.Length; i++)
        {
            // A job that has finished in the meantime is listed with the finished jobs.
            if (runs[i].State != RunState.None)
            {
                var failure = runs[i].FailedMs > 0 ? await ReadFailureAsync(runs[i].LastAttempt) : default;
                found.Add(new FoundJob(jobs[i], runs[i], default, failure, _listed[i].After));
            }
        }

        return found;
    }

    private async Task<List<FoundJob>> LookAtEndedAsync()
    {
        // Read the engine first, then the store. Otherwise a job that finishes again in between would show its old
        // outcome.
        ListedRun[] listed = _node.Host.Read(engine => _listed.Where(run => !engine.Runs.IsLive(run.Seq)).ToArray());
        var ends = listed.Length == 0
            ? []
            : await _node.Readers.ReadOutcomesAsync(Array.ConvertAll(listed, static run => run.Seq));

        // Skip stale entries: a requeued job may have a newer outcome.
        var exist = _node.Host.Read(engine => Array.ConvertAll(ends, end => engine.History.Exists(in end)));
        int[] seen = [.. Enumerable.Range(0, ends.Length).Where(
            i => exist[i] && !ends[i].IsDeleted
                && (listed[i].Number == 0 || ends[i].NumberInCluster == listed[i].Number))];
        var jobs = await ReadJobsAsync([.. seen.Select(i => listed[i])]);
        return
        [
            .. seen.Zip(jobs, (i, job) => new FoundJob(job, default, ends[i], default, listed[i].After))
                .Where(static found => found.Job.Seq > 0),
        ];
    }

    private async Task<JobRecord[]> ReadJobsAsync(List<ListedRun> runs) =>
        runs.Count == 0 ? [] : await _node.Readers.ReadJobsAsync([.. runs.Select(static run => run.Seq)]);

    private async Task<AttemptRecord> ReadFailureAsync(FencingToken newest)
    {
        await foreach (var attempt in _node.Readers.ReadAttemptsAsync(newest, ErrorFingerprinter.AttemptsLookedAt))
        {
            if (ErrorFingerprinter.IsFailure(attempt.End))
            {
                return attempt;
            }
        }

        return default;
    }
}
