using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using Sched.Hosting;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Integration.Outbox;

/// <summary>Saves jobs with EF Core and PostgreSQL. No relay runs, so the jobs stay in the outbox.</summary>
public sealed class DbContextTests(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>, IAsyncLifetime
{
    private readonly WarningLog _log = new();
    private readonly CommitFault _fault = new();
    private readonly SaveHook _hook = new();
    private string _database = "";

    public static MatrixTheoryData<bool, bool> Pairs => new([true, false], [true, false]);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _database = await server.CreateDatabaseAsync();
        await RunAsync("""CREATE TABLE "Orders" ("Id" INT PRIMARY KEY)""");
    }

    public ValueTask DisposeAsync()
    {
        _log.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task A_save_writes_the_operations_once_even_if_it_is_retried(bool isAsync, bool hasEntity)
    {
        using var host = NewHost(retries: true);
        using var scope = Open(host, out var db, out var jobs);
        var (user, at, zone) = (7, new TimeOnly(8, 0), "Europe/Berlin");
        db.Orders.AddRange(hasEntity ? [new Order { Id = 1 }] : []);

        var tx = jobs.In(db);
        tx.SetByUniqueKey($"reminder-{user}", new Reminder(user), new() { Delay = TimeSpan.FromDays(3) });
        tx.CancelByUniqueKey($"reminder-{user}");
        tx.PutSchedule($"digest-{user}", ScheduleTimes.Daily(at, zone), new Digest(user));
        jobs.In(db).Enqueue(new Digest(user));
        Assert.True(db.ChangeTracker.HasChanges());
        _fault.Remaining = 1;
        Assert.Equal(hasEntity ? 1 : 0, await SaveAsync(db, isAsync));
        await SaveAsync(db, isAsync);

        Assert.Equal((hasEntity ? 1 : 0, 3, 0), (await OrdersAsync(), await JobsAsync(), _fault.Remaining));
        Assert.False(db.ChangeTracker.HasChanges());
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task A_failed_save_writes_nothing_and_can_be_repeated(bool isAsync, bool isExplicit)
    {
        using var host = NewHost();
        using var scope = Open(host, out var db, out var jobs);
        jobs.In(db).Enqueue(new Digest(0));
        await SaveAsync(db, isAsync);
        await RunAsync("ALTER TABLE sched_outbox ADD CONSTRAINT broken CHECK (id <> 'job')");
        await using var transaction = isExplicit ? await db.Database.BeginTransactionAsync(Cancelled) : null;
        db.Orders.Add(new Order { Id = 1 });
        jobs.In(db).Enqueue(new Digest(1));
        jobs.In(db).Enqueue(new Digest(2), new() { Id = "job" });

        await Assert.ThrowsAsync<PostgresException>(() => SaveAsync(db, isAsync));
        Assert.Equal(0, await db.Orders.CountAsync(Cancelled));
        await db.Database.ExecuteSqlRawAsync("ALTER TABLE sched_outbox DROP CONSTRAINT broken", Cancelled);
        await SaveAsync(db, isAsync);
        await (transaction?.CommitAsync(Cancelled) ?? Task.CompletedTask);

        Assert.Equal((1, 3), (await OrdersAsync(), await JobsAsync()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_job_shares_the_outcome_of_an_ambient_or_enlisted_transaction(bool isAsync)
    {
        using var host = NewHost();
        foreach (var (order, commits) in new[] { (1, false), (2, true) })
        {
            using var services = Open(host, out var db, out var jobs);
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await PlaceAsync(db, jobs, order);
            if (commits)
            {
                scope.Complete();
            }
        }

        using (Open(host, out var db, out var jobs))
        using (var transaction = new CommittableTransaction())
        {
            await db.Database.OpenConnectionAsync(Cancelled);
            db.Database.EnlistTransaction(transaction);
            await PlaceAsync(db, jobs, 3);
            transaction.Rollback();
        }

        Assert.Equal((1, 1), (await OrdersAsync(), await JobsAsync()));

        async Task PlaceAsync(Shop db, IJobClient jobs, int order)
        {
            db.Orders.Add(new Order { Id = order });
            jobs.In(db).Enqueue(new Digest(order));
            await SaveAsync(db, isAsync);
        }
    }

    [Fact]
    public async Task Operations_that_were_not_accepted_are_written_again_when_the_transaction_is_retried()
    {
        using var host = NewHost(retries: true);
        using var scope = Open(host, out var db, out var jobs);
        jobs.In(db).Enqueue(new Digest(1));
        _fault.Remaining = 1;

        await db.Database.CreateExecutionStrategy().ExecuteInTransactionAsync(
            end => db.SaveChangesAsync(acceptAllChangesOnSuccess: false, end), _ => Task.FromResult(false), Cancelled);
        db.ChangeTracker.AcceptAllChanges();
        await db.SaveChangesAsync(Cancelled);

        Assert.Equal((1, 0), (await JobsAsync(), _fault.Remaining));
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task Unsaved_operations_are_reported_unless_cleared_and_never_leak(bool isPooled, bool isCleared)
    {
        using var host = NewHost(isPooled: isPooled);
        var first = Open(host, out var db, out var jobs);
        var recorder = jobs.In(db);
        var lost = recorder.Enqueue(new Digest(1));
        if (isCleared)
        {
            db.ChangeTracker.Clear();
        }

        first.Dispose();

        using var second = Open(host, out var next, out jobs);
        Assert.Equal(isPooled, ReferenceEquals(db, next));
        Assert.Throws<ObjectDisposedException>(() => recorder.Enqueue(new Digest(2)));
        jobs.In(next).Enqueue(new Digest(3));
        await next.SaveChangesAsync(Cancelled);
        await next.SaveChangesAsync(Cancelled);

        Assert.Equal(1, await JobsAsync());
        Assert.Equal(isCleared ? 0 : 1, _log.Events.Count(static name => name == "NotSaved"));
        var error = await Assert.ThrowsAsync<JobNotSubmittedException>(
            async () => await lost.WatchAsync(Cancelled).FirstAsync(Cancelled));
        Assert.Equal(NotSubmittedReason.NotCommitted, error.Reason);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_commit_with_unsaved_operations_fails_until_they_are_saved(bool isAsync)
    {
        using var host = NewHost();
        using var scope = Open(host, out var db, out var jobs);
        await using var transaction = await db.Database.BeginTransactionAsync(Cancelled);
        jobs.In(db).Enqueue(new Digest(1));

        _ = isAsync
            ? await Assert.ThrowsAsync<InvalidOperationException>(() => transaction.CommitAsync(Cancelled))
            : Assert.Throws<InvalidOperationException>(transaction.Commit);
        await SaveAsync(db, isAsync);
        await transaction.CommitAsync(Cancelled);

        Assert.Equal(1, await JobsAsync());
    }

    [Fact]
    public void A_scope_is_aborted_if_a_context_was_disposed_with_unsaved_operations()
    {
        using var host = NewHost();

        var error = Assert.Throws<TransactionAbortedException>(() =>
        {
            using var scope = new TransactionScope();
            using (Open(host, out var db, out var jobs))
            {
                jobs.In(db).Enqueue(new Digest(1));
            }

            scope.Complete();
        });

        Assert.IsType<InvalidOperationException>(error.InnerException);
    }

    [Fact]
    public async Task A_scope_commits_if_a_failed_save_is_repeated_with_another_context()
    {
        using var host = NewHost();
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            using (Open(host, out var db, out var jobs))
            {
                db.Orders.Remove(new Order { Id = 1 });
                jobs.In(db).Enqueue(new Digest(1));
                await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => db.SaveChangesAsync(Cancelled));
            }

            using (Open(host, out var db, out var jobs))
            {
                jobs.In(db).Enqueue(new Digest(1));
                await db.SaveChangesAsync(Cancelled);
            }

            scope.Complete();
        }

        Assert.Equal(1, await JobsAsync());
    }

    [Fact]
    public async Task A_nested_save_does_not_write_the_operations_again()
    {
        using var host = NewHost();
        using var scope = Open(host, out var db, out var jobs);
        db.Orders.Add(new Order { Id = 1 });
        jobs.In(db).Enqueue(new Digest(1));
        _hook.SavesAgain = true;

        await SaveAsync(db, isAsync: false);

        Assert.Equal((1, false), (await JobsAsync(), _hook.SavesAgain));
    }

    [Fact]
    public async Task A_suppressed_save_keeps_the_operations_with_their_entities()
    {
        using var host = NewHost();
        using var scope = Open(host, out var db, out var jobs);
        jobs.In(db).Enqueue(new Digest(0));
        await SaveAsync(db, isAsync: false);
        db.Orders.Add(new Order { Id = 1 });
        jobs.In(db).Enqueue(new Digest(1));

        _hook.Suppresses = true;
        await SaveAsync(db, isAsync: false);
        Assert.Equal((0, 1), (await OrdersAsync(), await JobsAsync()));

        _hook.Suppresses = false;
        await SaveAsync(db, isAsync: false);
        Assert.Equal((1, 2), (await OrdersAsync(), await JobsAsync()));
    }

    [Fact]
    public void A_context_without_the_setup_is_rejected()
    {
        using var host = NewHost();
        using var db = new Shop(new DbContextOptionsBuilder<Shop>().UseNpgsql(_database).Options);

        var error = Assert.Throws<InvalidOperationException>(
            () => host.Services.GetRequiredService<IJobClient>().In(db));

        MessageAssert.Has(error.Message, "AddSchedOutbox<Shop>");
    }

    private static IServiceScope Open(IHost host, out Shop db, out IJobClient jobs)
    {
        var scope = host.Services.CreateScope();
        db = scope.ServiceProvider.GetRequiredService<Shop>();
        jobs = scope.ServiceProvider.GetRequiredService<IJobClient>();
        return scope;
    }

    private static async Task<int> SaveAsync(Shop db, bool isAsync) =>
        isAsync ? await db.SaveChangesAsync(Cancelled) : db.SaveChanges();

    private IHost NewHost(bool retries = false, bool isPooled = false)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Logging.AddProvider(_log);

        // The setup works before and after the context's registration.
        _ = isPooled
            ? builder.Services.AddSchedOutbox<Shop>().AddDbContextPool<Shop>(Configure)
            : builder.Services.AddDbContext<Shop>(Configure).AddSchedOutbox<Shop>();
        builder.AddSched(new JobCatalog());
        return builder.Build();

        void Configure(DbContextOptionsBuilder options) => options.AddInterceptors(_fault, _hook).UseNpgsql(
            _database, npgsql => _ = retries ? npgsql.EnableRetryOnFailure(1, TimeSpan.Zero, null) : npgsql);
    }

    private async Task<int> OrdersAsync() => (int)(await RunAsync("""SELECT COUNT(*)::int FROM "Orders" """))!;

    private async Task<int> JobsAsync() => (int)(await RunAsync("SELECT COUNT(*)::int FROM sched_outbox"))!;

    private async Task<object?> RunAsync(string sql)
    {
        await using var database = NpgsqlDataSource.Create(_database);
        await using var command = database.CreateCommand(sql);
        return await command.ExecuteScalarAsync(Cancelled);
    }

    private sealed record Reminder(int User);

    private sealed record Digest(int User);

    private sealed class Order
    {
        public int Id { get; set; }
    }

    private sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        public DbSet<Order> Orders => Set<Order>();
    }

    /// <summary>Makes the next commits fail with a transient error.</summary>
    private sealed class CommitFault : DbTransactionInterceptor
    {
        public int Remaining { get; set; }

        public override InterceptionResult TransactionCommitting(
            DbTransaction transaction, TransactionEventData eventData, InterceptionResult result)
        {
            if (Remaining == 0)
            {
                return result;
            }

            Remaining--;
            throw new TimeoutException();
        }

        public override ValueTask<InterceptionResult> TransactionCommittingAsync(
            DbTransaction transaction,
            TransactionEventData eventData,
            InterceptionResult result,
            CancellationToken cancellationToken = default) =>
            new(TransactionCommitting(transaction, eventData, result));
    }

    /// <summary>Suppresses synchronous saves, or starts a second save at the end of one.</summary>
    private sealed class SaveHook : SaveChangesInterceptor
    {
        public bool Suppresses { get; set; }

        public bool SavesAgain { get; set; }

        public override InterceptionResult<int> SavingChanges(
            DbContextEventData eventData, InterceptionResult<int> result) =>
            Suppresses ? InterceptionResult<int>.SuppressWithResult(0) : result;

        public override int SavedChanges(SaveChangesCompletedEventData eventData, int result)
        {
            if (SavesAgain)
            {
                SavesAgain = false;
                eventData.Context!.SaveChanges();
            }

            return result;
        }
    }

    private sealed class WarningLog : ILoggerProvider, ILogger
    {
        public List<string?> Events { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) => Events.Add(eventId.Name);

        public void Dispose()
        {
        }
    }
}
