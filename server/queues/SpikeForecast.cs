using System.Runtime.InteropServices;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>
/// Finds queues with many jobs due in the same minute, and estimates when the last job starts. Examines only the
/// busiest minutes, and samples the jobs if there are very many.
/// </summary>
internal sealed class SpikeForecast(Replica node)
{
    private const int MinutesMax = 20;
    private const int SpikesMax = 20;
    private const int JobsMin = 10;

    // The maximum number of jobs sampled for each minute of the forecast. Scanning this many holds the engine lock for
    // about a millisecond.
    private const int LooksPerMinute = 250_000;
    private const long MsPerMinute = 60_000;

    private readonly Dictionary<uint, QueueWorkerCounts> _crowds = QueueWorkerCounts.OfAll(node);

    // For each queue, the estimated cluster time at which its workers will have finished the backlog and all earlier
    // spikes in the forecast.
    private readonly Dictionary<uint, long> _freeMs = [];

    /// <param name="fromMs">The start of the first minute.</param>
    /// <param name="due">How many jobs are due in each minute.</param>
    /// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
    /// <param name="maySee">Returns whether the caller may see a namespace's queues.</param>
    public async Task<IEnumerable<Spike>> ListAsync(
        long fromMs, long[] due, long epochUnixMs, Func<string, bool> maySee)
    {
        var spikes = new List<Spike>();
        foreach (var (minute, count) in due.Index().Where(static minute => minute.Item >= JobsMin)
            .OrderByDescending(static minute => minute.Item).Take(MinutesMax).OrderBy(static minute => minute.Index))
        {
            var dueMs = fromMs + (minute * MsPerMinute);
            foreach (var (queue, jobs) in CountByQueue(dueMs, count).Where(static queue => queue.Value >= JobsMin))
            {
                var spike = Of(queue, jobs, dueMs, epochUnixMs);
                if (maySee(spike.Namespace))
                {
                    spikes.Add(spike);
                }
            }

            await Task.Yield();
        }

        return spikes.OrderByDescending(static spike => spike.Jobs).Take(SpikesMax).OrderBy(static spike => spike.Due);
    }

    private Dictionary<uint, long> CountByQueue(long dueMs, long count)
    {
        var queues = new Dictionary<uint, long>();
        if (!node.Host.Read(engine => engine.Due.FindQueues(
            dueMs, LooksPerMinute, queue => CollectionsMarshal.GetValueRefOrAddDefault(queues, queue, out _)++)))
        {
            // Extrapolate from the sample.
            var seen = Math.Max(1, queues.Values.Sum());
            foreach (var queue in queues.Keys)
            {
                queues[queue] = (long)((double)queues[queue] * count / seen);
            }
        }

        return queues;
    }

    private Spike Of(uint queue, long jobs, long dueMs, long epochUnixMs)
    {
        var (view, space, runUs) = node.Host.Read(engine => (
            engine.Queues.Get(queue), engine.Namespaces.NameOf(engine.Queues.NamespaceOf(queue)),
            engine.Queues.StatsOf(PeriodOwner.Queue, queue).TypicalRunUs));
        var time = new DrainRateEstimate(view, _crowds.GetValueOrDefault(queue).Slots, runUs);
        var spike = new Spike
        {
            Namespace = space,
            Queue = view.Name,
            Due = Times.ToTimestamp(epochUnixMs, dueMs),
            Jobs = jobs,
        };
        if (time.Of(jobs) is { } all && time.UntilLastStart(jobs) is { } untilLast)
        {
            var free = _freeMs.TryGetValue(queue, out var known)
                ? known
                : node.Runtime.NowMs + (long)time.Of(view.Ready)!.Value.TotalMilliseconds;
            var startMs = Math.Max(dueMs, free);
            _freeMs[queue] = startMs + (long)all.TotalMilliseconds;
            spike.LastStart = Times.ToTimestamp(epochUnixMs, startMs + (long)untilLast.TotalMilliseconds);
        }

        return spike;
    }
}
