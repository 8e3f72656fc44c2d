using System.Text;
using Sched.Engine;
using Sched.Engine.Applier;

namespace Sched.Server.Jobs;

/// <summary>All unfinished jobs, ordered by sequence number.</summary>
internal sealed class UnfinishedList(EngineHost host, JobCondition condition) : IRunList
{
    /// <summary>The number of key tags checked each time the engine lock is taken: at most a millisecond.</summary>
    public const int MaxRunsScannedPerLock = 8_192;

    public Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        var next = host.Read(engine =>
        {
            var seq = engine.Runs.FindNextLiveSeq(Math.Max(place.PrimaryPosition, condition.MinJobSeq - 1));
            var last = 0L;
            for (var left = MaxRunsScannedPerLock; left > 0 && into.Count < maxRuns && IsWanted(seq); left--)
            {
                if (condition.Key?.MayMatch(seq, engine) != false)
                {
                    into.Add(new ListedRun(seq, 0, new SearchCursor(0, seq)));
                }

                (last, seq) = (seq, engine.Runs.FindNextLiveSeq(seq));
            }

            return IsWanted(seq) ? new SearchCursor(0, last) : (SearchCursor?)null;
        });
        return Task.FromResult(next);

        bool IsWanted(long seq) => seq != 0 && seq <= condition.MaxJobSeq;
    }

    public bool IsPastTimeRange(long atMs) => false;
}

/// <summary>Unfinished jobs whose last attempt failed, ordered by failure time.</summary>
internal sealed class RetryingJobList(EngineHost host, JobCondition condition, bool isOldestFirst) : IRunList
{
    // The maximum number of runs scanned each time the engine lock is taken, which is about a quarter of a millisecond
    // of work.
    private const int MaxRunsScannedPerLock = 2_048;

    public Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        var from = place != default
            ? new FailedRunCursor(place.PrimaryPosition, place.SecondaryPosition, place.TertiaryPosition)
            : isOldestFirst ? FailedRunCursor.CreateSince(condition.SinceMs)
            : FailedRunCursor.CreateBefore(condition.UntilMs);
        var found = new List<FailedRunCursor>();
        var next = ToSearchCursor(host.Read(engine => engine.Runs.ListFailed(
            from, isOldestFirst, MaxRunsScannedPerLock, maxRuns,
            (queue, state) => condition.MatchesState(state) && condition.MatchesQueue(queue, engine), found)));

        // Check the time bound before reading the records, because a run may fail again in the meantime and get a new
        // failure time.
        if (found.FindIndex(run => condition.IsPastTimeRange(run.FailedAtMs, isOldestFirst)) is var past and >= 0)
        {
            found.RemoveRange(past, found.Count - past);
            next = null;
        }

        for (var i = 0; i < found.Count; i++)
        {
            into.Add(new ListedRun(found[i].RunSeq, 0, i + 1 < found.Count ? ToSearchCursor(found[i + 1]) : next));
        }

        return Task.FromResult(next);
    }

    public bool IsPastTimeRange(long atMs) => false;

    private static SearchCursor? ToSearchCursor(FailedRunCursor? run) =>
        run is { } cursor ? new SearchCursor(0, cursor.RunSeq, cursor.FailureId, cursor.StartFailureId) : null;
}

/// <summary>The unfinished runs of a schedule, oldest first.</summary>
internal sealed class ScheduleRunList(EngineHost host, JobCondition condition) : IRunList
{
    public Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        var name = Encoding.UTF8.GetBytes(condition.ScheduleName);
        var runs = host.Read(engine => engine.Schedules.Find(condition.NamespaceId, name))?.LiveRunSeqs ?? [];
        into.AddRange(runs.Where(run => run > place.PrimaryPosition).Take(maxRuns)
            .Select(static run => new ListedRun(run, 0, new SearchCursor(0, run))));
        var isEnd = into.Count == 0 || runs[^1] == into[^1].Seq;
        return Task.FromResult(isEnd ? (SearchCursor?)null : into[^1].NextCursor);
    }

    public bool IsPastTimeRange(long atMs) => false;
}
