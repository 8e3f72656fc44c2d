using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;

namespace Sched.Sdk.Relay;

/// <summary>One application database that contains an outbox table. Each such database has its own relay.</summary>
/// <param name="lend">Passes a closed connection to a function, and releases it when the function has finished.</param>
/// <param name="space">The namespace whose rows the relay sends.</param>
public sealed class OutboxDatabase(Func<Func<DbConnection, Task>, Task> lend, string space) : IDisposable
{
    private readonly SemaphoreSlim _added = new(0);

    // The last known location of the outbox table on each database server. A failover can add another server.
    private readonly ConcurrentDictionary<string, OutboxLocation> _places = new(StringComparer.Ordinal);
    private int _isSignalled;

    public string Namespace => space;

    /// <summary>The database and schema of the outbox table; null until a connection has succeeded.</summary>
    public string? Schema { get; private set; }

    /// <summary>Whether the outbox table existed when it was last looked for.</summary>
    public bool HasTable { get; private set; }

    /// <summary>Why the relay's last pass failed to submit all jobs; null if it succeeded.</summary>
    public string? RelayError { get; set; }

    /// <summary>Runs the relay when a caller waits for a job. Set by tests, which have no relay loop.</summary>
    public Func<Task>? RelayOnDemand { get; set; }

    /// <summary>Whether this location matches the outbox table that the relay last found on the same server.</summary>
    public bool Knows(OutboxLocation place) => _places.GetValueOrDefault(place.Server) == place;

    /// <summary>Connects to the database and checks whether the relay's outbox table is at this location.</summary>
    public async Task<bool> LeadsToAsync(OutboxLocation place, CancellationToken cancellationToken)
    {
        await ConnectAsync(ExistsAsync, isLocking: false, cancellationToken);
        return Knows(place);
    }

    /// <summary>
    /// Creates the table on a separate connection, for databases that cannot create it inside the job's transaction.
    /// </summary>
    public Task<bool> CreateAsync(CancellationToken cancellationToken) => ConnectAsync(
        async (table, end) =>
        {
            await (await ExistsAsync(table, end) ? Task.CompletedTask : table.CreateAsync(end));
            return HasTable = true;
        },
        isLocking: false,
        cancellationToken);

    /// <summary>
    /// Creates missing tables in such a database before any transaction needs them, because InnoDB refuses to read a
    /// table that is newer than the transaction's snapshot. An empty database is left alone: EF Core's
    /// <c>EnsureCreated</c> does nothing once there is a table.
    /// </summary>
    public async Task CreateAheadAsync(CancellationToken cancellationToken)
    {
        var sql = await BorrowAsync(static connection => Task.FromResult(OutboxSql.For(connection)));
        if (!sql.CreatesInTransaction && await ConnectAsync(
            async (table, end) => !await ExistsAsync(table, end) && await table.HasAnyTableAsync(end),
            isLocking: false,
            cancellationToken))
        {
            await CreateAsync(cancellationToken);
        }
    }

    /// <summary>
    /// Runs an operation on the outbox table, in a transaction if the database uses row locks. Returns the default
    /// value if the table does not exist.
    /// </summary>
    public Task<T?> UseAsync<T>(Func<OutboxTable, Task<T>> work, CancellationToken cancellationToken) => ConnectAsync(
        async (table, end) => await ExistsAsync(table, end) ? await work(table) : default,
        isLocking: true,
        cancellationToken);

    public Task<bool> IsInProgressAsync(long transactionId, CancellationToken cancellationToken) => ConnectAsync(
        (table, end) => table.IsInProgressAsync(transactionId, end), isLocking: false, cancellationToken);

    /// <summary>Deletes some key versions that are no longer needed, and returns their count.</summary>
    public Task<int> RemoveOldVersionsAsync(CancellationToken cancellationToken) => ConnectAsync(
        async (table, end) => await ExistsAsync(table, end) ? await table.RemoveOldVersionsAsync(end) : 0,
        isLocking: false,
        cancellationToken);

    /// <summary>Notifies the relay that a job was added.</summary>
    public void Signal()
    {
        if (Interlocked.Exchange(ref _isSignalled, 1) == 0)
        {
            _added.Release();
        }
    }

    /// <summary>Waits until a job is added or the timeout elapses. Returns whether a job was added.</summary>
    public async Task<bool> IsAddedWithinAsync(TimeSpan time, CancellationToken cancellationToken)
    {
        try
        {
            if (await _added.WaitAsync(time, cancellationToken))
            {
                Volatile.Write(ref _isSignalled, 0);
                return true;
            }
        }
        catch (OperationCanceledException)
        {
            // The application is shutting down.
        }

        return false;
    }

    public void Dispose() => _added.Dispose();

    private async Task<bool> ExistsAsync(OutboxTable table, CancellationToken cancellationToken)
    {
        var (place, exists) = await table.FindAsync(cancellationToken);
        (_places[place.Server], Schema, HasTable) = (place, place.Schema, exists);
        return exists;
    }

    // Runs the operation without the caller's execution context. Otherwise a multi-tenant connection factory might pick
    // the current request's database instead of the one that the relay uses.
    private Task<T> ConnectAsync<T>(
        Func<OutboxTable, CancellationToken, Task<T>> work, bool isLocking, CancellationToken cancellationToken)
    {
        using var alone = ExecutionContext.SuppressFlow();
        return Task.Factory.StartNew(
            () => BorrowAsync(connection => WorkAsync(connection, work, isLocking, cancellationToken)),
            cancellationToken,
            TaskCreationOptions.None,
            TaskScheduler.Current).Unwrap();
    }

    private async Task<T> BorrowAsync<T>(Func<DbConnection, Task<T>> use)
    {
        T result = default!;
        await lend(async connection => result = await use(connection));
        return result;
    }

    private async Task<T> WorkAsync<T>(
        DbConnection connection,
        Func<OutboxTable, CancellationToken, Task<T>> work,
        bool isLocking,
        CancellationToken cancellationToken)
    {
        // Start an unsampled parent activity, so that the outbox polling queries do not appear in traces.
        using var unrecorded = new Activity("outbox");
        unrecorded.Start();

        // Close the connection but do not dispose it: it may belong to a scoped service, such as a DbContext.
        await connection.OpenAsync(cancellationToken);
        try
        {
            await using var transaction = isLocking && OutboxSql.For(connection).LocksRows
                ? await connection.BeginTransactionAsync(cancellationToken)
                : null;
            var result = await work(new OutboxTable(connection, transaction, space), cancellationToken);
            await (transaction?.CommitAsync(cancellationToken) ?? Task.CompletedTask);
            return result;
        }
        finally
        {
            await connection.CloseAsync();
        }
    }
}
