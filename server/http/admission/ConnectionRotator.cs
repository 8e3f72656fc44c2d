using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;

namespace Sched.Server.Http;

/// <summary>
/// Gracefully closes a connection on which requests keep failing as unavailable. A load balancer picks a node only for
/// a new connection, so a client with a single address would otherwise stay with a node that is cut off from the rest.
/// </summary>
internal sealed class ConnectionRotator(TimeProvider time)
{
    // Longer than an election, so that a leader change does not make all clients reconnect.
    private static readonly TimeSpan FailingTimeBeforeReconnect = TimeSpan.FromSeconds(5);

    // A failure after a longer pause belongs to another outage. A failing request takes up to 5 s.
    private static readonly TimeSpan MaxGapBetweenFailures = TimeSpan.FromSeconds(15);

    /// <summary>Call this when a client's request has completed.</summary>
    public void RecordRequestResult(HttpContext context, StatusCode? code)
    {
        if (code != StatusCode.Unavailable || context.Features.Get<IConnectionItemsFeature>()?.Items is not { } items)
        {
            return;
        }

        var now = time.GetTimestamp();
        long since;

        // The requests of one connection complete concurrently.
        lock (items)
        {
            since = items.TryGetValue(this, out var found) && found is Outage known
                && time.GetElapsedTime(known.LastFailureTimestamp, now) <= MaxGapBetweenFailures
                ? known.FirstFailureTimestamp
                : now;
            items[this] = new Outage(since, now);
        }

        if (time.GetElapsedTime(since, now) >= FailingTimeBeforeReconnect)
        {
            context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        }
    }

    private sealed record Outage(long FirstFailureTimestamp, long LastFailureTimestamp);
}
