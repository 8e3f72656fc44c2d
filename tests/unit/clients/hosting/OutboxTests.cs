using System.Transactions;
using Grpc.Core;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Sched.Hosting;
using Sched.Sdk;
using Sched.Sdk.Relay;
using Sched.Tests.Fakes;
using Sched.Tests.Wording;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Hosting;

/// <summary>
/// Enqueues jobs in a transaction of the application's database (in-memory SQLite), running each relay step explicitly.
/// Tests with real nodes and PostgreSQL are in tests/integration/clients/outbox.
/// </summary>
public sealed partial class OutboxTests : IDisposable
{
    private readonly string _database = $"Data Source={Guid.NewGuid():N};Mode=Memory;Cache=Shared";
    private readonly SqliteConnection _connection;
    private readonly List<string> _submitted = [];

    public OutboxTests()
    {
        _connection = new SqliteConnection(_database);
        _connection.Open();
        Run("CREATE TABLE orders (number INTEGER)");
    }

    public void Dispose() => _connection.Dispose();

    [Fact]
    public void A_commit_stores_both_the_order_and_the_job()
    {
        using var shop = Start();
        Place(shop, 7);
        Assert.Equal((1, 1), (Count("orders"), Count("sched_outbox")));
        Assert.Empty(_submitted);

        Assert.Equal(1, Relay(shop));
        Assert.Equal(["""order-placed {"number":7}"""], _submitted);
        Assert.Equal(0, Count("sched_outbox"));
        Assert.Equal(0, Relay(shop));
    }

    [Fact]
    public void A_rollback_stores_neither_the_order_nor_the_job()
    {
        using var shop = Start();
        using (var transaction = _connection.BeginTransaction())
        {
            Run("INSERT INTO orders VALUES (7)", transaction);
            Enqueue(shop, transaction, 7);
            Enqueue(shop, transaction, 7);
        }

        Assert.Equal(0, Count("orders"));
        Assert.Equal(0, Relay(shop));
        Assert.Empty(_submitted);

        // The rollback also dropped the new table, so the next transaction creates it again.
        Place(shop, 8);
        Assert.Equal(1, Relay(shop));
    }

    [Fact]
    public void Enqueue_works_after_rolling_back_to_a_savepoint_before_the_first_job()
    {
        using var shop = Start();
        using (var transaction = _connection.BeginTransaction())
        {
            transaction.Save("empty");
            Enqueue(shop, transaction, 7);
            transaction.Rollback("empty");
            Enqueue(shop, transaction, 8);
            transaction.Commit();
        }

        Relay(shop);
        Assert.Equal(["""order-placed {"number":8}"""], _submitted);
    }

    [Fact]
    public void A_relay_that_stops_between_submit_and_delete_resubmits_the_same_job()
    {
        using var shop = Start();
        var id = Place(shop, 7);
        using var end = new CancellationTokenSource();
        V1.JobSpec? first = null;
        shop.Cluster.Serve = call =>
        {
            end.Cancel();
            first = call.Request<SubmitJobsRequest>().Jobs.Single();
            return Accept(call);
        };
        Assert.ThrowsAny<OperationCanceledException>(
            () => shop.Pump.RunHere(() => RelayOf(shop).RelayAsync(end.Token)));
        Assert.Equal(1, Count("sched_outbox"));

        using var next = Start();
        V1.JobSpec? second = null;
        next.Cluster.Serve = call =>
        {
            second = call.Request<SubmitJobsRequest>().Jobs.Single();
            return Accept(call);
        };
        Relay(next);
        Assert.Equal(id, first!.Id);
        Assert.Equal(first, second);
        Assert.Equal(0, Count("sched_outbox"));
    }

