using System.Numerics;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>A position in the outcome history.</summary>
/// <param name="TimeMs">The time that the position corresponds to.</param>
/// <param name="Number">Sequence number of the first outcome at or after this time.</param>
/// <param name="IsTruncated">Whether history pages from after this time may have been deleted.</param>
internal readonly record struct HistoryPosition(long TimeMs, long Number, bool IsTruncated = false);

/// <summary>Reads a bounded sample of the jobs that succeeded or became dead in a time window.</summary>
/// <param name="node">The node.</param>
/// <param name="queues">The queues whose jobs are sampled.</param>
/// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
internal sealed class WindowSampler(Replica node, HashSet<uint> queues, long epochUnixMs)
{
    // The maximum number of jobs read per window. Each costs two random reads of the store.
    private const int SampleSizeMax = 2_000;

    // The maximum number of history pages read per window. In a larger window, pages are skipped evenly.
    private const int PagesMax = 2_000;

    // Jobs with large payloads or results end the sample early, once this many bytes have been read.
    private const long BytesMax = 64 << 20;

    private const int PagesTogether = 32;
    private const int JobsTogether = 128;

    private readonly HistoryPages _pages = new(node);

    /// <summary>Finds the position of a time in the history.</summary>
    public async Task<HistoryPosition> FindAsync(long timeMs)
    {
        var page = await _pages.ReadAsync(OutcomePage.PageOf(Math.Max(1, await _pages.FindBeforeAsync(timeMs) - 1)));
        var first = OutcomePage.FirstOf(page.Number);
        var (number, next) = (first, first);
        foreach (var some in (page.Outcomes ?? []).Chunk(JobsTogether))
        {
            // A page has no time for each outcome. Outcomes that were replaced or have expired reveal none either.
            var ends = await node.Readers.ReadOutcomesAsync(Array.ConvertAll(some, static end => end.Seq));
            foreach (var end in ends)
            {
                number = end.NumberInCluster == next++ && end.FinishedMs < timeMs ? next : number;
            }
        }

        var isTruncated = number == first && page.Number > 0
            && (await _pages.ReadAsync(page.Number - 1)).Outcomes is null;
        return new HistoryPosition(timeMs, number, isTruncated);
    }

    public async Task<(StatsWindow Window, SampledJob[] Jobs)> ReadAsync(HistoryPosition from, HistoryPosition to)
    {
        var (sample, scale) = await ScanAsync(from, to);
        var (read, bytes) = (new List<Reading>(), 0L);
        foreach (var some in sample.List().Chunk(JobsTogether).TakeWhile(_ => bytes < BytesMax))
        {
            bytes += await ReadJobsAsync([.. some.OrderBy(static each => each.Outcome.Seq)], read);
        }

        // Retention differs by state. Leave out all of a queue's jobs up to its last expired job, because otherwise
        // only its dead jobs would remain from that time.
        var expired = read.Where(static each => each.IsExpired).GroupBy(static each => each.Entry.Outcome.Queue)
            .ToDictionary(static queue => queue.Key, static queue => queue.Max(static each => each.Entry.Number));
        var partial = read.Where(static each => each.Job is null).Select(static each => each.Entry.Outcome.Queue)
            .ToHashSet();
        var sizes = read.CountBy(static each => each.Entry.Stratum).ToDictionary();
        SampledJob[] jobs =
        [
            .. read.Where(each => each.Job is not null
                    && each.Entry.Number > expired.GetValueOrDefault(each.Entry.Outcome.Queue))
                .Select(each => each.Job!.Value with
                {
                    Weight = scale * each.Entry.Stratum.Population / sizes[each.Entry.Stratum],
                    IsPartial = from.IsTruncated || partial.Contains(each.Entry.Outcome.Queue),
                }),
        ];
        var window = new StatsWindow
        {
            From = Times.ToTimestamp(epochUnixMs, from.TimeMs),
            To = Times.ToTimestamp(epochUnixMs, to.TimeMs),
            Jobs = (long)Math.Round(scale * sample.Population),
            SampleSize = read.Count,
            IsPartial = from.IsTruncated || partial.Count > 0,
        };
        return (window, jobs);
    }

