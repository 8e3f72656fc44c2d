using System.Numerics;
using Sched.Engine;
using Sched.Server.Membership;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Jobs;

/// <summary>A position in the outcome history.</summary>
/// <param name="TimeMs">The time that the position corresponds to.</param>
/// <param name="OutcomeNumber">Sequence number of the first outcome at or after this time.</param>
/// <param name="IsHistoryTruncated">Whether history pages from after this time may have been deleted.</param>
internal readonly record struct HistoryPosition(long TimeMs, long OutcomeNumber, bool IsHistoryTruncated = false);

/// <summary>Reads a bounded sample of the jobs that succeeded or became dead in a time window.</summary>
/// <param name="node">The node.</param>
/// <param name="queues">The queues whose jobs are sampled.</param>
/// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
internal sealed class WindowSampler(Replica node, HashSet<uint> queues, long epochUnixMs)
{
    // The maximum number of jobs read per window. Each costs two random reads of the store.
    private const int MaxSampleSize = 2_000;

    // The maximum number of history pages read per window. In a larger window, pages are skipped evenly.
    private const int MaxPagesPerWindow = 2_000;

    // Jobs with large payloads or results end the sample early, once this many bytes have been read.
    private const long MaxBytesPerWindow = 64 << 20;

    private const int PagesPerRead = 32;
    private const int JobsPerRead = 128;

    private readonly HistoryPages _historyPages = new(node);

    /// <summary>Finds the position of a time in the history.</summary>
    public async Task<HistoryPosition> FindHistoryPositionAsync(long timeMs)
    {
        var page = await _historyPages.ReadPageAsync(
            OutcomePage.GetPageNumber(Math.Max(1, await _historyPages.FindOutcomeUpperBoundAsync(timeMs) - 1)));
        var first = OutcomePage.GetFirstOutcomeNumber(page.PageNumber);
        var (number, next) = (first, first);
        foreach (var chunk in (page.Outcomes ?? []).Chunk(JobsPerRead))
        {
            // A page has no time for each outcome. Outcomes that were replaced or have expired reveal none either.
            var outcomes = await node.RecordReader.ReadOutcomesAsync(Array.ConvertAll(chunk, static end => end.RunSeq));
            foreach (var end in outcomes)
            {
                number = end.ClusterOutcomeSeq == next++ && end.FinishedMs < timeMs ? next : number;
            }
        }

        var isTruncated = number == first && page.PageNumber > 0
            && (await _historyPages.ReadPageAsync(page.PageNumber - 1)).Outcomes is null;
        return new HistoryPosition(timeMs, number, isTruncated);
    }

    public async Task<(StatsWindow Window, SampledJob[] Jobs)> SampleWindowAsync(
        HistoryPosition from, HistoryPosition to)
    {
        var (sample, scale) = await SampleOutcomesAsync(from, to);
        var (read, bytes) = (new List<Reading>(), 0L);
        foreach (var chunk in sample.ListSampledOutcomes().Chunk(JobsPerRead).TakeWhile(_ => bytes < MaxBytesPerWindow))
        {
            bytes += await ReadJobsAsync([.. chunk.OrderBy(static each => each.Outcome.RunSeq)], read);
        }

        // Retention differs by state. Leave out all of a queue's jobs up to its last expired job, because otherwise
        // only its dead jobs would remain from that time.
        var expired = read.Where(static each => each.IsExpired).GroupBy(static each => each.Entry.Outcome.QueueNumber)
            .ToDictionary(
                static queue => queue.Key, static queue => queue.Max(static each => each.Entry.OutcomeNumber));
        var partial = read.Where(static each => each.Job is null).Select(static each => each.Entry.Outcome.QueueNumber)
            .ToHashSet();
        var sizes = read.CountBy(static each => each.Entry.Stratum).ToDictionary();
        SampledJob[] jobs =
        [
            .. read.Where(each => each.Job is not null
                    && each.Entry.OutcomeNumber > expired.GetValueOrDefault(each.Entry.Outcome.QueueNumber))
                .Select(each => each.Job!.Value with
                {
                    SamplingWeight = scale * each.Entry.Stratum.OfferedCount / sizes[each.Entry.Stratum],
                    IsWindowIncomplete = from.IsHistoryTruncated || partial.Contains(each.Entry.Outcome.QueueNumber),
                }),
        ];
        var window = new StatsWindow
        {
            From = Times.ToTimestamp(epochUnixMs, from.TimeMs),
            To = Times.ToTimestamp(epochUnixMs, to.TimeMs),
            Jobs = (long)Math.Round(scale * sample.OfferedCount),
            SampleSize = read.Count,
            IsPartial = from.IsHistoryTruncated || partial.Count > 0,
        };
        return (window, jobs);
    }

