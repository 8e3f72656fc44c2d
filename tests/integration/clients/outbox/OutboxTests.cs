using System.Collections.Concurrent;
using System.Data;
using System.Data.Common;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using System.Transactions;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MySqlConnector;
using Npgsql;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Sdk.Relay;
using Sched.Tests.Integration.Raft;
using Sched.Tests.Integration.Store;
using Sched.Tests.Nodes;
using StackExchange.Profiling;
using StackExchange.Profiling.Data;
using StackExchange.Profiling.Internal;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <summary>Enqueues jobs in database transactions, with a real node.</summary>
public abstract partial class OutboxTests(OneNode node) : IAsyncLifetime
{
    // Tests run concurrently, so each uses its own queue.
    private readonly string _queue = $"shop-{Guid.NewGuid():N}";
    private readonly Shop _shop = new();

    protected string Database { get; private set; } = "";

    protected static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => Database = await CreateDatabaseAsync();

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task After_a_commit_the_job_runs_in_the_trace_of_the_order()
    {
        using var traces = new Traces();
        using var host = await StartAsync();
        using (var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start())
        {
            await PlaceAsync(host, [1], commits: false);
            await PlaceAsync(host, [2]);
            await Eventually.Holds(() => !_shop.Runs.IsEmpty, "the job runs");

            var run = _shop.Runs.Single();
            Assert.Equal((2, request.TraceId), (run.Order, run.Trace.TraceId));
            await Eventually.Holds(() => traces.Of(request).Length == 3, "the run has ended");
            var trace = traces.Of(request);
            Assert.Equal(["submit paid", "submit paid", "run paid"], trace.Select(static each => each.DisplayName));
            Assert.Equal(trace[1].SpanId, run.Trace.ParentSpanId);
        }
    }

    [Fact]
    public async Task A_relay_leaves_the_rows_of_a_namespace_that_differs_only_by_case()
    {
        using var host = NewHost();
        await PlaceAsync(host, [1]);
        await RunAsync("UPDATE sched_outbox SET namespace = 'Default'");

        Assert.Equal((0, 1L), (await RelayAsync(host), await CountAsync()));
    }

