using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sched.Sdk;
using Sched.Sdk.Relay;

namespace Sched.Hosting;

/// <summary>Runs a relay per database, so that an unreachable database does not block the others.</summary>
internal sealed class OutboxRelays(Outbox outbox, SchedClient client, DevNode devNode, ILoggerFactory logs)
    : BackgroundService
{
    private readonly OutboxRelay[] _relays =
        [.. outbox.Databases.Select(database => new OutboxRelay(database, client, logs.CreateLogger("Sched")))];

    /// <summary>Submits the oldest jobs from each database's outbox, and returns the total count.</summary>
    public async Task<int> RelayAsync(CancellationToken cancellationToken)
    {
        var count = 0;
        foreach (var relay in _relays)
        {
            count += await relay.RelayAsync(cancellationToken);
        }

        return count;
    }

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(_relays.Select(relay => relay.PrepareAsync(cancellationToken)));
        await base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (_relays.Length > 0)
        {
            await devNode.Found.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(
                _relays.SelectMany(each => new[] { each.RunAsync(stoppingToken), each.CleanUpAsync(stoppingToken) }));
        }
    }
}
