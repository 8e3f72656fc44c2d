using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// The unfinished jobs in one state, ordered by sequence number. They are found in the engine's memory, so the records
/// of jobs in other states are not read. If the state has too many jobs for that, <see cref="UnfinishedList"/>
/// continues from the same cursor.
/// </summary>
internal sealed class SingleStateList(Replica node, JobCondition condition, RunState state) : IRunList
{
    // The maximum number of tickets scanned while the engine lock is held, which is about a millisecond of work.
    private const int MaxTicketsScannedPerLock = 250_000;

    // The number of runs kept from one scan. Sorting all of them would take longer than scanning again.
    private const int MaxCachedRuns = 4_096;

    private long[] _cachedSeqs = [];
    private long _cacheStartAfterSeq = long.MaxValue;
    private bool _hasUncachedRuns;
    private UnfinishedList? _fallbackList;

    public Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        var afterSeq = Math.Max(place.PrimaryPosition, condition.MinJobSeq - 1);
        if (_fallbackList is null
            && (afterSeq < _cacheStartAfterSeq || (_hasUncachedRuns && afterSeq >= _cachedSeqs[^1])))
        {
            RefillCache(afterSeq);
        }

        if (_fallbackList is not null)
        {
            return _fallbackList.ListNextRunsAsync(place, maxRuns, into);
        }

        long[] next = [.. _cachedSeqs.SkipWhile(seq => seq <= afterSeq).Take(maxRuns)];
        into.AddRange(node.Host.Read(engine => Array.FindAll(next, seq => IsUnfinishedMatch(seq, engine)))
            .Select(static seq => new ListedRun(seq, 0, new SearchCursor(0, seq))));
        var isEnd = next.Length == 0 || (next[^1] == _cachedSeqs[^1] && !_hasUncachedRuns);
        return Task.FromResult(isEnd ? (SearchCursor?)null : new SearchCursor(0, next[^1]));
    }

    public bool IsPastTimeRange(long atMs) => false;

    private bool IsUnfinishedMatch(long seq, JobEngine engine) =>
        engine.Runs.IsLive(seq)
        && (condition.BatchId is null || engine.Batches.GetBatchNameOfRun(seq) == condition.BatchName);

    private void RefillCache(long afterSeq)
    {
        var found = state switch
        {
            RunState.Leased => ListLeasedSeqs(afterSeq),
            RunState.Ready => node.Host.Read(
                engine => engine.Ready.ListReadyRuns(
                    condition.NamespaceId, condition.QueueId, afterSeq, MaxTicketsScannedPerLock)),
            _ => node.Host.Read(
                engine => engine.DueRunQueries.ListScheduledRuns(
                    condition.QueueId, afterSeq, MaxTicketsScannedPerLock)),
        };
        if (found is null)
        {
            _fallbackList = new UnfinishedList(node.Host, condition);
            return;
        }

        var candidates = condition.Key is not { } key ? found : found.Chunk(UnfinishedList.MaxRunsScannedPerLock)
            .SelectMany(chunk => node.Host.Read(engine => Array.FindAll(chunk, seq => key.MayMatch(seq, engine))));
        long[] first = [.. candidates.Where(seq => seq <= condition.MaxJobSeq).Order().Take(MaxCachedRuns)];
        (_cachedSeqs, _cacheStartAfterSeq, _hasUncachedRuns) =
            ([.. first.Distinct()], afterSeq, first.Length == MaxCachedRuns);
    }

    private List<long> ListLeasedSeqs(long afterSeq)
    {
        var (seqs, leases) = (new List<long>(), new List<LeaseView>());
        foreach (var session in node.Host.Read(static engine => engine.Sessions.List(0, Limits.MaxSessions))
            .Where(static session => session.LeasedCount > 0))
        {
            leases.Clear();
            node.Host.RunLocked(engine =>
            {
                engine.Sessions.ListLeases(session.Number, leases);
                leases.RemoveAll(
                    lease => lease.Run.Seq <= afterSeq || !condition.MatchesQueue(lease.QueueNumber, engine));
            });
            var worker = node.Runtime.Workers.FindWorker(session.Number);
            seqs.AddRange(leases
                .Where(lease => condition.MatchesPrefetchState(worker?.IsPrefetched(lease.Token) == true))
                .Select(static lease => lease.Run.Seq));
        }

        return seqs;
    }
}