    [Fact]
    [Trait("Category", "Heavy")]
    public async Task Several_applications_share_the_work_and_each_job_runs_once()
    {
        using var sent = new SentJobs(_queue);
        using (var host = NewHost())
        {
            await PlaceAsync(host, [.. Enumerable.Range(1, 2_000)]);
        }

        var hosts = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => StartAsync()));
        await Eventually.Holds(() => _shop.Runs.Count >= 2_000, "all jobs ran");
        await Eventually.HoldsAsync(async () => await CountAsync() == 0, "the table is empty");
        foreach (var host in hosts)
        {
            await host.StopAsync(Cancelled);
            host.Dispose();
        }

        Assert.Equal(Enumerable.Range(1, 2_000), _shop.Runs.Select(static run => run.Order).Order());
        CheckSent(sent.Count, 2_000);
    }

    [Fact]
    public async Task A_stopping_application_flushes_its_outbox()
    {
        using (var host = await StartAsync())
        {
            await PlaceAsync(host, [1]);
            await host.StopAsync(Cancelled);
        }

        Assert.Equal(0, await CountAsync());
    }

    [Fact]
    public async Task Jobs_wait_while_the_cluster_is_unreachable_and_run_when_it_returns()
    {
        var address = new IPEndPoint(IPAddress.Loopback, Ports.Hold());
        using var sent = new SentJobs(_queue);
        using var host = await StartAsync($"http://{address}");
        await PlaceAsync(host, [1]);
        await Eventually.Holds(() => sent.Count > 0, "a submit has failed");

        using var line = new Relay(address, IPEndPoint.Parse(new Uri(node.Endpoint).Authority));
        await Eventually.Holds(() => !_shop.Runs.IsEmpty, "the job runs");
        await Eventually.HoldsAsync(async () => await CountAsync() == 0, "the table is empty");
    }

    [Fact]
    public async Task The_outbox_keeps_working_after_its_table_is_dropped()
    {
        using var host = await StartAsync();
        await PlaceAsync(host, [1]);
        await Eventually.HoldsAsync(async () => await CountAsync() == 0, "the table is empty");
        await RunAsync("DROP TABLE sched_outbox");

        await PlaceAsync(host, [2]);
        await Eventually.Holds(() => _shop.Runs.Count == 2, "both jobs ran");
    }

    [Fact]
    public async Task A_connection_keeps_working_after_its_first_job_is_rolled_back()
    {
        using var host = NewHost();
        await using var connection = Connect(Database);
        await connection.OpenAsync(Cancelled);
        await PlaceInAsync(connection, host, [1], commits: false);

        await PlaceInAsync(connection, host, [2]);
        Assert.Equal(1, await CountAsync());
    }

    [Fact]
    public async Task A_job_in_a_second_database_is_rejected_until_that_database_is_configured()
    {
        var second = await CreateDatabaseAsync();
        using (var host = await StartAsync())
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(
                () => PlaceAsync(host, [1], connection: Connect(second)));
            var connect = $"sched.Outbox += _ => new {Connect(second).GetType().Name}(\"...\")";
            Assert.Contains(connect, error.Message, StringComparison.Ordinal);
        }

        using var both = await StartAsync(alsoIn: second);
        await PlaceAsync(both, [2], connection: Connect(second));
        await PlaceAsync(both, [3]);
        await Eventually.Holds(() => _shop.Runs.Count == 2, "the jobs of both databases ran");
    }

    [Fact]
    public async Task A_job_is_rejected_if_its_database_is_reachable_only_through_the_request_tenant()
    {
        var tenant = new AsyncLocal<string>();
        using var host = NewHost(connect: () => Connect(tenant.Value ?? Database));
        tenant.Value = await CreateDatabaseAsync();

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => PlaceAsync(host, [1], connection: Connect(tenant.Value)));
    }

    [Fact]
    public async Task A_job_that_replaces_a_running_job_runs_after_it()
    {
        using var host = await StartAsync();
        var unique = new JobOptions { UniqueKey = _queue, OnConflict = UniqueConflict.Replace };
        var jobs = host.Services.GetRequiredService<IJobClient>();
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _shop.Handling = release.Task;
        await jobs.EnqueueAsync(new Paid(1), unique, Cancelled);
        await Eventually.Holds(() => !_shop.Runs.IsEmpty, "the old job runs");

        await using var connection = Connect(Database);
        await connection.OpenAsync(Cancelled);
        await using var transaction = await connection.BeginTransactionAsync(Cancelled);
        await jobs.In(transaction).EnqueueAsync(new Paid(2), unique, Cancelled);
        await transaction.CommitAsync(Cancelled);
        await Eventually.HoldsAsync(async () => await CountAsync() == 0, "the table is empty");

        Assert.Single(_shop.Runs);
        release.SetResult();
        await Eventually.Holds(() => _shop.Runs.Count == 2, "the new job runs");
    }

    [Fact]
    public async Task A_connection_wrapped_by_a_profiler_works()
    {
        using var host = await StartAsync();
        var profiler = new MiniProfiler("test", new MiniProfilerBaseOptions());
        await PlaceAsync(host, [1], connection: new ProfiledDbConnection(Connect(Database), profiler));
        await Eventually.Holds(() => !_shop.Runs.IsEmpty, "the job runs");
    }

    /// <summary>Creates an empty database and returns its connection string.</summary>
    protected abstract Task<string> CreateDatabaseAsync();

    /// <summary>Returns a closed connection.</summary>
    protected abstract DbConnection Connect(string database);

    /// <summary>Checks the number of submits that the outbox relays made for the given number of jobs.</summary>
    protected abstract void CheckSent(long sent, int jobs);

    protected IHost NewHost(string? endpoint = null, string? alsoIn = null, Func<DbConnection>? connect = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "shop" });
        builder.Configuration.AddInMemoryCollection(
        [
            new("Sched:Endpoints", endpoint ?? node.Endpoint),
            new("Sched:Queue", _queue),

            // Use a long timeout, so that on a busy machine a relay does not time out and send a job twice.
            new("Sched:Timeout", endpoint is null ? "00:01:00" : "00:00:01"),
        ]);
        builder.Services.AddSingleton(_shop);
        builder.AddSched(new JobCatalog().Add<OrderHandler, Paid>(), sched =>
        {
            sched.Outbox = _ => connect?.Invoke() ?? Connect(Database);
            sched.Outbox += alsoIn is null ? null : _ => Connect(alsoIn);
        });
        return builder.Build();
    }

    /// <summary>Runs one relay pass and returns the number of jobs found.</summary>
    protected static Task<int> RelayAsync(IHost host) =>
        host.Services.GetServices<IHostedService>().OfType<OutboxRelays>().Single().RelayAsync(Cancelled);

    protected async Task CheckFirstTransactionsAsync()
    {
        using var host = NewHost();
        await Task.WhenAll(Enumerable.Range(1, 8).Select(order => PlaceAsync(host, [order])));
        Assert.Equal(8, await CountAsync());
    }

    protected async Task CheckScopeAbortedDuringEnqueueAsync()
    {
        using (var first = NewHost())
        {
            await PlaceAsync(first, [1]);
        }

        // Roll back the transaction from the connect callback. On first use, the outbox invokes that callback after it
        // enlists in the transaction and before it inserts the job.
        Transaction? ambient = null;
        using var host = NewHost(connect: () =>
        {
            ambient!.Rollback();
            return Connect(Database);
        });
        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            ambient = Transaction.Current;
            await using var connection = Connect(Database);
            await connection.OpenAsync(Cancelled);
            var jobs = host.Services.GetRequiredService<IJobClient>();
            await Assert.ThrowsAsync<TransactionAbortedException>(
                () => jobs.In(connection).EnqueueAsync(new Paid(2), Cancelled));
        }

        Assert.Equal(1, await CountAsync());
    }

    protected async Task CheckTransactionScopeAsync(ConnectionUse use)
    {
        using var host = NewHost();
        var jobs = host.Services.GetRequiredService<IJobClient>();
        foreach (var (order, commits) in new[] { (1, false), (2, true), (3, false) })
        {
            await using var connection = Connect(Database);
            await (use == ConnectionUse.OpenedBeforeScope ? connection.OpenAsync(Cancelled) : Task.CompletedTask);
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await (use == ConnectionUse.OpenedInScope ? connection.OpenAsync(Cancelled) : Task.CompletedTask);
            await jobs.In(connection).EnqueueAsync(new Paid(order), Cancelled);
            await jobs.In(connection).EnqueueAsync(new Paid(order), Cancelled);
            Assert.Equal(use == ConnectionUse.Closed, connection.State == ConnectionState.Closed);
            if (commits)
            {
                scope.Complete();
            }
        }

        Assert.Equal(2, await CountAsync());
        await host.StartAsync(Cancelled);
        await Eventually.Holds(() => _shop.Runs.Count == 2, "the committed jobs run");
        Assert.All(_shop.Runs, static run => Assert.Equal(2, run.Order));
    }

    /// <summary>Adds jobs for some orders in one transaction.</summary>
    protected async Task PlaceAsync(
        IHost host, int[] orders, bool commits = true, DbConnection? connection = null)
    {
        await using var _ = connection ??= Connect(Database);
        await connection.OpenAsync(Cancelled);
        await PlaceInAsync(connection, host, orders, commits);
    }

    /// <summary>Adds jobs on an open connection and leaves it open.</summary>
    protected static async Task PlaceInAsync(DbConnection connection, IHost host, int[] orders, bool commits = true)
    {
        await using var transaction = await connection.BeginTransactionAsync(Cancelled);
        var jobs = host.Services.GetRequiredService<IJobClient>();
        foreach (var order in orders)
        {
            await jobs.In(transaction).EnqueueAsync(new Paid(order), Cancelled);
        }

        if (commits)
        {
            await transaction.CommitAsync(Cancelled);
        }
    }

    protected async Task<long> CountAsync() => (long)(await RunAsync("SELECT COUNT(*) FROM sched_outbox"))!;

    protected async Task<object?> RunAsync(string sql)
    {
        await using var connection = Connect(Database);
        await connection.OpenAsync(Cancelled);
        await using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The SQL is a test constant.
        command.CommandText = sql;
#pragma warning restore CA2100
        return await command.ExecuteScalarAsync(Cancelled);
    }

    private async Task<IHost> StartAsync(string? endpoint = null, string? alsoIn = null)
    {
        var host = NewHost(endpoint, alsoIn);
        await host.StartAsync(Cancelled);
        return host;
    }

    protected sealed record Paid(int Order);

    private sealed class Shop
    {
        public ConcurrentQueue<(int Order, Activity Trace)> Runs { get; } = [];

        /// <summary>
        /// The job handlers wait for this task before they return, so that a test can keep jobs running.
        /// </summary>
        public Task Handling { get; set; } = Task.CompletedTask;
    }

    private sealed class OrderHandler(Shop shop) : IJob<Paid>
    {
        public Task RunAsync(Paid message, JobContext job, CancellationToken cancellationToken)
        {
            shop.Runs.Enqueue((message.Order, Activity.Current!));
            return shop.Handling;
        }
    }

    /// <summary>
    /// Collects finished activities. Like OpenTelemetry, it ignores an activity whose parent is not recorded.
    /// </summary>
    private sealed class Traces : IDisposable
    {
        private readonly ConcurrentQueue<Activity> _ended = [];
        private readonly ActivityListener _listener;

        public Traces()
        {
            _listener = new ActivityListener
            {
                ShouldListenTo = static source => source.Name is "Sched" or "Npgsql",
                Sample = static (ref ActivityCreationOptions<ActivityContext> options) =>
                    options.Parent == default || options.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded)
                        ? ActivitySamplingResult.AllDataAndRecorded
                        : ActivitySamplingResult.None,
                ActivityStopped = _ended.Enqueue,
            };
            ActivitySource.AddActivityListener(_listener);
        }

        public Activity[] Of(Activity request) =>
            [.. _ended.Where(each => each.TraceId == request.TraceId && each.Source.Name == "Sched")];

        public void Dispose() => _listener.Dispose();
    }

    /// <summary>Counts the jobs that this process submits to the given queue.</summary>
    private sealed class SentJobs : IDisposable
    {
        private readonly MeterListener _listener = new();
        private long _count;

        public SentJobs(string queue)
        {
            _listener.InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument is { Name: "messaging.client.sent.messages", Meter.Name: "Sched" })
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            };
            _listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
            {
                if (tags.ToArray().Contains(new("messaging.destination.name", queue)))
                {
                    Interlocked.Add(ref _count, value);
                }
            });
            _listener.Start();
        }

        public long Count => Interlocked.Read(ref _count);

        public void Dispose() => _listener.Dispose();
    }
}

