using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>Finds the queues whose backlog takes longest to drain with the current workers.</summary>
internal sealed class QueueForecast(Replica node)
{
    private const int QueuesPerTurn = 256;
    private const int ShownMax = 20;

    /// <param name="maySee">Returns whether the caller may see a namespace's queues.</param>
    public async Task<IEnumerable<QueueBacklog>> ListAsync(Func<string, bool> maySee)
    {
        var crowds = QueueWorkerCounts.OfAll(node);
        var count = node.Host.Read(static engine => engine.Queues.Count);
        var found = new List<QueueBacklog>();
        for (var first = 1; first <= count; first += QueuesPerTurn)
        {
            var some = Enumerable.Range(first, Math.Min(QueuesPerTurn, count - first + 1));
            found.AddRange(node.Host.Read(engine => some.Select(queue => engine.Queues.Get((uint)queue))
                .Where(static queue => !queue.IsDeleted && queue.Scheduled + queue.Ready > 0)
                .Select(queue => (
                    Queue: queue,
                    Space: engine.Namespaces.NameOf(queue.Namespace),
                    engine.Queues.StatsOf(PeriodOwner.Queue, queue.Number).TypicalRunUs)).ToArray())
                .Where(each => maySee(each.Space))
                .Select(each => Of(
                    each.Queue, each.Space, crowds.GetValueOrDefault(each.Queue.Number).Slots, each.TypicalRunUs)));
            await Task.Yield();
        }

        // Queues without workers never drain, so they sort first.
        return found.OrderByDescending(static work => work.DrainTime?.ToTimeSpan() ?? TimeSpan.MaxValue)
            .ThenByDescending(static work => work.Jobs).Take(ShownMax);
    }

    private static QueueBacklog Of(QueueView queue, string space, long slots, long runUs)
    {
        var spike = new DrainRateEstimate(queue, slots, runUs);
        var jobs = queue.Scheduled + queue.Ready;
        return new QueueBacklog
        {
            Namespace = space,
            Queue = queue.Name,
            Jobs = jobs,
            Slots = spike.Slots,
            TypicalDuration = DrainRateEstimate.ToDuration(runUs),
            DrainTime = spike.Of(jobs) is { } time ? Times.ToDuration((long)time.TotalMilliseconds) : null,
        };
    }
}