    // Returns the sample, and how many pages each scanned page represents.
    private async Task<(OutcomeSample Sample, double Scale)> ScanAsync(HistoryPosition from, HistoryPosition to)
    {
        var sample = new OutcomeSample(SampleSizeMax);
        if (to.Number <= from.Number)
        {
            return (sample, 1);
        }

        var first = OutcomePage.PageOf(from.Number);
        var count = OutcomePage.PageOf(to.Number - 1) - first + 1;
        var scanned = (int)Math.Min(count, PagesMax);
        var sinceMs = from.TimeMs;
        foreach (var some in Enumerable.Range(0, scanned).Select(i => first + (i * count / scanned))
            .Chunk(PagesTogether))
        {
            foreach (var (number, stored) in some.Zip(await node.Readers.ReadEndsAsync(some)))
            {
                // The newest page is not in the store yet.
                var page = stored.Outcomes is null ? await _pages.ReadAsync(number) : stored;
                if (page.Outcomes is not null)
                {
                    Offer(sample, page, from.Number, to.Number, page.EndedMs - sinceMs);
                    sinceMs = page.EndedMs;
                }
            }
        }

        return (sample, (double)count / scanned);
    }

    private void Offer(OutcomeSample sample, OutcomePage page, long from, long to, long filledInMs)
    {
        // Pages are classed by how long they took to fill: under 4 seconds, and then in steps of a factor of 16.
        var pace = BitOperations.Log2((ulong)Math.Max(0, filledInMs) >> 8) / 4;
        var (first, ends) = (OutcomePage.FirstOf(page.Number), page.Outcomes!);
        var (queue, isWanted) = (0U, false);
        for (var number = Math.Max(from, first); number < Math.Min(to, first + ends.Length); number++)
        {
            var end = ends[number - first];
            if (end.Queue != queue)
            {
                (queue, isWanted) = (end.Queue, queues.Contains(end.Queue));
            }

            if (isWanted && end.State is RunState.Succeeded or RunState.Dead or RunState.Unknown)
            {
                sample.Offer(number, end, pace);
            }
        }
    }

    // Returns the number of bytes read.
    private async Task<long> ReadJobsAsync(SampledOutcome[] entries, List<Reading> into)
    {
        // A requeued job can have several outcomes, and the store requires distinct keys.
        long[] seqs = [.. entries.Select(static entry => entry.Outcome.Seq).Distinct()];
        var (readingEnds, readingJobs) = (node.Readers.ReadOutcomesAsync(seqs), node.Readers.ReadJobsAsync(seqs));
        await Task.WhenAll(readingEnds, readingJobs);
        var (ends, jobs) = (await readingEnds, await readingJobs);
        var retained = node.Host.Read(engine =>
            seqs.Select((seq, i) => engine.Runs.IsLive(seq) || engine.History.Exists(in ends[i])).ToArray());
        foreach (var entry in entries)
        {
            var i = Array.BinarySearch(seqs, entry.Outcome.Seq);
            var isShown = retained[i] && !ends[i].IsDeleted && jobs[i].Seq != 0;
            into.Add(new Reading(entry, isShown ? JobOf(entry, in ends[i], in jobs[i]) : null, !retained[i]));
        }

        return ends.Sum(static end => (long)end.Detail.Length)
            + jobs.Sum(static job => job.Seq == 0 ? 0L : job.Spec.Body.Length);
    }

    private static SampledJob JobOf(SampledOutcome entry, in OutcomeRecord end, in JobRecord job)
    {
        var type = JobBody.Read(job.Spec.Body).Type;
        if (entry.Outcome.State != RunState.Succeeded)
        {
            return end.NumberInCluster == entry.Number
                ? new SampledJob(type, null, Math.Max(1, end.Attempts))
                : new SampledJob(type, null, 1, IsReplaced: true);
        }

        var durationMs = end.RunMs > 0 ? end.RunMs : Math.Max(0, end.FinishedMs - end.LeasedMs);
        return new SampledJob(type, durationMs, Math.Max(0, end.Attempts - 1));
    }

    /// <summary>What the store holds for a sampled outcome. The job is null if it has expired or was deleted.</summary>
    private readonly record struct Reading(SampledOutcome Entry, SampledJob? Job, bool IsExpired);
}
