using Microsoft.Extensions.Diagnostics.HealthChecks;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Reports whether the cluster is reachable, whether one of the application's queues is paused or lacks its declared
/// ordering, and whether an outbox job was rejected or is stuck. Other applications' queues are ignored.
/// </summary>
internal sealed class SchedHealthCheck(SchedClient client, JobCatalog catalog, SchedOptions settings, Outbox outbox)
    : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var own = catalog.QueuesWith(settings.Queue).Union(settings.Queues.Keys).ToHashSet(StringComparer.Ordinal);
            var queues = await client.Admin.ListQueuesAsync(cancellationToken);
            var faults = queues
                .Where(queue => IsPausedByRequest(queue) && own.Contains(queue.Name))
                .Select(static queue => $"Queue '{queue.Name}' is paused.")
                .ToList();
            faults.AddRange(settings.GetOrderedQueues()
                .ExceptBy(
                    queues.Select(static queue => (queue.Name, queue.Ordering)),
                    static declared => (declared.Key, declared.Value))
                .Select(static declared =>
                    $"Queue '{declared.Key}' does not have its declared ordering, {declared.Value}. When it is empty, "
                    + $"run: schedctl queue put {declared.Key} --ordering "
                    + (declared.Value == QueueOrdering.Block ? "block" : "continue")));
            var rejected = await outbox.CountRejectedAsync(cancellationToken);
            if (rejected.Count > 0)
            {
                faults.Add($"The cluster rejected {rejected.Count} outbox jobs. One reason: {rejected.Why}");
                if (await outbox.CountBlockedAsync(cancellationToken) is > 0 and var blocked)
                {
                    faults.Add($"They block {blocked} later jobs: dependents, or jobs of their ordered keys.");
                }
            }

            faults.AddRange(outbox.Databases.Select(static database => database.RelayError).OfType<string>()
                .Select(static error => $"Outbox jobs cannot be submitted: {error}"));
            return faults.Count == 0 ? HealthCheckResult.Healthy()
                : new HealthCheckResult(context.Registration.FailureStatus, string.Join(' ', faults));
        }
        catch (SchedException error)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, error.Message);
        }
    }

    // A handler's pause ends by itself, and shows that the application works.
    private static bool IsPausedByRequest(QueueInfo queue) =>
        queue.IsPaused && queue.Pauses is not [{ Source: PauseSource.Handler }];
}