/// <summary>The state of the caller's connection when it is used inside a <see cref="TransactionScope"/>.</summary>
public enum ConnectionUse
{
    OpenedInScope,
    OpenedBeforeScope,
    Closed,
}

/// <summary>Runs the outbox tests on SQLite, which allows only one writer at a time.</summary>
public sealed class SqliteOutboxTests(OneNode node) : OutboxTests(node), IClassFixture<OneNode>, IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    protected override Task<string> CreateDatabaseAsync() =>
        Task.FromResult($"Data Source={Path.Combine(_directory.Path, $"{Guid.NewGuid():N}.db")};Pooling=False");

    protected override DbConnection Connect(string database) => new SqliteConnection(database);

    // Without row locks, several relays may send the same job.
    protected override void CheckSent(long sent, int jobs) => Assert.InRange(sent, jobs, jobs * 3);
}

/// <summary>Runs the outbox tests on PostgreSQL, where each relay locks the rows that it submits.</summary>
public sealed class PostgreSqlOutboxTests(OneNode node, PostgreSqlServer server)
    : OutboxTests(node), IClassFixture<OneNode>, IClassFixture<PostgreSqlServer>
{
    [Fact]
    public Task Concurrent_first_transactions_create_one_table() => CheckFirstTransactionsAsync();

    [Fact]
    public Task Transactions_with_keys_in_any_order_do_not_deadlock() => CheckNoDeadlockAsync();

    [Theory]
    [InlineData(ConnectionUse.OpenedInScope)]
    [InlineData(ConnectionUse.OpenedBeforeScope)]
    [InlineData(ConnectionUse.Closed)]
    public Task A_job_runs_only_if_its_TransactionScope_commits(ConnectionUse use) => CheckTransactionScopeAsync(use);

    [Fact]
    public Task A_TransactionScope_that_aborts_during_the_call_leaves_no_job() => CheckScopeAbortedDuringEnqueueAsync();

    [Theory]
    [InlineData(QueueOrdering.Block, 1)]
    [InlineData(QueueOrdering.None, 2)]
    public Task A_row_that_another_relay_has_locked_holds_back_its_key_only_in_an_ordered_queue(
        QueueOrdering ordering, int sent) => CheckRowLockedByAnotherRelayAsync(ordering, sent);

    [Fact]
    public async Task A_job_is_rejected_when_its_connection_has_changed_to_a_schema_that_no_relay_reads()
    {
        using var host = NewHost();
        await using var connection = new NpgsqlConnection(Database);
        await connection.OpenAsync(Cancelled);
        await PlaceInAsync(connection, host, [1]);
        await using var change = new NpgsqlCommand(
            "CREATE SCHEMA tenant CREATE TABLE sched_outbox (LIKE public.sched_outbox INCLUDING ALL); "
            + "SET search_path = tenant",
            connection);
        await change.ExecuteNonQueryAsync(Cancelled);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => PlaceInAsync(connection, host, [2]));
        Assert.Contains(".tenant)", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_transaction_has_several_jobs_in_a_schema_with_a_capital_letter()
    {
        await RunAsync("CREATE SCHEMA \"Shop\"");
        var shop = $"{Database};Search Path='\"Shop\"'";
        using var host = NewHost(connect: () => Connect(shop));

        await PlaceAsync(host, [1, 2], connection: Connect(shop));
        Assert.Equal(2, await RelayAsync(host));
    }

    [Fact]
    public async Task A_job_is_rejected_when_the_relay_has_found_a_table_in_another_schema()
    {
        using var host = NewHost(connect: () => Connect($"{Database};Search Path=tenant,public"));
        await PlaceAsync(host, [1]);
        Assert.Equal(1, await RelayAsync(host));
        await RunAsync("CREATE SCHEMA tenant CREATE TABLE sched_outbox (LIKE public.sched_outbox INCLUDING ALL)");
        await RelayAsync(host);

        await Assert.ThrowsAsync<InvalidOperationException>(() => PlaceAsync(host, [2]));
    }

    protected override Task<string> CreateDatabaseAsync() => server.CreateDatabaseAsync();

    protected override DbConnection Connect(string database) => new NpgsqlConnection(database);

    protected override void CheckSent(long sent, int jobs) => Assert.Equal(jobs, sent);
}

/// <summary>
/// Runs the outbox tests on a database with MySQL's dialect, which cannot create a table inside a transaction.
/// </summary>
public abstract class MySqlDialectOutboxTests(OneNode node, MySqlDialectServer server) : OutboxTests(node)
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task The_first_transaction_can_read_and_then_set_a_job_by_unique_key(bool isStarted, int sets)
    {
        await RunAsync("CREATE TABLE orders (number INT)");
        using var host = NewHost();
        await (isStarted ? host.StartAsync(Cancelled) : Task.CompletedTask);
        await using var connection = new MySqlConnection(Database);
        await connection.OpenAsync(Cancelled);
        await using var transaction = await connection.BeginTransactionAsync(Cancelled);
        await using var read = new MySqlCommand("SELECT COUNT(*) FROM orders", connection, transaction);
        await read.ExecuteScalarAsync(Cancelled);

        for (var i = 0; i < sets; i++)
        {
            await host.Services.GetRequiredService<IJobClient>().In(transaction)
                .SetByUniqueKeyAsync(Database, new Paid(i), cancellationToken: Cancelled);
        }

        await transaction.CommitAsync(Cancelled);
        Assert.Equal(1L, await RunAsync("SELECT COUNT(*) FROM sched_outbox_versions"));
        await (isStarted ? host.StopAsync(Cancelled) : Task.CompletedTask);
    }

    [Fact]
    public async Task The_start_leaves_an_empty_database_empty()
    {
        using var host = NewHost();
        await host.StartAsync(Cancelled);
        await host.StopAsync(Cancelled);

        Assert.Equal(0L, await RunAsync(OutboxSql.CountTables));
    }

    [Fact]
    public async Task An_open_transaction_does_not_hold_back_committed_jobs()
    {
        using var host = NewHost();
        await using var slow = Connect(Database);
        await slow.OpenAsync(Cancelled);
        await using var open = await slow.BeginTransactionAsync(Cancelled);
        await host.Services.GetRequiredService<IJobClient>().In(open).EnqueueAsync(new Paid(0), Cancelled);

        // The optimizer's plan depends on the share of rows that a statement selects.
        foreach (var count in (int[])[1, 2, 3, 5, 10, 40, 200])
        {
            await PlaceAsync(host, [.. Enumerable.Range(1, count)]);
            Assert.Equal(count, await RelayAsync(host));
        }
    }

    [Fact]
    public Task Concurrent_first_transactions_create_one_table() => CheckFirstTransactionsAsync();

    [Fact]
    public Task Transactions_with_keys_in_any_order_do_not_deadlock() => CheckNoDeadlockAsync();

    [Theory]
    [InlineData(ConnectionUse.OpenedInScope)]
    [InlineData(ConnectionUse.OpenedBeforeScope)]
    [InlineData(ConnectionUse.Closed)]
    public Task A_job_runs_only_if_its_TransactionScope_commits(ConnectionUse use) => CheckTransactionScopeAsync(use);

    [Fact]
    public Task A_TransactionScope_that_aborts_during_the_call_leaves_no_job() => CheckScopeAbortedDuringEnqueueAsync();

    [Fact]
    public async Task The_first_job_does_not_commit_the_order()
    {
        using var host = NewHost();
        await RunAsync("CREATE TABLE orders (number INT)");
        await using (var connection = new MySqlConnection(Database))
        {
            await connection.OpenAsync(Cancelled);
            await using var transaction = await connection.BeginTransactionAsync(Cancelled);
            await using var order = new MySqlCommand(
                "INSERT INTO orders VALUES (1); SELECT COUNT(*) FROM orders", connection, transaction);
            Assert.Equal(1L, await order.ExecuteScalarAsync(Cancelled));
            await host.Services.GetRequiredService<IJobClient>()
                .In(transaction).EnqueueAsync(new Paid(1), Cancelled);
        }

        Assert.Equal((0L, 0L), (await RunAsync("SELECT COUNT(*) FROM orders"), await CountAsync()));
    }

    [Fact]
    public async Task Servers_that_differ_only_by_port_are_distinct()
    {
        using var host = NewHost();
        await PlaceAsync(host, [1], connection: Connect($"{Database};Port=3306"));

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => PlaceAsync(host, [2], connection: Connect($"{Database};Port=3307")));
    }

    [Fact]
    public async Task An_uncommitted_job_is_not_relayed_by_a_connection_that_used_read_uncommitted()
    {
        var pool = $"{Database};ConnectionReset=false;MaximumPoolSize=1";
        await using (var report = Connect(pool))
        {
            await report.OpenAsync(Cancelled);
            await using var reading = await report.BeginTransactionAsync(
                System.Data.IsolationLevel.ReadUncommitted, Cancelled);
        }

        using var host = NewHost(connect: () => Connect(pool));
        await using var connection = Connect(Database);
        await connection.OpenAsync(Cancelled);
        await using var transaction = await connection.BeginTransactionAsync(Cancelled);
        await host.Services.GetRequiredService<IJobClient>()
            .In(transaction).EnqueueAsync(new Paid(1), Cancelled);

        Assert.Equal(0, await RelayAsync(host));
        await transaction.CommitAsync(Cancelled);
        Assert.Equal(1, await RelayAsync(host));
    }

    protected override Task<string> CreateDatabaseAsync() => server.CreateDatabaseAsync();

    protected override DbConnection Connect(string database) => new MySqlConnection(database);

    // Without row locks, several relays may send the same job.
    protected override void CheckSent(long sent, int jobs) => Assert.InRange(sent, jobs, jobs * 3);
}

public sealed class MariaDbOutboxTests(OneNode node, MariaDbServer server)
    : MySqlDialectOutboxTests(node, server), IClassFixture<OneNode>, IClassFixture<MariaDbServer>;

[Trait("Category", "Scheduled")]
public sealed class MySqlOutboxTests(OneNode node, MySqlServer server)
    : MySqlDialectOutboxTests(node, server), IClassFixture<OneNode>, IClassFixture<MySqlServer>;
