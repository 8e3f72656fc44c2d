using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Sched.Sdk;
using Sched.Sdk.Relay;

namespace Sched.Hosting;

/// <summary>
/// The transactional outbox. It stores operations in the application's database as part of the caller's transaction,
/// and that database's <see cref="OutboxRelay"/> sends them after the commit.
/// </summary>
internal sealed class Outbox(
    SchedClient client, SchedOptions settings, IServiceScopeFactory scopes, TimeProvider time) : IDisposable
{
    public IReadOnlyList<OutboxDatabase> Databases { get; } =
        [.. (settings.Outbox?.GetInvocationList() ?? []).Select(
            connect => NewDatabase((Func<IServiceProvider, DbConnection>)connect, scopes, NamespaceOf(client)))];

    public OutboxOperation NewSubmit(JobRequest request)
    {
        if (request.Unique is { Version: not 0 })
        {
            throw new ArgumentException(
                "The outbox assigns the versions of unique keys. Remove UniqueKey.Version.", nameof(request));
        }

        OutboxTimesValidator.ValidateDue(request, time.GetUtcNow());
        var job = WaitInsteadOfConflict(CountFromNow(request)) with { Id = request.Id ?? NewId() };
        var key = job.Unique is { OnConflict: UniqueConflict.Latest } unique ? HashOfSets(unique.Key) : null;
        var prepared = client.PrepareSubmit(key is null ? job : OutboxVersionCheck.WithPlaceholderHeader(job));
        return new OutboxOperation(job.Id!, Protect(prepared), key)
        {
            OrderHash = job.Key is null ? null : HashOf("order", $"{job.Queue}\0{job.Key}"),
            UnversionedKeyHash = key is null && job.Unique is { Key: var uniqueKey }
                ? OutboxHash.OfUnversionedJob(NamespaceOf(client), uniqueKey)
                : null,
            HasGeneratedId = request.Id is null,
            Job = job,
        };
    }

    public OutboxOperation NewCancel(string uniqueKey) =>
        new($"cancel {uniqueKey} {NewId()}", SchedClient.PrepareCancelByUniqueKey(uniqueKey), HashOfSets(uniqueKey))
        {
            Effect = OutboxEffect.Cancel,
        };

    /// <summary>The signals of one job and name are sent in order, so that the first to commit wins.</summary>
    public OutboxOperation NewSignal(string id, string name, byte[] value) => new(
        $"{OutboxSql.SignalIdPrefix}{id} {NewId()}", Protect(SchedClient.PrepareSignal(id, name, value)), keyHash: null)
    {
        OrderHash = HashOf("signal", $"{id}\n{name}"),
    };

    /// <summary>Returns the operations of a batch. The relay sends them in order, as for an ordered queue.</summary>
    public IEnumerable<OutboxOperation> NewBatch(
        string name, IEnumerable<JobRequest> jobs, JobRequest? onSuccess, JobRequest? onFinish)
    {
        OutboxTimesValidator.ValidateDue(onSuccess, time.GetUtcNow());
        OutboxTimesValidator.ValidateDue(onFinish, time.GetUtcNow());

        // The rows share an ID, so that an operator can discard the batch with one DELETE.
        var id = $"batch {name} {NewId()}";
        var orderHash = OutboxHash.OfBatch(NamespaceOf(client), name);
        return client.PrepareBatch(name, ToBatchJobs(jobs), onSuccess, onFinish).Select(
            prepared => new OutboxOperation(id, Protect(prepared), keyHash: null) { OrderHash = orderHash });
    }

    public OutboxOperation NewPut(ScheduleRequest schedule)
    {
        if (schedule.Version != 0)
        {
            throw new ArgumentException("The outbox sets the schedule's version. Remove Version.", nameof(schedule));
        }

        var prepared = SchedClient.PreparePutSchedule(schedule);

        // The relay may drop earlier operations on the schedule, so a condition could see the wrong state.
        if (schedule.Etag.Length > 0)
        {
            throw new ArgumentException(
                "The outbox cannot check an etag. Remove Etag, or put the schedule directly.", nameof(schedule));
        }

        OutboxTimesValidator.ValidateTimes(schedule, NamespaceOf(client));
        OutboxTimesValidator.ValidateDue(schedule.Job, time.GetUtcNow());
        return new($"put-schedule {schedule.Name} {NewId()}", Protect(prepared), HashOf("schedule", schedule.Name))
        {
            Effect = OutboxEffect.Put,
        };
    }

    public OutboxOperation NewDelete(string name) =>
        new($"delete-schedule {name} {NewId()}", SchedClient.PrepareDeleteSchedule(name), HashOf("schedule", name))
        {
            Effect = OutboxEffect.Cancel,
        };

    public OutboxOperation NewSetOverride(string queue, string key, KeyLimits limits) =>
        NewKeyChange("override", queue, key, SchedClient.PrepareSetKeyOverride(queue, key, limits));

    public OutboxOperation NewRemoveOverride(string queue, string key) =>
        NewKeyChange("override", queue, key, SchedClient.PrepareRemoveKeyOverride(queue, key));

    public OutboxOperation NewPause(string queue, string key, DateTimeOffset? until, string? note)
    {
        OutboxTimesValidator.ValidatePauseEnd(until, time.GetUtcNow());
        return NewKeyChange("pause", queue, key, SchedClient.PreparePauseKey(queue, key, until, note));
    }

    /// <summary>Stores the pause's end time, so that time spent in the outbox does not extend the pause.</summary>
    public OutboxOperation NewPause(string queue, string key, TimeSpan duration, string? note)
    {
        OutboxTimesValidator.ValidatePauseDuration(duration);
        return NewPause(queue, key, time.GetUtcNow() + duration, note);
    }

    public OutboxOperation NewResume(string queue, string key) =>
        NewKeyChange("pause", queue, key, SchedClient.PrepareResumeKey(queue, key));

    /// <summary>Adds operations to a database transaction.</summary>
    public Task WriteAsync(
        DbTransaction transaction,
        IReadOnlyList<OutboxOperation> operations,
        bool isAsync,
        CancellationToken cancellationToken)
    {
        if (Transaction.Current is not null)
        {
            throw new InvalidOperationException(
                "A DbTransaction commits independently of the TransactionScope around it, so the job could run after "
                + "the scope rolled back. Pass a connection that is enlisted in the scope, or suppress the scope with "
                + "TransactionScopeOption.Suppress.");
        }

        var connection = transaction.Connection ?? throw new InvalidOperationException(
            "The transaction has ended. Enqueue the job before the commit.");
        return InsertAsync(
            connection, transaction, () => transaction.Connection is null, operations, isAsync, cancellationToken);
    }

    /// <summary>Adds operations to the ambient transaction.</summary>
    [SuppressMessage("Performance", "CA1849", Justification = "A synchronous SaveChanges needs blocking calls.")]
    public async Task WriteAsync(
        DbConnection connection,
        IReadOnlyList<OutboxOperation> operations,
        bool isAsync,
        CancellationToken cancellationToken)
    {
        var ambient = Transaction.Current ?? throw new InvalidOperationException(
            "A connection was passed, but there is no TransactionScope. Pass the connection's DbTransaction instead. "
            + "If there is a scope, create it with TransactionScopeAsyncFlowOption.Enabled.");
        var ended = new TaskCompletionSource();
        ambient.TransactionCompleted += (_, _) => ended.TrySetResult();
        var wasClosed = connection.State == ConnectionState.Closed;
        try
        {
            if (wasClosed && isAsync)
            {
                await connection.OpenAsync(cancellationToken);
            }
            else if (wasClosed)
            {
                connection.Open();
            }

            Enlist(connection, ambient);
            await InsertAsync(
                connection, transaction: null, () => ended.Task.IsCompleted, operations, isAsync, cancellationToken);
        }
        catch (DbException error) when (ambient.TransactionInformation.Status == TransactionStatus.Aborted)
        {
            throw new TransactionAbortedException("The TransactionScope was aborted, so no job was enqueued.", error);
        }
        finally
        {
            if (wasClosed)
            {
                connection.Close();
            }
        }
    }

    /// <summary>
    /// Returns the number of outbox jobs that the cluster rejected, and one rejection reason as an example.
    /// </summary>
    public async Task<(long Count, string Why)> CountRejectedAsync(CancellationToken cancellationToken)
    {
        var (count, why) = (0L, "");
        foreach (var database in Databases)
        {
            var rejected = await database.UseAsync(
                table => table.CountRejectedAsync(cancellationToken), cancellationToken);
            (count, why) = rejected.Count > 0 ? (count + rejected.Count, rejected.Why) : (count, why);
        }

        return (count, why);
    }

    /// <summary>Returns the number of outbox jobs that a rejected job blocks.</summary>
    public async Task<long> CountBlockedAsync(CancellationToken cancellationToken) =>
        (await Task.WhenAll(Databases.Select(database =>
            database.UseAsync(table => table.CountBlockedAsync(cancellationToken), cancellationToken)))).Sum();

    public void Dispose()
    {
        foreach (var database in Databases)
        {
            database.Dispose();
        }
    }

    // The "default" fallback applies only to applications without an API token. With a token, an outbox requires an
    // explicit namespace, or startup fails.
    private static string NamespaceOf(SchedClient client) => client.Namespace.Length > 0 ? client.Namespace : "default";

    private static OutboxDatabase NewDatabase(
        Func<IServiceProvider, DbConnection> connect, IServiceScopeFactory scopes, string space) => new(
        async use =>
        {
            await using var scope = scopes.CreateAsyncScope();
            await use(connect(scope.ServiceProvider));
        },
        space);

    // Drivers do nothing if the connection is already enlisted in this transaction, and throw if it is in another.
    private static void Enlist(DbConnection connection, Transaction ambient)
    {
        try
        {
            connection.EnlistTransaction(ambient);
        }
        catch (NotSupportedException error)
        {
            throw new InvalidOperationException(
                $"{connection.GetType().Name} cannot enlist in a TransactionScope, so the job would run even if the "
                + "scope rolled back. Use a DbTransaction instead of the scope.",
                error);
        }
    }

    // Runs a call that uses the relay's connection, which is needed only on first use. A blocking caller runs it on
    // the thread pool, because it must not wait for its own synchronization context.
    private static Task<T> RunAsync<T>(Func<Task<T>> call, bool isAsync) =>
        isAsync ? call() : Task.FromResult(Task.Run(call).GetAwaiter().GetResult());

    // Returns a key's operations whose earlier write was not rolled back, such as after a lost commit response. The
    // cluster would reject the same job ID with a new version. It drops a repeated job without a version by itself.
    private static async Task<IEnumerable<OutboxOperation>> WrittenAsync(
        OutboxTable table, string key, List<OutboxOperation> operations, CancellationToken cancellationToken)
    {
        if (operations.TrueForAll(static each => each.Receipt is null))
        {
            return [];
        }

        var (id, version) = await table.ReadLastOperationAsync(key, cancellationToken);
        return operations.Take(operations.FindIndex(each => each.Id == id && each.Receipt?.Version == version) + 1);
    }

    private IEnumerable<JobRequest> ToBatchJobs(IEnumerable<JobRequest> jobs)
    {
        var ids = new BatchJobIds();
        foreach (var job in jobs)
        {
            OutboxTimesValidator.ValidateDue(job, time.GetUtcNow());
            yield return CountFromNow(job) with { Id = job.Id ?? BatchJobIds.Format(ids.CreateId(job)) };
        }
    }

    // A change replaces the whole setting, so it supersedes all earlier changes of that setting, even a removal.
    private OutboxOperation NewKeyChange(string setting, string queue, string key, PreparedOperation prepared) =>
        new($"key-{setting} {queue} {key} {NewId()}", prepared, HashOf(setting, $"{queue}\0{key}"));

    // Another relay of the table, such as schedctl, would send the operation's values in the clear.
    private PreparedOperation Protect(PreparedOperation prepared) =>
        settings.Codec is null ? prepared : prepared.RequireCodec();

    private string NewId() => Guid.CreateVersion7(time.GetUtcNow()).ToString();

    private string HashOf(string kind, string key) => OutboxHash.Of(NamespaceOf(client), kind, key);

    private string HashOfSets(string uniqueKey) => OutboxHash.OfVersionedJob(NamespaceOf(client), uniqueKey);

    /// <summary>Inserts the operations' rows, and creates the tables if they are missing.</summary>
    private async Task InsertAsync(
        DbConnection connection,
        DbTransaction? transaction,
        Func<bool> hasEnded,
        IReadOnlyList<OutboxOperation> operations,
        bool isAsync,
        CancellationToken cancellationToken)
    {
        var table = new OutboxTable(connection, transaction, NamespaceOf(client), isAsync);
        var database = await PrepareTableAsync(connection, table, isAsync, cancellationToken);

        // The rows are inserted in program order, which an ordered queue keeps. So several keys are locked beforehand,
        // in the same order in all transactions, which prevents deadlocks.
        var keys = operations.Where(static each => each.KeyHash is not null).ToLookup(static each => each.KeyHash!);
        var written = new HashSet<OutboxOperation>();
        foreach (var key in keys.OrderBy(static each => each.Key, StringComparer.Ordinal))
        {
            await (keys.Count > 1 ? table.LockKeyAsync(key.Key, cancellationToken) : Task.CompletedTask);
            written.UnionWith(await WrittenAsync(table, key.Key, [.. key], cancellationToken));
        }

        foreach (var operation in operations.Where(each => !written.Contains(each)))
        {
            var (position, transactionId, version) = await table.AddAsync(operation.ToRow(), cancellationToken);
            operation.Receipt = new OutboxReceipt(database, position, transactionId, hasEnded, version);
        }

        foreach (var operation in operations)
        {
            operation.Tracker?.Remove(operation);
        }

        database.Signal();
    }

    // Returns the connection's database, after creating its tables if they are missing.
    private async Task<OutboxDatabase> PrepareTableAsync(
        DbConnection connection, OutboxTable table, bool isAsync, CancellationToken cancellationToken)
    {
        // On MySQL, looking for the table starts the transaction's snapshot, which could not read a newer table.
        var createsInTransaction = OutboxSql.For(connection).CreatesInTransaction;
        if (!createsInTransaction && Databases.Any(static each => !each.HasTable)
            && await GetDatabaseAsync(await table.FindPlaceAsync(cancellationToken)) is { HasTable: false } empty)
        {
            await RunAsync(() => empty.CreateAsync(cancellationToken), isAsync);
        }

        // Check for the table on every insert: a rollback may have removed it, or the connection may have switched
        // schemas. The result cannot be cached per transaction object, because Npgsql reuses those objects.
        var (place, exists) = await table.FindAsync(cancellationToken);
        var database = await GetDatabaseAsync(place);
        if (!exists)
        {
            await (createsInTransaction
                ? table.CreateAsync(cancellationToken)
                : RunAsync(() => database.CreateAsync(cancellationToken), isAsync));
        }

        return database;

        async Task<OutboxDatabase> GetDatabaseAsync(OutboxLocation place) =>
            Databases.FirstOrDefault(each => each.Knows(place))
            ?? await RunAsync(() => FindAsync(connection, place, cancellationToken), isAsync);
    }

    private async Task<OutboxDatabase> FindAsync(
        DbConnection connection, OutboxLocation place, CancellationToken cancellationToken)
    {
        foreach (var database in Databases)
        {
            if (await database.LeadsToAsync(place, cancellationToken))
            {
                return database;
            }
        }

        throw new InvalidOperationException(
            $"This job would never be submitted, because sched.Outbox does not include its database ({place.Server} "
            + $"{place.Schema}). Add it in AddSched: sched.Outbox += _ => new {OutboxSql.Driver(connection)}"
            + "Connection(\"...\"). Use the same server name as the transaction's connection.");
    }

    private JobRequest CountFromNow(JobRequest job) => job.Due is null
        && OutboxDueTime.Fix(time.GetUtcNow(), job.Delay, job.StartDeadline, job.Key is not null) is { } times
            ? job with { Due = times.Due, Delay = null, StartDeadline = times.StartDeadline }
            : job;

    // Changes the unique-key conflict mode from Replace to Latest. The cluster rejects Replace while the existing job
    // is running, and after the commit there is no caller to handle that error. With Latest, the new job waits for the
    // running job instead.
    private static JobRequest WaitInsteadOfConflict(JobRequest job) =>
        job.Unique is { OnConflict: UniqueConflict.Replace } unique
            ? job with { Unique = unique with { OnConflict = UniqueConflict.Latest } }
            : job;
}