    [Fact]
    public void A_slow_relay_does_not_delete_a_new_job()
    {
        using var late = Start();
        using var other = Start();
        Place(late, 1);
        late.Cluster.Serve = call =>
        {
            // While this relay waits for its submit response, another relay submits and deletes the same outbox row,
            // and a new order adds another row.
            Relay(other);
            Place(other, 2);
            return Accept(call);
        };
        Relay(late);

        Assert.Equal(1, Relay(other));
        Assert.EndsWith("""{"number":2}""", _submitted[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_slow_relay_changes_no_job_in_a_recreated_table(bool isAccepted)
    {
        using var shop = Start();
        Place(shop, 1);
        using var other = Start();
        shop.Cluster.Serve = call =>
        {
            // Drop and recreate the table, so that the new order's row gets the same ID as the row that this relay is
            // still submitting.
            Run("DROP TABLE sched_outbox");
            Place(other, 2);
            return isAccepted ? Accept(call) : AcceptEven(call);
        };
        Relay(shop);

        shop.Cluster.Serve = Accept;
        Assert.Equal(1, Relay(shop));
        Assert.EndsWith("""{"number":2}""", _submitted[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void A_rejected_job_is_reported_and_does_not_block_others()
    {
        using var shop = Start();
        shop.Cluster.Serve = AcceptEven;
        for (var number = 1; number <= 4; number++)
        {
            Place(shop, number);
        }

        Assert.Equal(4, Relay(shop));
        Assert.Equal(0, Relay(shop));
        Assert.Equal(2, Count("sched_outbox"));
        Assert.Equal(2, shop.Log.Events.Count(static e => e.Is(LogLevel.Error, "Rejected")));
        var (status, text) = Health(shop);
        Assert.Equal(HealthStatus.Degraded, status);
        Golden.Check(text, "2");

        // Restart the application, as if the cause of the failure had been fixed.
        using var next = Start();
        Assert.Equal(2, Relay(next));
        Assert.Equal(0, Count("sched_outbox"));
        Assert.Equal(HealthStatus.Healthy, Health(next).Status);
    }

    [Theory]
    [InlineData(StatusCode.AlreadyExists, ErrorReasons.UniqueConflict, "", "rejected")]
    [InlineData(StatusCode.AlreadyExists, ErrorReasons.JobIdReused, "", "rejected")]
    [InlineData(StatusCode.InvalidArgument, ErrorReasons.InvalidField, "", "rejected")]
    [InlineData(StatusCode.OutOfRange, ErrorReasons.DueOutOfRange, "", "rejected")]
    [InlineData(StatusCode.NotFound, ErrorReasons.NamespaceNotFound, "", "rejected")]
    [InlineData(StatusCode.PermissionDenied, ErrorReasons.PermissionDenied, "", "rejected")]
    [InlineData(StatusCode.FailedPrecondition, ErrorReasons.RequestSkipped, "", "rejected")]
    [InlineData(StatusCode.DataLoss, ErrorReasons.RecordCorrupt, "", "rejected")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.MessageTooLarge, "", "rejected")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded, "queues", "rejected")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.LimitReached, "queues", "rejected")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.QuotaExceeded, "jobs", "retried")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.DiskFull, "", "retried")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.MemoryFull, "", "retried")]
    [InlineData(StatusCode.ResourceExhausted, ErrorReasons.LogFull, "", "retried")]
    [InlineData(StatusCode.FailedPrecondition, ErrorReasons.NoClockQuorum, "", "retried")]
    [InlineData(StatusCode.Unauthenticated, ErrorReasons.TokenInvalid, "", "retried")]
    [InlineData(StatusCode.Internal, ErrorReasons.InternalError, "", "retried")]
    public void Every_response_resolves_a_committed_row_or_fails_the_health_check(
        StatusCode code, string reason, string limit, string outcome)
    {
        using var shop = Start();
        Place(shop, 7);
        var error = new ItemError { Code = (int)code, Reason = reason, Metadata = { ["limit"] = limit } };
        shop.Cluster.Serve = _ => new SubmitJobsResponse { Results = { new V1.SubmitResult { Error = error } } };
        var relay = new OutboxRelay(shop.Get<Outbox>().Databases[0], shop.Get<SchedClient>(), shop.Log);
        void RelayUntilEmpty() => shop.Run(() => relay.RunAsync(new CancellationToken(canceled: true)));

        RelayUntilEmpty();
        Assert.Equal(HealthStatus.Degraded, Health(shop).Status);
        shop.Cluster.Serve = Accept;
        RelayUntilEmpty();

        Assert.Equal(outcome == "retried" ? 1 : 0, _submitted.Count);
        Assert.Equal(outcome == "rejected" ? 1 : 0, Count("sched_outbox"));
        Assert.Equal(outcome == "rejected" ? HealthStatus.Degraded : HealthStatus.Healthy, Health(shop).Status);
    }

