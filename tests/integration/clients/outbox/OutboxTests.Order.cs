using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Sdk.Relay;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <content>The order of a fairness key's jobs.</content>
public abstract partial class OutboxTests
{
    private int[] Orders => [.. _shop.Runs.Select(static run => run.Order)];

    [Fact]
    public async Task Several_relays_keep_the_order_of_each_key_in_an_ordered_queue()
    {
        const int Jobs = OutboxSql.MaxRowsPerRead + 44;
        const int Keys = 10;
        using var first = NewHost();
        using var second = NewHost();
        await SetOrderingAsync(first, QueueOrdering.Block);
        await RunInAsync(first, jobs =>
        {
            for (var order = 0; order < Jobs; order++)
            {
                jobs.Enqueue(new Paid(order), WithKey($"{order % Keys}"));
            }
        });

        await Task.WhenAll(DrainAsync(first), DrainAsync(second));
        await first.StartAsync(Cancelled);

        await Eventually.Holds(() => _shop.Runs.Count == Jobs, "all jobs ran");
        Assert.All(Orders.GroupBy(static order => order % Keys), static key => Assert.Equal(key.Order(), key));
    }

    [Fact]
    public async Task Sets_and_enqueues_of_one_transaction_keep_their_order_in_an_ordered_queue()
    {
        using var host = await StartAsync();
        await SetOrderingAsync(host, QueueOrdering.Block);

        await RunInAsync(host, jobs =>
        {
            for (var order = 0; order < 8; order += 2)
            {
                jobs.SetByUniqueKey($"{_queue}-{order}", new Paid(order), WithKey("acme"));
                jobs.Enqueue(new Paid(order + 1), WithKey("acme"));
            }
        });

        await Eventually.Holds(() => _shop.Runs.Count == 8, "all jobs ran");
        Assert.Equal(Enumerable.Range(0, 8), Orders);
    }

    [Theory]
    [InlineData(QueueOrdering.Block, 2)]
    [InlineData(QueueOrdering.Continue, 2)]
    [InlineData(QueueOrdering.None, 0)]
    public async Task A_rejected_job_blocks_its_key_in_an_ordered_queue_until_its_row_is_deleted(
        QueueOrdering ordering, long blocked)
    {
        using var host = NewHost();
        await SetOrderingAsync(host, ordering);
        await RunInAsync(host, static jobs =>
        {
            jobs.Enqueue(new Paid(1), WithKey("acme"));
            jobs.Enqueue(new Paid(2), new() { Key = "acme", Delay = TooLate });
            jobs.Enqueue(new Paid(3), WithKey("acme"));
            jobs.Enqueue(new Paid(4), WithKey("other"));
        });
        await DrainAsync(host);
        await RunInAsync(host, static jobs => jobs.Enqueue(new Paid(5), WithKey("acme")));

        // This instance retries the rejected job, as at every startup.
        using var next = NewHost();
        await DrainAsync(next);

        Assert.Equal(1 + blocked, await CountAsync());
        Assert.Equal(blocked, await RunAsync(
            "SELECT COUNT(*) FROM sched_outbox WHERE blocked_by IN "
            + "(SELECT position FROM sched_outbox WHERE rejected IS NOT NULL)"));
        var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancelled);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Equal(blocked > 0, health.Entries["sched"].Description!.Contains(" 2 ", StringComparison.Ordinal));

        await RunAsync("DELETE FROM sched_outbox WHERE rejected IS NOT NULL");
        await host.StartAsync(Cancelled);
        await Eventually.Holds(() => _shop.Runs.Count == 4, "the other jobs ran");
        Assert.True(blocked == 0 || Orders.Except([4]).SequenceEqual([1, 3, 5]));
    }

    protected async Task CheckRowLockedByAnotherRelayAsync(QueueOrdering ordering, int sent)
    {
        using var host = NewHost();
        await SetOrderingAsync(host, ordering);
        foreach (var key in new[] { "acme", "acme", "other" })
        {
            await RunInAsync(host, jobs => jobs.Enqueue(new Paid(1), WithKey(key)));
        }

        await using (var suspended = Connect(Database))
        {
            await suspended.OpenAsync(Cancelled);
            await using var transaction = await suspended.BeginTransactionAsync(Cancelled);
            await using var read = suspended.CreateCommand();
            read.CommandText = "SELECT 1 FROM sched_outbox WHERE position = 1 FOR UPDATE";
            await read.ExecuteScalarAsync(Cancelled);
            Assert.Equal(sent, await RelayAsync(host));
        }

        Assert.Equal(3 - sent, await RelayAsync(host));
    }

    private static JobOptions WithKey(string key) => new() { Key = key };

    private Task<long> SetOrderingAsync(IHost host, QueueOrdering ordering) => host.Services
        .GetRequiredService<SchedClient>().Admin.PutQueueAsync(_queue, new() { Ordering = ordering }, Cancelled);
}