    // Returns the sample, and how many pages each scanned page represents.
    private async Task<(OutcomeSample Sample, double Scale)> SampleOutcomesAsync(
        HistoryPosition from, HistoryPosition to)
    {
        var sample = new OutcomeSample(MaxSampleSize);
        if (to.OutcomeNumber <= from.OutcomeNumber)
        {
            return (sample, 1);
        }

        var first = OutcomePage.GetPageNumber(from.OutcomeNumber);
        var count = OutcomePage.GetPageNumber(to.OutcomeNumber - 1) - first + 1;
        var scanned = (int)Math.Min(count, MaxPagesPerWindow);
        var sinceMs = from.TimeMs;
        foreach (var chunk in Enumerable.Range(0, scanned).Select(i => first + (i * count / scanned))
            .Chunk(PagesPerRead))
        {
            foreach (var (number, stored) in chunk.Zip(await node.RecordReader.ReadOutcomePagesAsync(chunk)))
            {
                // The newest page is not in the store yet.
                var page = stored.Outcomes is null ? await _historyPages.ReadPageAsync(number) : stored;
                if (page.Outcomes is not null)
                {
                    OfferPageOutcomes(
                        sample, page, from.OutcomeNumber, to.OutcomeNumber, page.LastFinishedAtMs - sinceMs);
                    sinceMs = page.LastFinishedAtMs;
                }
            }
        }

        return (sample, (double)count / scanned);
    }

    private void OfferPageOutcomes(OutcomeSample sample, OutcomePage page, long from, long to, long filledInMs)
    {
        // Pages are classed by how long they took to fill: under 4 seconds, and then in steps of a factor of 16.
        var pace = BitOperations.Log2((ulong)Math.Max(0, filledInMs) >> 8) / 4;
        var (first, outcomes) = (OutcomePage.GetFirstOutcomeNumber(page.PageNumber), page.Outcomes!);
        var (queue, isWanted) = (0U, false);
        for (var number = Math.Max(from, first); number < Math.Min(to, first + outcomes.Length); number++)
        {
            var outcome = outcomes[number - first];
            if (outcome.QueueNumber != queue)
            {
                (queue, isWanted) = (outcome.QueueNumber, queues.Contains(outcome.QueueNumber));
            }

            if (isWanted && outcome.State is RunState.Succeeded or RunState.Dead or RunState.Unknown)
            {
                sample.OfferOutcome(number, outcome, pace);
            }
        }
    }

    // Returns the number of bytes read.
    private async Task<long> ReadJobsAsync(SampledOutcome[] entries, List<Reading> into)
    {
        // A requeued job can have several outcomes, and the store requires distinct keys.
        long[] seqs = [.. entries.Select(static entry => entry.Outcome.RunSeq).Distinct()];
        var (outcomesTask, jobsTask) =
            (node.RecordReader.ReadOutcomesAsync(seqs), node.RecordReader.ReadJobsAsync(seqs));
        await Task.WhenAll(outcomesTask, jobsTask);
        var (outcomes, jobs) = (await outcomesTask, await jobsTask);
        var retained = node.Host.Read(engine =>
            seqs.Select((seq, i) => engine.Runs.IsLive(seq) || engine.History.IsRetained(in outcomes[i])).ToArray());
        foreach (var entry in entries)
        {
            var i = Array.BinarySearch(seqs, entry.Outcome.RunSeq);
            var isShown = retained[i] && !outcomes[i].IsDeleted && jobs[i].Seq != 0;
            into.Add(new Reading(
                entry, isShown ? ToSampledJob(entry, in outcomes[i], in jobs[i]) : null, !retained[i]));
        }

        return outcomes.Sum(static end => (long)end.ResultOrError.Length)
            + jobs.Sum(static job => job.Seq == 0 ? 0L : job.Spec.Body.Length);
    }

    private static SampledJob ToSampledJob(SampledOutcome entry, in OutcomeRecord outcome, in JobRecord job)
    {
        var type = JobBody.Read(job.Spec.Body).Type;
        if (entry.Outcome.State != RunState.Succeeded)
        {
            return outcome.ClusterOutcomeSeq == entry.OutcomeNumber
                ? new SampledJob(type, null, Math.Max(1, outcome.AttemptCount))
                : new SampledJob(type, null, 1, IsOutcomeReplaced: true);
        }

        var durationMs =
            outcome.DurationMs > 0 ? outcome.DurationMs : Math.Max(0, outcome.FinishedMs - outcome.LeasedMs);
        return new SampledJob(type, durationMs, Math.Max(0, outcome.AttemptCount - 1));
    }

    /// <summary>What the store holds for a sampled outcome. The job is null if it has expired or was deleted.</summary>
    private readonly record struct Reading(SampledOutcome Entry, SampledJob? Job, bool IsExpired);
}
