using Sched.Engine;
using Sched.Server.Membership;

namespace Sched.Server.Jobs;

/// <summary>
/// The unfinished jobs in one state, ordered by sequence number. They are found in the engine's memory, so the records
/// of jobs in other states are not read. If the state has too many jobs for that, <see cref="UnfinishedList"/>
/// continues from the same cursor.
/// </summary>
internal sealed class StateList(Replica node, JobCondition condition, RunState state) : IRunList
{
    // The maximum number of tickets scanned while the engine lock is held, which is about a millisecond of work.
    private const int TicketsMax = 250_000;

    // The number of runs kept from one scan. Sorting all of them would take longer than scanning again.
    private const int RunsKept = 4_096;

    private long[] _seqs = [];
    private long _afterSeq = long.MaxValue;
    private bool _hasMore;
    private UnfinishedList? _unfinished;

    public Task<SearchCursor?> NextAsync(SearchCursor place, int runsMax, List<ListedRun> into)
    {
        var afterSeq = Math.Max(place.First, condition.FirstSeq - 1);
        if (_unfinished is null && (afterSeq < _afterSeq || (_hasMore && afterSeq >= _seqs[^1])))
        {
            Scan(afterSeq);
        }

        if (_unfinished is not null)
        {
            return _unfinished.NextAsync(place, runsMax, into);
        }

        long[] next = [.. _seqs.SkipWhile(seq => seq <= afterSeq).Take(runsMax)];
        into.AddRange(node.Host.Read(engine => Array.FindAll(next, seq => IsWanted(seq, engine)))
            .Select(static seq => new ListedRun(seq, 0, new SearchCursor(0, seq))));
        var isEnd = next.Length == 0 || (next[^1] == _seqs[^1] && !_hasMore);
        return Task.FromResult(isEnd ? (SearchCursor?)null : new SearchCursor(0, next[^1]));
    }

    public bool IsPast(long atMs) => false;

    private bool IsWanted(long seq, JobEngine engine) =>
        engine.Runs.IsLive(seq) && (condition.Batch is null || engine.Batches.NameOf(seq) == condition.BatchName);

    private void Scan(long afterSeq)
    {
        var found = state switch
        {
            RunState.Leased => ListLeased(afterSeq),
            RunState.Ready => node.Host.Read(
                engine => engine.Queues.ListReady(condition.Namespace, condition.Queue, afterSeq, TicketsMax)),
            _ => node.Host.Read(engine => engine.Due.ListScheduled(condition.Queue, afterSeq, TicketsMax)),
        };
        if (found is null)
        {
            _unfinished = new UnfinishedList(node.Host, condition);
            return;
        }

        long[] first = [.. found.Where(seq => seq <= condition.LastSeq).Order().Take(RunsKept)];
        (_seqs, _afterSeq, _hasMore) = ([.. first.Distinct()], afterSeq, first.Length == RunsKept);
    }

    private List<long> ListLeased(long afterSeq)
    {
        var (seqs, leases) = (new List<long>(), new List<LeaseView>());
        foreach (var session in node.Host.Read(static engine => engine.Sessions.List(0, Limits.SessionsMax))
            .Where(static session => session.Leased > 0))
        {
            leases.Clear();
            node.Host.Locked(engine =>
            {
                engine.Sessions.ListLeases(session.Number, leases);
                leases.RemoveAll(lease => lease.Run.Seq <= afterSeq || !condition.IsOfQueue(lease.Queue, engine));
            });
            var worker = node.Runtime.FindWorker(session.Number);
            seqs.AddRange(leases.Where(lease => condition.IsOfLease(worker?.IsPrefetched(lease.Token) == true))
                .Select(static lease => lease.Run.Seq));
        }

        return seqs;
    }
}
