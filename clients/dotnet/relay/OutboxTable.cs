using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Sched.Sdk.Relay;

/// <summary>A row of the outbox table, which holds one operation.</summary>
/// <param name="Position">
/// The row number, which sets the submission order. A recreated table restarts at 1, so a row is identified by position
/// and ID together.
/// </param>
/// <param name="Id">The ID of the operation.</param>
/// <param name="Operation">The operation and its version.</param>
/// <param name="IsSuperseded">Whether a later operation on the same key has made this one unnecessary.</param>
public sealed record OutboxRow(long Position, string Id, PreparedOperation Operation, bool IsSuperseded)
{
    /// <summary>Identifies the unique key, schedule, override or pause; otherwise null.</summary>
    public string? KeyHash { get; init; }

    /// <summary>The job's queue; null if the operation submits no job.</summary>
    public string? Queue { get; init; }

    /// <summary>Identifies the job's queue and fairness key, the batch or the signal; otherwise null.</summary>
    public string? OrderHash { get; init; }

    /// <summary>The positions of the rows in the same page that the cluster must accept first.</summary>
    public IReadOnlyList<long> Predecessors { get; set; } = [];

    internal OutboxEffect Effect { get; init; }

    internal bool HasVersion => Operation.Version != 0;

    internal bool IsSignal => Queue is null && Id.StartsWith(OutboxSql.SignalIdPrefix, StringComparison.Ordinal);

    /// <summary>The ordered queues that must exist before the operation is sent.</summary>
    internal IReadOnlyList<V1.OrderedQueue> Orderings { get; init; } = [];

    /// <summary>Why the operation's JSON cannot be read; otherwise null.</summary>
    internal SchedException? Error { get; init; }
}

/// <summary>The columns of a row to insert; see <see cref="OutboxRow"/>.</summary>
public sealed record NewOutboxRow(
    string Id, ReadOnlyMemory<byte> Operation, string? KeyHash, OutboxEffect Effect, string? Queue, string? OrderHash)
{
    /// <summary>The key hash of a job that has a unique key but no version; otherwise null.</summary>
    public string? UnversionedKeyHash { get; init; }
}

/// <summary>A row outside a page that has the unique key of a row in the page.</summary>
/// <param name="IsStuck">Whether the row was rejected, or is blocked by a rejected row.</param>
public sealed record OutboxKeyRow(long Position, string Id, bool IsCancel, bool IsStuck);

/// <summary>A row that may create a dependency of a later row's job.</summary>
/// <param name="Rejection">The cluster's reason and message, if it has rejected the row.</param>
public sealed record OutboxDependency(long Position, string Id, string? OrderHash, string? Rejection)
{
    /// <summary>Whether the cluster already has a job with this row's ID.</summary>
    public bool IsIdInUse => Rejection?.StartsWith(ErrorReasons.JobIdReused, StringComparison.Ordinal) == true;
}

/// <summary>The location of the outbox table, as resolved by a database connection.</summary>
/// <param name="Server">The server name, as specified by the connection.</param>
/// <param name="Schema">The database and the schema.</param>
public sealed record OutboxLocation(string Server, string Schema);

