using Sched.Engine.Applier;

namespace Sched.Server.Jobs;

/// <summary>The jobs of a batch, in submission order.</summary>
internal sealed class BatchJobList(EngineHost host, JobCondition condition, bool isLive) : IRunList
{
    public Task<SearchCursor?> NextAsync(SearchCursor place, int runsMax, List<ListedRun> into)
    {
        var (list, members) = (isLive ? 0 : 1, new List<long>());
        var next = host.Read(engine =>
        {
            var after = Math.Max(place.First, condition.FirstSeq - 1);
            var isDead = !isLive && condition.IsOfDead;
            var left = engine.Batches.ListJobs(condition.Batch!.Value, after, isDead, runsMax, members);
            members.RemoveAll(seq => engine.Runs.IsLive(seq) != isLive || seq > condition.LastSeq);
            return left;
        });
        into.AddRange(members.Select(seq => new ListedRun(seq, 0, new SearchCursor(list, seq))));
        return Task.FromResult(next == 0 ? (SearchCursor?)null : new SearchCursor(list, next));
    }

    public bool IsPast(long atMs) => false;
}
