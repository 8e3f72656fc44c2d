using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>
/// One step of the search of an erasure. The search has three parts, in an order that no changing job can slip through:
/// <list type="number">
/// <item>The records that the engine keeps, by sequence number: jobs that can still run, jobs that something else
/// needs, batches and schedules. The cursor has the last sequence number.</item>
/// <item>The history, for the jobs that can no longer change. The cursor is that of <see cref="JobSearch"/>.</item>
/// <item>The jobs that are newer than the erasure. The cursor also has the sequence number at which this part ends. It
/// is repeated after each sweep.</item>
/// </list>
/// </summary>
internal sealed class ErasureSearch(Replica node, BulkView erasure, ErasureMatcher matcher, int maxJobs)
{
    private static readonly JobFilter FinalStates =
        new() { States = { JobState.Succeeded, JobState.Cancelled, JobState.Expired } };

    private readonly List<long> _matches = [];
    private int _bytes;

    /// <summary>Returns the next matches, and the cursor after them, which is null at the end.</summary>
    public async Task<(long[] Matches, SearchCursor? Next)> FindNextAsync()
    {
        SearchCursor? cursor = BulkStep.FindSeq(erasure.SearchCursor) is not null ? StartNewerJobs()
            : SearchCursor.TryRead(erasure.SearchCursor.Span, out var stored) ? stored
            : throw new FormatException($"The cursor of bulk operation '{erasure.StartCommand.Id}' cannot be read.");
        for (var startedAt = node.Time.GetTimestamp();
            cursor is { } place && _matches.Count < maxJobs && _bytes < BulkSearch.MaxBytesPerStep
                && BulkSearch.HasTimeLeft(node.Time, startedAt, hasMatches: _matches.Count > 0);)
        {
            cursor = place.ListIndex == 1 ? await SearchHistoryAsync(place)
                : place.SecondaryPosition == 0 ? await SearchKeptRecordsAsync(place.PrimaryPosition)
                : await SearchNewerJobsAsync(place);
        }

        return ([.. _matches], cursor);
    }

    private SearchCursor? StartNewerJobs() =>
        node.Host.Read(static engine => engine.Runs.LastSeq) is var lastSeq && lastSeq > erasure.LastRunSeqAtStart
            ? new SearchCursor(0, erasure.LastRunSeqAtStart, lastSeq)
            : null;

    private async Task<SearchCursor?> SearchKeptRecordsAsync(long afterSeq)
    {
        var seqs = new List<long>();
        node.Host.RunLocked(engine =>
        {
            while (seqs.Count < maxJobs - _matches.Count
                && engine.History.FindNextKeptRecord(afterSeq) is > 0 and var seq && seq <= erasure.LastRunSeqAtStart)
            {
                seqs.Add(afterSeq = seq);
            }
        });
        if (seqs.Count == 0)
        {
            return new SearchCursor(1);
        }

        foreach (var record in await node.RecordReader.ReadJobsAsync([.. seqs]))
        {
            Add(in record, await matcher.MatchesAsync(record));
        }

        return new SearchCursor(0, afterSeq);
    }

    private async Task<SearchCursor?> SearchHistoryAsync(SearchCursor cursor)
    {
        var condition =
            node.Host.Read(engine => JobCondition.FromFilter(FinalStates, erasure.StartCommand.Namespace, engine));
        var search = new JobSearch(node, condition, cursor);
        foreach (var found in await search.FindNextMatchesAsync(maxJobs - _matches.Count))
        {
            Add(found.Job, await matcher.MatchesAsync(found.Job));
        }

        return search.ResumeCursor ?? StartNewerJobs();
    }

    private async Task<SearchCursor?> SearchNewerJobsAsync(SearchCursor cursor)
    {
        var (afterSeq, lastSeq) = (cursor.PrimaryPosition, cursor.SecondaryPosition);
        var count = (int)Math.Min(maxJobs - _matches.Count, lastSeq - afterSeq);
        long[] seqs = [.. Enumerable.Range(1, count).Select(i => afterSeq + i)];
        foreach (var job in await node.RecordReader.ReadJobsAsync(seqs))
        {
            Add(in job, await matcher.MatchesAsync(job) && await IsLeftToEraseAsync(job));
        }

        return seqs[^1] < lastSeq ? cursor with { PrimaryPosition = seqs[^1] } : null;
    }

    // The last part is repeated until it finds nothing, so it must not find again what a sweep cannot erase. Such a job
    // is selected only while the erasure has no rejection, so that the erasure does not appear complete.
    private async Task<bool> IsLeftToEraseAsync(JobRecord job)
    {
        var mayBeRejected = erasure.Rejections.Count == 0;
        if (!mayBeRejected && matcher.IsForbidden(job))
        {
            return false;
        }

        if (node.Host.Read(engine => engine.Runs.IsLive(job.Seq)))
        {
            return true;
        }

        var outcome = (await node.RecordReader.ReadOutcomesAsync([job.Seq]))[0];
        return node.Host.Read(engine => engine.Runs.IsLive(job.Seq)
            || (outcome is { Seq: > 0, IsDeleted: false } && engine.History.MustKeepFinishedJob(in outcome)
                && (mayBeRejected || outcome.State != RunState.Succeeded
                    || engine.Families.FindGroupOfChild(job.Seq) is null)));
    }

    private void Add(in JobRecord record, bool isMatch)
    {
        if (isMatch)
        {
            _matches.Add(record.Seq);
            _bytes += record.Spec.Body.Length;
        }
    }
}