/// <summary>
/// The table <c>sched_outbox</c>, with the operations that are committed but not yet sent, and the table
/// <c>sched_outbox_versions</c>, with the last version of each key. An application handles only its own namespace's
/// operations, because its API token may have no access to others.
/// </summary>
/// <param name="connection">An open connection.</param>
/// <param name="transaction">The connection's transaction; null if it has none, or is in a scope.</param>
/// <param name="space">The application's namespace.</param>
/// <param name="isAsync">If false, all database calls block, and the returned tasks have already completed.</param>
public sealed class OutboxTable(
    DbConnection connection, DbTransaction? transaction, string space, bool isAsync = true)
{
    // SQL Server allows 2,100 parameters.
    private const int MaxNamesPerQuery = 1_000;

    private readonly OutboxSql _sql = OutboxSql.For(connection);

    private (string, object) Namespace => ("@namespace", space);

    /// <summary>
    /// Returns the server and schema in which the connection looks for the table, and whether the table exists there.
    /// </summary>
    public async Task<(OutboxLocation Place, bool Exists)> FindAsync(CancellationToken cancellationToken)
    {
        var row = (await QueryAsync(_sql.Find, cancellationToken))[0];
        return (new OutboxLocation(OutboxSql.ServerOf(connection), $"{row[0]}"), Number(row[1]) > 0);
    }

    /// <summary>Like <see cref="FindAsync"/>, but reads no table.</summary>
    public async Task<OutboxLocation> FindPlaceAsync(CancellationToken cancellationToken) =>
        new(OutboxSql.ServerOf(connection), $"{(await QueryAsync(_sql.Place, cancellationToken))[0][0]}");

    public Task CreateAsync(CancellationToken cancellationToken) =>
        QueryAsync(_sql.BeforeTable + _sql.Tables, cancellationToken);

    public async Task<bool> HasAnyTableAsync(CancellationToken cancellationToken) =>
        Number((await QueryAsync(OutboxSql.CountTables, cancellationToken))[0][0]) > 0;

    /// <summary>Locks a key's row until the transaction ends, without raising its version.</summary>
    public Task LockKeyAsync(string keyHash, CancellationToken cancellationToken) =>
        QueryAsync(_sql.LockKey, cancellationToken, ("@key", keyHash));

    /// <summary>Inserts an operation. If it has a key, first locks the key's row and raises its version.</summary>
    public async Task<(long Position, long TransactionId, long Version)> AddAsync(
        NewOutboxRow operation, CancellationToken cancellationToken)
    {
        var guard = transaction is null ? _sql.RequireTransaction : "";
        (string, object)[] row =
        [
            Namespace,
            ("@id", operation.Id),
            ("@operation", operation.Operation.ToArray()),
            ("@key", operation.KeyHash ?? operation.UnversionedKeyHash ?? (object)DBNull.Value),
            ("@queue", operation.Queue ?? (object)DBNull.Value),
            ("@order", operation.OrderHash ?? (object)DBNull.Value),
        ];
        var added = await (operation.KeyHash is not null
            ? QueryAsync(
                guard + _sql.AddVersioned, cancellationToken, [.. row, ("@cancel", (int)operation.Effect)])
            : QueryAsync(guard + _sql.Add, cancellationToken, row));
        return (Number(added[^1][0]), Number(added[^1][1]), operation.KeyHash is null ? 0 : Number(added[0][0]));
    }

    /// <summary>Returns the ID and version of a key's last operation; the default value if it has none.</summary>
    public async Task<(string? Id, long Version)> ReadLastOperationAsync(
        string keyHash, CancellationToken cancellationToken) =>
        await QueryAsync(OutboxSql.ReadLastOperation, cancellationToken, ("@key", keyHash)) is [var row]
            ? (row[0] as string, Number(row[1]))
            : default;

    /// <summary>
    /// Returns a key's committed version. Returns 0 if it has none, or if its last operation has the job's ID: the
    /// cluster rejects a repeated ID, so a repeat must not supersede the job.
    /// </summary>
    public async Task<long> ReadVersionAsync(string keyHash, string jobId, CancellationToken cancellationToken) =>
        await QueryAsync(_sql.ReadVersion, cancellationToken, ("@key", keyHash)) is [var row]
        && row[0] as string != jobId
            ? Number(row[1])
            : 0;

    /// <summary>
    /// Reads the oldest rows after a position that are ready or superseded, and locks them if the dialect uses row
    /// locks.
    /// </summary>
    public async Task<List<OutboxRow>> ReadAsync(long after, CancellationToken cancellationToken) =>
        (await QueryAsync(_sql.Read, cancellationToken, Namespace, ("@after", after))).ConvertAll(static row =>
            new OutboxRow(
                Number(row[0]),
                (string)row[1],
                new PreparedOperation((byte[])row[2], Number(row[3])),
                Number(row[4]) > 0)
            {
                KeyHash = row[5] as string,
                Queue = row[6] as string,
                OrderHash = row[7] as string,
                Effect = (OutboxEffect)Number(row[8]),
            });

    /// <summary>Runs <see cref="OutboxSql.ReadEarlier"/>. Omits the order hashes that have no such rows.</summary>
    public async Task<Dictionary<string, (long First, long Rejected)>> ReadEarlierAsync(
        List<OutboxRow> page, string[] orderHashes, CancellationToken cancellationToken)
    {
        var rows = await QueryAsync(
            _sql.ReadEarlier(page.Count, orderHashes.Length),
            cancellationToken,
            [.. PositionsOf(page), .. List("order", orderHashes)]);
        return rows.ToDictionary(
            static row => (string)row[0], static row => (Number(row[1]), Number(row[2])), StringComparer.Ordinal);
    }

    /// <summary>Runs <see cref="OutboxSql.ReadEarlierOfKeys"/>, and groups the rows by key hash.</summary>
    public async Task<ILookup<string, OutboxKeyRow>> ReadEarlierOfKeysAsync(
        List<OutboxRow> page, string[] keyHashes, CancellationToken cancellationToken)
    {
        var rows = await QueryAsync(
            _sql.ReadEarlierOfKeys(page.Count, keyHashes.Length),
            cancellationToken,
            [.. PositionsOf(page), .. List("key", keyHashes)]);
        return rows.ToLookup(
            static row => (string)row[2],
            static row => new OutboxKeyRow(Number(row[0]), (string)row[1], Number(row[3]) > 0, Number(row[4]) > 0),
            StringComparer.Ordinal);
    }

    /// <summary>Runs <see cref="OutboxSql.ReadDependencies"/>.</summary>
    public async Task<List<OutboxDependency>> ReadDependenciesAsync(
        List<OutboxRow> page, IEnumerable<string> names, CancellationToken cancellationToken)
    {
        var dependencies = new List<OutboxDependency>();
        foreach (var some in names.Chunk(MaxNamesPerQuery))
        {
            var rows = await QueryAsync(
                _sql.ReadDependencies(page.Count, some.Length),
                cancellationToken,
                [Namespace, .. PositionsOf(page), .. List("name", some)]);
            dependencies.AddRange(rows.Select(
                static row =>
                    new OutboxDependency(Number(row[0]), (string)row[1], row[2] as string, row[3] as string)));
        }

        return dependencies;
    }

    /// <summary>Marks a row as blocked by the rejected row of its dependency.</summary>
    public Task BlockDependentAsync(OutboxRow row, long blocker, CancellationToken cancellationToken) => QueryAsync(
        OutboxSql.BlockDependent,
        cancellationToken,
        ("@blocker", blocker),
        ("@position", row.Position),
        ("@id", row.Id));

    /// <summary>Marks rows with one order hash as blocked by the rejected row at a position.</summary>
    public Task BlockAsync(List<OutboxRow> rows, long blocker, CancellationToken cancellationToken) => QueryAsync(
        _sql.Block(rows.Count),
        cancellationToken,
        [.. PositionsOf(rows), ("@blocker", blocker), ("@order", rows[0].OrderHash!)]);

    public Task RemoveAsync(IReadOnlyList<OutboxRow> rows, CancellationToken cancellationToken) => QueryAsync(
        _sql.Remove(rows.Count),
        cancellationToken,
        [.. PositionsOf(rows), .. List("id", rows.Select(static row => row.Id))]);

    public Task RemoveAsync(OutboxKeyRow row, CancellationToken cancellationToken) =>
        QueryAsync(_sql.Remove(1), cancellationToken, ("@position0", row.Position), ("@id0", row.Id));

    public Task RejectAsync(OutboxRow row, string why, CancellationToken cancellationToken) => QueryAsync(
        OutboxSql.Reject,
        cancellationToken,
        ("@why", why),
        ("@position", row.Position),
        ("@id", row.Id));

    /// <summary>Marks rejected rows as pending again.</summary>
    public async Task RetryAsync(CancellationToken cancellationToken)
    {
        foreach (var row in await QueryAsync(_sql.ReadRejected, cancellationToken, Namespace))
        {
            await QueryAsync(OutboxSql.Retry, cancellationToken, ("@position", row[0]));
        }
    }

    /// <summary>Returns the number of rejected rows, and one rejection reason as an example.</summary>
    public Task<(long Count, string Why)> CountRejectedAsync(CancellationToken cancellationToken) =>
        CountAsync(_sql.CountRejected, cancellationToken);

    public async Task<long> CountBlockedAsync(CancellationToken cancellationToken) =>
        Number((await QueryAsync(_sql.CountBlocked, cancellationToken, Namespace))[0][0]);

    /// <summary>Returns the number of rows in other namespaces, and one such namespace as an example.</summary>
    public Task<(long Count, string Namespace)> CountForeignAsync(CancellationToken cancellationToken) =>
        CountAsync(_sql.CountForeign, cancellationToken);

    /// <summary>Returns the state of an operation's row, and the current version of its key.</summary>
    public async Task<(bool IsWaiting, string? Rejection, long KeyVersion)> InspectAsync(
        string id, string? keyHash, long position, CancellationToken cancellationToken)
    {
        (string, object)[] keys = [("@position", position), ("@id", id), ("@key", keyHash ?? "")];
        var row = (await QueryAsync(OutboxSql.Inspect, cancellationToken, keys))[0];
        return (Number(row[0]) > 0, row[1] as string, Number(row[2]));
    }

    public async Task<bool> IsInProgressAsync(long transactionId, CancellationToken cancellationToken) =>
        (await QueryAsync(OutboxSql.IsInProgress, cancellationToken, ("@transaction", transactionId)))[0][0] is true;

    /// <summary>
    /// Deletes some versions that are no longer needed, and returns their count. Call it outside a transaction: it then
    /// holds one row lock at a time, and cannot deadlock with the application.
    /// </summary>
    public async Task<int> RemoveOldVersionsAsync(CancellationToken cancellationToken)
    {
        var old = await QueryAsync(_sql.ReadOldVersions, cancellationToken);
        foreach (var row in old)
        {
            await QueryAsync(OutboxSql.RemoveVersion, cancellationToken, ("@key", row[0]), ("@version", row[1]));
        }

        return old.Count;
    }

    private static IEnumerable<(string, object)> PositionsOf(IEnumerable<OutboxRow> rows) =>
        List("position", rows.Select(static row => row.Position));

    private static IEnumerable<(string, object)> List<T>(string name, IEnumerable<T> values)
        where T : notnull => values.Select((value, i) => ($"@{name}{i}", (object)value));

    // Databases differ in the integer types that they return.
    private static long Number(object value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);

    private async Task<(long, string)> CountAsync(string sql, CancellationToken cancellationToken)
    {
        var row = (await QueryAsync(sql, cancellationToken, Namespace))[0];
        return (Number(row[0]), (string)row[1]);
    }

    // Runs all statements, and returns the rows of all their results.
    [SuppressMessage("Performance", "CA1849", Justification = "A synchronous SaveChanges needs blocking calls.")]
    private async Task<List<object[]>> QueryAsync(
        string sql, CancellationToken cancellationToken, params (string Name, object Value)[] parameters)
    {
        using var command = NewCommand(sql, parameters);
        using var reader = isAsync ? await command.ExecuteReaderAsync(cancellationToken) : command.ExecuteReader();
        var rows = new List<object[]>();
        do
        {
            while (isAsync ? await reader.ReadAsync(cancellationToken) : reader.Read())
            {
                rows.Add(new object[reader.FieldCount]);
                reader.GetValues(rows[^1]);
            }
        }
        while (isAsync ? await reader.NextResultAsync(cancellationToken) : reader.NextResult());

        return rows;
    }

    [SuppressMessage("Security", "CA2100", Justification = "The statements come from OutboxSql.")]
    private DbCommand NewCommand(string sql, params (string Name, object Value)[] parameters)
    {
        var command = connection.CreateCommand();
        command.Transaction = transaction;
        command.CommandText = sql;
        foreach (var (name, value) in parameters)
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = name;
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return command;
    }
}