    [Fact]
    public void A_forbidden_job_does_not_fail_the_jobs_that_share_its_request()
    {
        using var shop = Start();
        Place(shop, 1);
        Place(shop, 2, new() { Queue = "forbidden" });
        Place(shop, 3);
        shop.Cluster.Serve = call => call.Request<SubmitJobsRequest>().Jobs.Any(static job => job.Queue == "forbidden")
            ? throw FakeCluster.Error(StatusCode.PermissionDenied, ErrorReasons.PermissionDenied)
            : Accept(call);

        Relay(shop);

        Assert.Equal(["""order-placed {"number":1}""", """order-placed {"number":3}"""], _submitted);
        Assert.Equal(1, Count("sched_outbox WHERE rejected IS NOT NULL"));
    }

    [Fact]
    public void A_job_with_a_reused_ID_is_not_submitted_again_after_a_restart()
    {
        using var shop = Start();
        Place(shop, 7);
        shop.Cluster.Serve = static _ => throw FakeCluster.Error(StatusCode.AlreadyExists, ErrorReasons.JobIdReused);
        Relay(shop);

        using var next = Start();
        Assert.Equal(0, Relay(next));
        Assert.Equal(HealthStatus.Degraded, Health(next).Status);
        Assert.Equal(1, Count("sched_outbox WHERE rejected LIKE '%pass a fixed due time%'"));
    }

    [Theory]
    [InlineData("x'FF'")]
    [InlineData("x''")]
    public void A_corrupt_row_is_reported_and_does_not_block_the_outbox(string bytes)
    {
        using var shop = Start();
        Place(shop, 1);
        Run($"UPDATE sched_outbox SET operation = {bytes}");
        Place(shop, 2);

        Relay(shop);

        Assert.Equal(["""order-placed {"number":2}"""], _submitted);
        Assert.Equal(HealthStatus.Degraded, Health(shop).Status);
    }

    [Theory]
    [InlineData(TransactionScopeAsyncFlowOption.Enabled, false)]
    [InlineData(TransactionScopeAsyncFlowOption.Suppress, false)]
    [InlineData(TransactionScopeAsyncFlowOption.Enabled, true)]
    public void Creating_jobs_inside_a_TransactionScope_throws(TransactionScopeAsyncFlowOption flow, bool isComplete)
    {
        using var shop = Start();
        using var transaction = _connection.BeginTransaction();
        var (jobs, client, order) = (shop.Get<IJobClient>(), shop.Get<SchedClient>(), new OrderPlaced(7));
        var daily = Sched.Sdk.ScheduleTimes.Daily(new TimeOnly(8, 0), "UTC");
        Func<Task>[] calls =
        [
            () => jobs.EnqueueAsync(order),
            async () => await jobs.In(transaction).EnqueueAsync(order),
            () => jobs.In(_connection).EnqueueAsync(order),
            () => jobs.EnqueueManyAsync([order]),
            () => jobs.SetByUniqueKeyAsync("key", order),
            () => jobs.PutScheduleAsync("a", daily, order),
            () => jobs.OpenBatchAsync("import"),
            () => shop.Get<JobClient>().BatchOf("import").EnqueueAsync(order),
            () => client.SubmitAsync(jobs.JobFor(order)),
            () => client.TrySubmitManyAsync([jobs.JobFor(order)]),
            () => client.Batches.OpenAsync("import"),
            () => client.Batches.CloseAsync("import"),
            () => client.Batches.AcceptAsync("import"),
            () => client.Schedules.PutAsync(new() { Name = "a", Times = daily, Job = jobs.JobFor(order) }),
            () => client.Schedules.TriggerAsync("a"),
            () => client.Schedules.BackfillAsync("a", shop.Now.AddDays(-1), shop.Now),
        ];

        Assert.All(calls, call => Assert.Throws<InvalidOperationException>(() => shop.Run(async () =>
        {
            using var scope = new TransactionScope(flow);
            if (isComplete)
            {
                scope.Complete();
            }

            await call();
        })));

        transaction.Commit();
        Assert.Equal(0, Relay(shop));
        Assert.Empty(_submitted);
    }

