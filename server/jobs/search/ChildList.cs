using Sched.Engine.Applier;

namespace Sched.Server.Jobs;

/// <summary>
/// The children or descendants of a parent, in submission order. The cursor has the last child's sequence number,
/// so if the engine forgets the children during a search, the search continues with all jobs up to that child.
/// </summary>
internal sealed class ChildList(EngineHost host, JobCondition condition, bool isLive) : IRunList
{
    /// <summary>Whether a search for finished jobs uses this list. Other lists have other cursors.</summary>
    public static bool ListsFinishedJobs(JobCondition condition, SearchCursor cursor) =>
        cursor is { ListIndex: 1, PrimaryPosition: > 0 }
            ? condition.ParentId.Length > 0 && cursor.TertiaryPosition > 0
            : condition.ChildSeqs is not null;

    public Task<SearchCursor?> ListNextRunsAsync(SearchCursor place, int maxRuns, List<ListedRun> into)
    {
        var (after, known) = (place.PrimaryPosition, condition.ChildSeqs);
        var last = Math.Min(condition.MaxJobSeq, known?[^1] ?? place.TertiaryPosition);
        var candidates = known?.SkipWhile(seq => seq <= after) ?? Enumerable.InfiniteSequence(after, 1L).Skip(1);
        long[] seqs = after >= last ? [] : [.. candidates.TakeWhile(seq => seq <= last).Take(maxRuns)];
        into.AddRange(host.Read(engine => Array.FindAll(seqs, seq => engine.Runs.IsLive(seq) == isLive))
            .Select(seq => new ListedRun(seq, 0, CreateCursor(seq))));
        return Task.FromResult(seqs is [.., var end] && end < last ? CreateCursor(end) : (SearchCursor?)null);

        SearchCursor CreateCursor(long seq) => new(isLive ? 0 : 1, seq, TertiaryPosition: last);
    }

    public bool IsPastTimeRange(long atMs) => false;
}
