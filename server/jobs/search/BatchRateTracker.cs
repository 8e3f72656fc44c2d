using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>
/// Measures how fast the jobs of batches finish. It samples a batch only when the batch is read, so it costs nothing
/// per job. Runs on the scheduler.
/// </summary>
internal sealed class BatchRateTracker
{
    private const long RateWindowMs = 30_000;
    private const long MinWindowMs = 1_000;
    private const long SampleIntervalMs = 5_000;
    private const double MaxEstimatedRemainingMs = 365 * 24 * 3_600_000d;

    // Twice the largest page of batches. A batch has at most eight samples.
    private const int MaxTrackedBatches = 2_000;

    private readonly Dictionary<long, List<(long AtMs, long Finished)>> _samplesByBatch = [];

    /// <summary>Returns null if the batch has no unfinished jobs, or the window is still too short.</summary>
    public BatchRate? MeasureRate(BatchView batch, long nowMs, long epochUnixMs)
    {
        if (batch.LiveJobCount == 0)
        {
            _samplesByBatch.Remove(batch.Number);
            return null;
        }

        var total = batch.JobCount - batch.LiveJobCount;
        var (fromMs, before) = RecordSample(batch, nowMs, total);
        var (windowMs, finished) = (nowMs - fromMs, total - before);
        var remainingMs = finished == 0 ? double.PositiveInfinity : (double)batch.LiveJobCount * windowMs / finished;
        return windowMs < MinWindowMs ? null : new BatchRate
        {
            Finished = finished,
            Window = Times.ToDuration(windowMs),
            EstimatedFinishAt = remainingMs > MaxEstimatedRemainingMs
                ? null
                : Times.ToTimestamp(epochUnixMs, nowMs + (long)remainingMs),
        };
    }

    // Records the count, and returns the sample at which the window begins.
    private (long AtMs, long Finished) RecordSample(BatchView batch, long nowMs, long finished)
    {
        if (!_samplesByBatch.TryGetValue(batch.Number, out var samples))
        {
            if (_samplesByBatch.Count == MaxTrackedBatches)
            {
                _samplesByBatch.Clear();
            }

            // A batch that is done has unfinished jobs only after a requeue, whose time is not known.
            _samplesByBatch[batch.Number] = samples =
                [batch.CompletedAtMs == 0 ? (batch.OpenedAtMs, 0) : (nowMs, finished)];
        }

        // A requeue lowers the count, and a clock correction may lower the time.
        if (finished < samples[^1].Finished || nowMs < samples[^1].AtMs)
        {
            samples.Clear();
        }

        if (samples.Count == 0 || nowMs - samples[^1].AtMs >= SampleIntervalMs)
        {
            samples.Add((nowMs, finished));
        }

        while (samples.Count > 1 && nowMs - samples[1].AtMs >= RateWindowMs)
        {
            samples.RemoveAt(0);
        }

        return samples[0];
    }
}