    [Fact]
    public void A_suppressed_TransactionScope_submits_the_job_regardless()
    {
        using var shop = Start();

        shop.Run(async () =>
        {
            const TransactionScopeAsyncFlowOption Flow = TransactionScopeAsyncFlowOption.Enabled;
            using var rolledBack = new TransactionScope(Flow);
            using var suppressed = new TransactionScope(TransactionScopeOption.Suppress, Flow);
            await shop.Get<IJobClient>().EnqueueAsync(new OrderPlaced(7));
        });

        Assert.Single(_submitted);
    }

    [Fact]
    public void A_connection_without_a_TransactionScope_is_rejected()
    {
        using var shop = Start();

        Assert.Throws<InvalidOperationException>(
            () => shop.Run(() => shop.Get<IJobClient>().In(_connection).EnqueueAsync(new OrderPlaced(7))));
    }

    [Fact]
    public void While_the_cluster_is_unreachable_jobs_wait_in_order()
    {
        using var shop = Start();
        shop.Cluster.Serve = static _ => throw FakeCluster.Error(StatusCode.Unavailable, "");
        var numbers = Enumerable.Range(1, 300).ToArray();
        foreach (var number in numbers)
        {
            Place(shop, number);
        }

        var relay = shop.BeginAsync(() => RelayOf(shop).RelayAsync(TestContext.Current.CancellationToken));
        shop.PassUntil(() => relay.IsCompleted);
        Assert.True(Assert.IsType<SchedException>(relay.Exception!.InnerException).IsTransient);
        Assert.Equal(300, Count("sched_outbox"));

        shop.Cluster.Serve = Accept;
        Assert.Equal((256, 44), (Relay(shop), Relay(shop)));
        Assert.Equal(numbers.Select(static number => $$"""order-placed {"number":{{number}}}"""), _submitted);
    }

    [Fact]
    public void A_delay_counts_from_the_enqueue()
    {
        using var shop = Start();
        var placed = shop.Now;
        Place(shop, 7, new() { Delay = TimeSpan.FromMinutes(10) });
        shop.Pass(TimeSpan.FromMinutes(1));

        DateTimeOffset? due = null;
        shop.Cluster.Serve = call =>
        {
            due = call.Request<SubmitJobsRequest>().Jobs.Single().Due.ToDateTimeOffset();
            return Accept(call);
        };
        Relay(shop);
        Assert.Equal(placed + TimeSpan.FromMinutes(10), due);
    }

    [Fact]
    public void Each_application_relays_only_the_jobs_of_its_namespace()
    {
        using var shop = Start();
        using var other = Start("other");
        Place(shop, 1);
        Place(other, 2);
        Place(shop, 3);

        var found = new List<string>();
        shop.Cluster.Serve = other.Cluster.Serve = call =>
        {
            var request = call.Request<SubmitJobsRequest>();
            found.AddRange(request.Jobs.Select(job => $"{request.Namespace} {job.Payload.ToStringUtf8()}"));
            return Accept(call);
        };
        Assert.Equal((2, 0, 1), (Relay(shop), Relay(shop), Relay(other)));
        Assert.Single(shop.Log.Events, static e => e.Is(LogLevel.Warning, "Foreign", "Namespace=other", "Count=1"));
        Assert.Equal(
            ["""default {"number":1}""", """default {"number":3}""", """other {"number":2}"""], found);
    }

    [Theory]
    [InlineData("Token")]
    [InlineData("TokenFile")]
    public void An_application_with_a_token_requires_an_explicit_namespace(string setting)
    {
        using var shop = new FakeApplication(
            new JobCatalog(), null, sched => sched.Outbox = _ => new SqliteConnection(_database), (setting, "secret"));
        var error = Assert.Throws<InvalidOperationException>(shop.Start);
        MessageAssert.Mentions(error.Message, "Sched:Namespace");
    }

