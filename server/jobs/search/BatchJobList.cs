using Sched.Engine.Applier;

namespace Sched.Server.Jobs;

/// <summary>The jobs of a batch, in submission order.</summary>
internal sealed class BatchJobList(EngineHost host, JobCondition condition, bool isLive) : IRunList
{
    public Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        var (list, jobSeqs) = (isLive ? 0 : 1, new List<long>());
        var next = host.Read(engine =>
        {
            var after = Math.Max(place.PrimaryPosition, condition.MinJobSeq - 1);
            var isDead = !isLive && condition.FinishedMustBeDead;
            var resumeSeq = engine.Batches.ListJobs(condition.BatchId!.Value, after, isDead, maxRuns, jobSeqs);
            jobSeqs.RemoveAll(seq => engine.Runs.IsLive(seq) != isLive || seq > condition.MaxJobSeq);
            return resumeSeq;
        });
        into.AddRange(jobSeqs.Select(seq => new ListedRun(seq, 0, new SearchCursor(list, seq))));
        return Task.FromResult(next == 0 ? (SearchCursor?)null : new SearchCursor(list, next));
    }

    public bool IsPastTimeRange(long atMs) => false;
}
