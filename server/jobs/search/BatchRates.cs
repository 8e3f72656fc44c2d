using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>
/// Measures how fast the jobs of batches finish. It samples a batch only when the batch is read, so it costs nothing
/// per job. Runs on the scheduler.
/// </summary>
internal sealed class BatchRates
{
    private const long WindowMs = 30_000;
    private const long WindowMinMs = 1_000;
    private const long SampleIntervalMs = 5_000;
    private const double EstimateMaxMs = 365 * 24 * 3_600_000d;

    // Twice the largest page of batches. A batch has at most eight samples.
    private const int BatchesMax = 2_000;

    private readonly Dictionary<long, List<(long AtMs, long Finished)>> _samples = [];

    /// <summary>Returns null if the batch has no unfinished jobs, or the window is still too short.</summary>
    public BatchRate? Of(BatchView batch, long nowMs, long epochUnixMs)
    {
        if (batch.Live == 0)
        {
            _samples.Remove(batch.Number);
            return null;
        }

        var total = batch.Members - batch.Live;
        var (fromMs, before) = Sample(batch, nowMs, total);
        var (windowMs, finished) = (nowMs - fromMs, total - before);
        var leftMs = finished == 0 ? double.PositiveInfinity : (double)batch.Live * windowMs / finished;
        return windowMs < WindowMinMs ? null : new BatchRate
        {
            Finished = finished,
            Window = Times.ToDuration(windowMs),
            EstimatedFinishAt = leftMs > EstimateMaxMs ? null : Times.ToTimestamp(epochUnixMs, nowMs + (long)leftMs),
        };
    }

    // Records the count, and returns the sample at which the window begins.
    private (long AtMs, long Finished) Sample(BatchView batch, long nowMs, long finished)
    {
        if (!_samples.TryGetValue(batch.Number, out var samples))
        {
            if (_samples.Count == BatchesMax)
            {
                _samples.Clear();
            }

            // A batch that is done has unfinished jobs only after a requeue, whose time is not known.
            _samples[batch.Number] = samples = [batch.DoneMs == 0 ? (batch.OpenedMs, 0) : (nowMs, finished)];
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

        while (samples.Count > 1 && nowMs - samples[1].AtMs >= WindowMs)
        {
            samples.RemoveAt(0);
        }

        return samples[0];
    }
}