    [Fact]
    public void A_job_known_to_be_invalid_fails_inside_the_transaction()
    {
        using var shop = Start();
        var large = Assert.Throws<SchedException>(() => shop.Get<IJobClient>().RecordTo(static _ => { })
            .Enqueue(new JobRequest { Type = "large", Payload = new byte[262_145] }));
        Assert.Equal(ErrorReasons.PayloadTooLarge, large.Reason);
        Assert.Throws<ArgumentException>(() => Place(
            shop, 2, new() { Due = DateTimeOffset.UnixEpoch, Delay = TimeSpan.Zero }));
    }

    [Fact]
    public void Without_a_connection_for_the_relay_no_job_is_accepted()
    {
        using var shop = new FakeApplication(new JobCatalog());
        var error = Assert.Throws<InvalidOperationException>(() => Place(shop, 7));
        Assert.Contains("sched.Outbox += _ => new SqliteConnection", error.Message, StringComparison.Ordinal);
    }

    private FakeApplication Start(string space = "default")
    {
        var shop = new FakeApplication(
            new JobCatalog(), null, sched => sched.Outbox = _ => new SqliteConnection(_database), ("Namespace", space));
        shop.Cluster.Serve = Accept;
        return shop;
    }

    /// <summary>Stores an order and its job in one transaction. Returns the job's id.</summary>
    private string Place(FakeApplication shop, int number, JobOptions? options = null)
    {
        using var transaction = _connection.BeginTransaction();
        Run($"INSERT INTO orders VALUES ({number})", transaction);
        var id = Enqueue(shop, transaction, number, options);
        transaction.Commit();
        return id;
    }

    private static string Enqueue(
        FakeApplication shop,
        SqliteTransaction transaction,
        int number,
        JobOptions? options = null) =>
        shop.Pump.RunHere(() => shop.Get<IJobClient>().In(transaction).EnqueueAsync(
            new OrderPlaced(number), options, TestContext.Current.CancellationToken)).Id;

    private static OutboxRelays RelayOf(FakeApplication shop) =>
        shop.Get<IEnumerable<IHostedService>>().OfType<OutboxRelays>().Single();

    private static int Relay(FakeApplication shop) =>
        shop.Pump.RunHere(() => RelayOf(shop).RelayAsync(TestContext.Current.CancellationToken));

    private static (HealthStatus Status, string? Text) Health(FakeApplication shop)
    {
        var registration = shop.Get<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Single();
        var serve = shop.Cluster.Serve;
        shop.Cluster.Serve = static _ => new ListQueuesResponse();
        var result = shop.Pump.RunHere(() => registration.Factory(shop.Get<IServiceProvider>()).CheckHealthAsync(
            new HealthCheckContext { Registration = registration }, TestContext.Current.CancellationToken));
        shop.Cluster.Serve = serve;
        return (result.Status, result.Description);
    }

    private SubmitJobsResponse Accept(FakeCall call)
    {
        var jobs = call.Request<SubmitJobsRequest>().Jobs;
        _submitted.AddRange(jobs.Select(static job => $"{job.Type} {job.Payload.ToStringUtf8()}"));
        return new SubmitJobsResponse
        {
            Results =
            {
                jobs.Select(static job => new V1.SubmitResult { Submitted = new SubmitJobResponse { Id = job.Id } }),
            },
        };
    }

    private SubmitJobsResponse AcceptEven(FakeCall call)
    {
        var answer = Accept(call);
        for (var i = 0; i < answer.Results.Count; i += 2)
        {
            answer.Results[i] = new V1.SubmitResult
            {
                Error = new ItemError { Code = (int)StatusCode.NotFound, Reason = ErrorReasons.QueueNotFound },
            };
        }

        return answer;
    }

    private long Count(string table) => (long)NewCommand($"SELECT COUNT(*) FROM {table}").ExecuteScalar()!;

    private void Run(string sql, SqliteTransaction? transaction = null) =>
        NewCommand(sql, transaction).ExecuteNonQuery();

#pragma warning disable CA2100 // The SQL comes from the tests.
    private SqliteCommand NewCommand(string sql, SqliteTransaction? transaction = null) =>
        new(sql, _connection, transaction);
#pragma warning restore CA2100

    private sealed record OrderPlaced(int Number);
}
