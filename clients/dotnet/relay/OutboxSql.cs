using System.Data.Common;

namespace Sched.Sdk.Relay;

/// <summary>
/// The SQL for the outbox's tables, with one instance per dialect. The constants are shared by all dialects.
/// <para>
/// A key's version is the database's time in microseconds, or the previous version plus one if that is higher. So it
/// keeps rising after the key's row was cleaned up, or the database was restored from a backup.
/// </para>
/// <para>
/// Lists are numbered parameters, such as <c>@position0</c>, so that a database can reuse a statement's plan.
/// </para>
/// </summary>
public sealed record OutboxSql
{
    public const int MaxRowsPerRead = 256;

    /// <summary>The start of a signal's ID. Unlike a job, whose ID can start alike, a signal has no queue.</summary>
    public const string SignalIdPrefix = "signal ";

    public const string Reject = "UPDATE sched_outbox SET rejected = @why WHERE position = @position AND id = @id";

    public const string BlockDependent =
        "UPDATE sched_outbox SET blocked_by = @blocker WHERE position = @position AND id = @id";

    public const string Retry = "UPDATE sched_outbox SET rejected = NULL WHERE position = @position";

    public const string Inspect = $"""
        SELECT COUNT(*) - COUNT(rejected), MIN(rejected), COALESCE({KeyVersion}, 0)
        FROM sched_outbox WHERE position = @position AND id = @id
        """;

    public const string ReadLastOperation = "SELECT id, version FROM sched_outbox_versions WHERE key_hash = @key";

    public const string RemoveVersion =
        "DELETE FROM sched_outbox_versions WHERE key_hash = @key AND version = @version";

    /// <summary>Only for PostgreSQL, the one dialect with a <see cref="TransactionId"/>.</summary>
    public const string IsInProgress = "SELECT txid_status(@transaction) = 'in progress'";

    /// <summary>Only for MySQL, the one dialect without <see cref="CreatesInTransaction"/>.</summary>
    public const string CountTables = "SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = DATABASE()";

    // A version is kept for a day, so the order survives a database clock that jumps back by less than that.
    private const long VersionRetentionMicroseconds = 24L * 60 * 60 * 1_000_000;

    private const string KeyVersion = "(SELECT version FROM sched_outbox_versions WHERE key_hash = @key)";

    // A signal fails for good, as in a direct call, unless the relay's API token was the cause. So it neither blocks a
    // later signal nor wins over it.
    private const string IsFailedSignal =
        $"(queue IS NULL AND id LIKE '{SignalIdPrefix}%' AND rejected NOT LIKE 'PERMISSION_DENIED%')";

    // Leaves out rows that were rejected for reusing a job ID or a batch name. Retrying those would succeed once the
    // original's retention expires, and would run the jobs a second time.
    private const string IsRetryable =
        $"rejected NOT LIKE 'JOB_ID_REUSED%' AND rejected NOT LIKE 'BATCH_EXISTS%' AND NOT {IsFailedSignal}";

    // A job that is never sent again does not block its key. A rejected row of a batch, which has no queue, always
    // blocks: the later rows would add jobs to another batch, or close an incomplete batch.
    private const string IsBlocking =
        $"(rejected IS NOT NULL AND NOT {IsFailedSignal} AND (queue IS NULL OR ({IsRetryable})))";

    // Any rejected row blocks its dependents, which would otherwise wait for an older job with its ID. A blocker with
    // another order hash can only be a dependency. A dependent with the same hash is read again, and held back each
    // time.
    private const string IsRejectedDependency = "(rejected IS NOT NULL AND (blocker.order_hash IS NULL "
        + "OR sched_outbox.order_hash IS NULL OR blocker.order_hash <> sched_outbox.order_hash))";

    /// <summary>Creates the tables. Users can also run it manually; see docs/develop/outbox.md.</summary>
    public required string Tables { get; init; }

    /// <summary>An expression for the database's time, in microseconds since 1970.</summary>
    public required string Now { get; init; }

    /// <summary>
    /// Locks the row of <c>@key</c> until the transaction ends, raises its version, and stores the operation's ID.
    /// <c>{now}</c> stands for <see cref="Now"/>.
    /// </summary>
    public required string RaiseVersion { get; init; }

    /// <summary>Locks the row of <c>@key</c> until the transaction ends. A missing row gets the version 0.</summary>
    public string LockKey { get; init; } = """
        INSERT INTO sched_outbox_versions (key_hash, version, id) VALUES (@key, 0, '') ON CONFLICT (key_hash)
        DO UPDATE SET version = 0 WHERE FALSE
        """;

    /// <summary>
    /// Deletes the undelivered rows of <c>@key</c>, except cancels and pauses. It skips rows that a relay has locked,
    /// because the relay may be waiting for an unreachable cluster. The relay deletes what is left.
    /// </summary>
    public required string RemoveOlder { get; init; }

    /// <summary>An expression for the current transaction's ID. Default: 0, for a dialect that has none.</summary>
    public string TransactionId { get; init; } = "0";

    /// <summary>Follows an INSERT, and starts a result whose first column is the new row's position.</summary>
    public required string ReturnPosition { get; init; }

    /// <summary>Whether a row is of <c>@namespace</c>, even if the database's collation ignores case.</summary>
    public string IsOwn { get; init; } = "namespace = @namespace";

    /// <summary>The version that <see cref="RaiseVersion"/> has stored. Valid until the next INSERT.</summary>
    public string RaisedVersion { get; init; } = KeyVersion;

    /// <summary>
    /// Whether each row is changed by a statement of its own, in one transaction. For a list of positions, InnoDB may
    /// scan the table, and then waits for the uncommitted rows of other transactions.
    /// </summary>
    public bool ChangesRowsSingly { get; init; }

    /// <summary>A table hint for a dialect whose plain reads would wait for open transactions.</summary>
    public string ReadHint { get; init; } = "";

    /// <summary>Like <see cref="ReadHint"/>, for a read that must not skip locked rows.</summary>
    public string ReadAllHint { get; init; } = "";

    /// <summary>The table hint and the final clause that lock a query's rows, and skip those already locked.</summary>
    public (string Hint, string Clause) Lock { get; init; } = ("", "");

    /// <summary>Inserts an unversioned operation. Returns its position and the transaction's ID.</summary>
    public string Add => $"""
        INSERT INTO sched_outbox (namespace, id, operation, key_hash, version, is_cancel, queue, order_hash)
        VALUES (@namespace, @id, @operation, @key, 0, 0, @queue, @order) {ReturnPosition}, {TransactionId}
        """;

    /// <summary>Like <see cref="Add"/> for a key's next operation, but first returns its version.</summary>
    public string AddVersioned => $"""
        {RaiseVersion.Replace("{now}", Now, StringComparison.Ordinal)}
        SELECT {RaisedVersion};
        {RemoveOlder}
        INSERT INTO sched_outbox (namespace, id, operation, key_hash, version, is_cancel, queue, order_hash)
        VALUES (@namespace, @id, @operation, @key, {RaisedVersion}, @cancel, @queue, @order)
        {ReturnPosition}, {TransactionId}
        """;

    public string CountRejected => $"""
        SELECT COUNT(*), COALESCE(MIN(rejected), '') FROM sched_outbox {ReadHint}
        WHERE {IsOwn} AND rejected IS NOT NULL
        """;

    public string CountBlocked =>
        $"SELECT COUNT(*) FROM sched_outbox {ReadHint} WHERE {IsOwn} AND {IsBlocked}";

    public string CountForeign =>
        $"SELECT COUNT(*), COALESCE(MIN(namespace), '') FROM sched_outbox {ReadHint} WHERE NOT ({IsOwn})";

    /// <summary>
    /// Reads the positions of the rejected rows to retry. Like <see cref="Read"/>, it never waits for a row lock while
    /// it holds another.
    /// </summary>
    public string ReadRejected =>
        $"SELECT position FROM sched_outbox {Lock.Hint} WHERE {IsOwn} AND {IsRetryable} {Lock.Clause}";

    /// <summary>The text before and after a query's columns and clauses that limits its rows.</summary>
    public (string Before, string After) Limit { get; init; } = ("", $"LIMIT {MaxRowsPerRead}");

    /// <summary>Reads old versions. A key keeps its version as long as it has a row in the outbox.</summary>
    public string ReadOldVersions => $"""
        SELECT {Limit.Before} key_hash, version FROM sched_outbox_versions {ReadHint}
        WHERE version < {Now} - {VersionRetentionMicroseconds}
        AND NOT EXISTS (SELECT 1 FROM sched_outbox WHERE sched_outbox.key_hash = sched_outbox_versions.key_hash)
        {Limit.After}
        """;

    /// <summary>SQL that runs before <see cref="Tables"/>. Default: empty.</summary>
    public string BeforeTable { get; init; } = "";

    /// <summary>
    /// A guard statement that fails outside a transaction. A <c>TransactionScope</c> can time out at any moment, and a
    /// later statement on its connection would then autocommit.
    /// </summary>
    public string RequireTransaction { get; init; } = "SAVEPOINT sched_outbox; RELEASE SAVEPOINT sched_outbox;";

    /// <summary>
    /// Whether the table can be created inside the caller's transaction. If false, CREATE TABLE would implicitly commit
    /// that transaction, so it must run on a separate connection.
    /// </summary>
    public bool CreatesInTransaction { get; init; } = true;

    /// <summary>A query that returns 1 if the table is visible to the connection, otherwise 0.</summary>
    public required string Exists { get; init; }

    /// <summary>Returns the database and schema where the connection finds the table, or would create it.</summary>
    public required string Place { get; init; }

    /// <summary>Queries <see cref="Place"/> and <see cref="Exists"/> in one round trip.</summary>
    public string Find => $"SELECT ({Place}), ({Exists})";

    /// <summary>SQL that runs before <see cref="Read"/> and <see cref="ReadVersion"/>. Default: empty.</summary>
    public string BeforeRead { get; init; } = "";

    /// <summary>Reads the ID and version of the last committed operation on <c>@key</c>.</summary>
    public string ReadVersion => $"{BeforeRead} {ReadLastOperation}";

    /// <summary>Reads a namespace's oldest rows after position <c>@after</c> that are ready or superseded.</summary>
    public string Read => $"""
        {BeforeRead}
        SELECT {Limit.Before} position, id, operation, version, CASE WHEN {IsSuperseded} THEN 1 ELSE 0 END,
            key_hash, queue, order_hash, is_cancel
        FROM sched_outbox {Lock.Hint}
        WHERE {IsOwn} AND position > @after AND ({IsReady} OR {IsSuperseded})
        ORDER BY position {Limit.After} {Lock.Clause}
        """;

    /// <summary>
    /// Whether <see cref="Read"/> locks the rows until its transaction ends, skipping rows that are already locked. If
    /// false, several relays may submit the same rows, and the cluster drops the duplicates.
    /// </summary>
    public bool LocksRows => Lock is not ("", "");

    // The PostgreSQL dialect. An advisory lock serializes concurrent CREATE TABLE statements, which would otherwise
    // conflict. The idle timeout releases the row locks if a relay's machine dies before it commits.
    public static OutboxSql PostgreSql { get; } = new()
    {
        Tables = """
            CREATE TABLE IF NOT EXISTS sched_outbox_versions (
                key_hash TEXT PRIMARY KEY, version BIGINT NOT NULL, id TEXT NOT NULL);
            CREATE TABLE IF NOT EXISTS sched_outbox (
                position BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
                namespace TEXT NOT NULL,
                id TEXT NOT NULL,
                operation BYTEA NOT NULL,
                key_hash TEXT,
                version BIGINT NOT NULL,
                is_cancel SMALLINT NOT NULL,
                queue TEXT,
                order_hash TEXT,
                blocked_by BIGINT,
                rejected TEXT,
                UNIQUE (key_hash, position));
            """,
        Now = "(EXTRACT(EPOCH FROM clock_timestamp()) * 1000000)::bigint",
        RaiseVersion = """
            INSERT INTO sched_outbox_versions (key_hash, version, id) VALUES (@key, {now}, @id) ON CONFLICT (key_hash)
            DO UPDATE SET version = GREATEST(sched_outbox_versions.version + 1, EXCLUDED.version), id = @id;
            """,

        // At a higher isolation level, a row that the relay has just deleted would cause a serialization failure.
        RemoveOlder = """
            DELETE FROM sched_outbox WHERE position IN (
                SELECT position FROM sched_outbox
                WHERE key_hash = @key AND is_cancel = 0 AND current_setting('transaction_isolation') = 'read committed'
                FOR UPDATE SKIP LOCKED);
            """,

        // Npgsql reuses its transaction objects, so only the server can tell whether a transaction has ended.
        TransactionId = "txid_current()",
        ReturnPosition = "RETURNING position",
        Lock = ("", "FOR UPDATE SKIP LOCKED"),
        BeforeTable = "SELECT pg_advisory_xact_lock(hashtext('sched_outbox'));",
        Exists = "SELECT COUNT(to_regclass('sched_outbox'))",
        Place = """
            SELECT current_database() || '.' || COALESCE(
                (SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass('sched_outbox')),
                quote_ident(current_schema()))
            """,

        // Until a new backlog is analyzed, the read looks expensive, and each page would wait for the JIT compiler.
        BeforeRead = "SET LOCAL idle_in_transaction_session_timeout = '30s'; SET LOCAL jit = off;",
    };

    // The SQL Server dialect. Rows locked by a relay whose machine dies are soon released, because SQL Server detects a
    // dead client within about 30 s.
    public static OutboxSql SqlServer { get; } = new()
    {
        Tables = """
            IF OBJECT_ID('sched_outbox_versions') IS NULL CREATE TABLE sched_outbox_versions (
                key_hash NCHAR(64) PRIMARY KEY, version BIGINT NOT NULL, id NVARCHAR(MAX) NOT NULL);
            IF OBJECT_ID('sched_outbox') IS NULL CREATE TABLE sched_outbox (
                position BIGINT IDENTITY PRIMARY KEY,
                namespace NVARCHAR(MAX) NOT NULL,
                id NVARCHAR(MAX) NOT NULL,
                operation VARBINARY(MAX) NOT NULL,
                key_hash NCHAR(64) INDEX sched_outbox_key,
                version BIGINT NOT NULL,
                is_cancel SMALLINT NOT NULL,
                queue NVARCHAR(MAX),
                order_hash NCHAR(64),
                blocked_by BIGINT,
                rejected NVARCHAR(MAX));
            """,
        Now = "DATEDIFF_BIG(MICROSECOND, CAST('1970-01-01' AS DATETIME2), SYSUTCDATETIME())",
        RaiseVersion = """
            MERGE sched_outbox_versions WITH (HOLDLOCK) AS stored
            USING (SELECT @key AS key_hash, {now} AS version) AS clock ON stored.key_hash = clock.key_hash
            WHEN MATCHED THEN
                UPDATE SET version = IIF(stored.version < clock.version, clock.version, stored.version + 1), id = @id
            WHEN NOT MATCHED THEN INSERT (key_hash, version, id) VALUES (clock.key_hash, clock.version, @id);
            """,
        LockKey = """
            MERGE sched_outbox_versions WITH (HOLDLOCK) AS stored
            USING (SELECT @key AS key_hash) AS wanted ON stored.key_hash = wanted.key_hash
            WHEN MATCHED THEN UPDATE SET version = stored.version
            WHEN NOT MATCHED THEN INSERT (key_hash, version, id) VALUES (wanted.key_hash, 0, '');
            """,

        // The relay deletes all older rows. READPAST is an error in a SERIALIZABLE or SNAPSHOT transaction.
        RemoveOlder = "",
        ReturnPosition = "; SELECT SCOPE_IDENTITY()",

        // A skipped version only makes the relay send a row that the cluster then orders. An older cancel is skipped
        // only while a relay deletes or updates it, because transactions never delete cancels.
        ReadHint = "WITH (READPAST, READCOMMITTEDLOCK)",
        ReadAllHint = "WITH (READUNCOMMITTED)",
        IsOwn = "namespace COLLATE Latin1_General_100_BIN2 = @namespace",

        // With READ_COMMITTED_SNAPSHOT, as on Azure SQL, READPAST requires READCOMMITTEDLOCK, which excludes ROWLOCK.
        Lock = ("WITH (UPDLOCK, READPAST, READCOMMITTEDLOCK)", ""),
        Limit = ($"TOP ({MaxRowsPerRead})", ""),
        BeforeTable = "EXEC sp_getapplock @Resource = 'sched_outbox', @LockMode = 'Exclusive';",
        RequireTransaction = "IF @@TRANCOUNT = 0 THROW 50000, 'The transaction has ended.', 1;",
        Exists = "SELECT COUNT(OBJECT_ID('sched_outbox'))",
        Place = "SELECT DB_NAME() + '.' + COALESCE(OBJECT_SCHEMA_NAME(OBJECT_ID('sched_outbox')), SCHEMA_NAME())",
    };

    // The MySQL dialect. It uses no row locks, because MySQL would hold the locks of a dead client for hours. The read
    // sets the isolation level, because a pooled connection may have been left in READ UNCOMMITTED.
    public static OutboxSql MySql { get; } = new()
    {
        Tables = """
            CREATE TABLE IF NOT EXISTS sched_outbox_versions (
                key_hash CHAR(64) PRIMARY KEY, version BIGINT NOT NULL, id TEXT NOT NULL)
                ENGINE InnoDB CHARACTER SET utf8mb4;
            CREATE TABLE IF NOT EXISTS sched_outbox (
                position BIGINT AUTO_INCREMENT PRIMARY KEY,
                namespace TEXT NOT NULL,
                id TEXT NOT NULL,
                operation MEDIUMBLOB NOT NULL,
                key_hash CHAR(64),
                version BIGINT NOT NULL,
                is_cancel SMALLINT NOT NULL,
                queue TEXT,
                order_hash CHAR(64),
                blocked_by BIGINT,
                rejected TEXT,
                INDEX (key_hash)) ENGINE InnoDB CHARACTER SET utf8mb4;
            """,
        Now = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))",

        // The session remembers the version, because a transaction cannot read a table that is newer than its snapshot.
        RaiseVersion = """
            INSERT INTO sched_outbox_versions (key_hash, version, id) VALUES (@key, LAST_INSERT_ID({now}), @id)
            ON DUPLICATE KEY UPDATE version = LAST_INSERT_ID(GREATEST(version + 1, {now})), id = @id;
            """,
        RaisedVersion = "LAST_INSERT_ID()",
        LockKey = """
            INSERT INTO sched_outbox_versions (key_hash, version, id) VALUES (@key, 0, '')
            ON DUPLICATE KEY UPDATE version = version
            """,

        // The relay deletes all older rows. Here a DELETE would take gap locks, and deadlock with other keys' inserts.
        RemoveOlder = "",
        IsOwn = "CAST(namespace AS BINARY) = CAST(@namespace AS BINARY)",
        ChangesRowsSingly = true,
        CreatesInTransaction = false,
        Exists = """
            SELECT COUNT(*) FROM information_schema.tables
            WHERE table_schema = DATABASE() AND table_name = 'sched_outbox'
            """,
        Place = "SELECT DATABASE()",
        ReturnPosition = "; SELECT LAST_INSERT_ID()",
        BeforeRead = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED;",
    };

    // The SQLite dialect. AUTOINCREMENT prevents a new row from reusing a deleted row's position, in which case a slow
    // relay could delete the new row without submitting it.
    public static OutboxSql Sqlite { get; } = new()
    {
        Tables = """
            CREATE TABLE IF NOT EXISTS sched_outbox_versions (
                key_hash TEXT PRIMARY KEY, version INTEGER NOT NULL, id TEXT NOT NULL);
            CREATE TABLE IF NOT EXISTS sched_outbox (
                position INTEGER PRIMARY KEY AUTOINCREMENT,
                namespace TEXT NOT NULL,
                id TEXT NOT NULL,
                operation BLOB NOT NULL,
                key_hash TEXT,
                version INTEGER NOT NULL,
                is_cancel SMALLINT NOT NULL,
                queue TEXT,
                order_hash TEXT,
                blocked_by INTEGER,
                rejected TEXT,
                UNIQUE (key_hash, position));
            """,
        Now = "CAST((julianday('now') - 2440587.5) * 86400000000 AS INTEGER)",
        RaiseVersion = """
            INSERT INTO sched_outbox_versions (key_hash, version, id) VALUES (@key, {now}, @id) ON CONFLICT (key_hash)
            DO UPDATE SET version = MAX(version + 1, excluded.version), id = @id;
            """,
        RemoveOlder = "DELETE FROM sched_outbox WHERE key_hash = @key AND is_cancel = 0;",
        Exists = "SELECT COUNT(*) FROM sqlite_master WHERE name = 'sched_outbox'",
        Place = "SELECT file FROM pragma_database_list WHERE name = 'main'",
        ReturnPosition = "; SELECT last_insert_rowid()",
    };

    // The relay deletes a superseded row instead of sending it, even a rejected one. The cluster may have forgotten
    // the later version by now, and would revive a cancelled job. A waiting cancel or put is superseded only by a
    // cancel, because a later operation may be rejected, a set does not stop a running job, and a put keeps a pause.
    private string IsSuperseded => $"""
        (((is_cancel = 0 OR rejected IS NOT NULL) AND EXISTS (SELECT 1 FROM sched_outbox_versions latest {ReadHint}
            WHERE latest.key_hash = sched_outbox.key_hash AND latest.version > sched_outbox.version))
        OR (is_cancel IN (1, 2) AND {HasOther("is_cancel IN (1, 3)", ">")})
        OR (is_cancel = 3 AND {HasOther("is_cancel = 3", ">")}))
        """;

    // A row waits for its key's older cancels, which the cluster would ignore after a higher version.
    private string IsReady => $"(rejected IS NULL AND NOT {HasOther("is_cancel IN (1, 3)", "<")} AND NOT {IsBlocked})";

    // A row is free again as soon as the rejected row that blocked it is deleted or retried.
    private string IsBlocked => $"""
        (blocked_by IS NOT NULL AND EXISTS (SELECT 1 FROM sched_outbox blocker {ReadHint}
            WHERE blocker.position = sched_outbox.blocked_by AND ({IsBlocking} OR {IsRejectedDependency})))
        """;

    /// <summary>
    /// Returns a query for the rows that precede a page or lie in its gaps, whether or not another relay has locked
    /// them. For each order hash, it returns the position of the first such row, and of the first rejected row or 0.
    /// </summary>
    /// <param name="rows">The number of the page's rows, whose positions are in ascending order.</param>
    /// <param name="hashes">The number of order hashes, which are the parameters <c>@order0</c> and so on.</param>
    public string ReadEarlier(int rows, int hashes) => $"""
        SELECT order_hash, MIN(position), COALESCE(MIN(CASE WHEN rejected IS NOT NULL THEN position END), 0)
        FROM sched_outbox {ReadAllHint}
        WHERE position < @position{rows - 1} AND position NOT IN ({List("position", rows)})
        AND (rejected IS NULL OR {IsBlocking})
        AND order_hash IN ({List("order", hashes)})
        GROUP BY order_hash
        """;

    /// <summary>
    /// Returns a query for the rows that precede a page or lie in its gaps, and have one of some key hashes. It returns
    /// each row's position, ID and key hash, 1 if it is a cancel, and 1 if it was rejected or is blocked.
    /// </summary>
    /// <param name="rows">The number of the page's rows, whose positions are in ascending order.</param>
    /// <param name="hashes">The number of key hashes, which are the parameters <c>@key0</c> and so on.</param>
    public string ReadEarlierOfKeys(int rows, int hashes) => $"""
        SELECT position, id, key_hash, is_cancel, CASE WHEN rejected IS NOT NULL OR {IsBlocked} THEN 1 ELSE 0 END
        FROM sched_outbox {ReadAllHint}
        WHERE position < @position{rows - 1} AND position NOT IN ({List("position", rows)})
        AND key_hash IN ({List("key", hashes)})
        """;

    /// <summary>
    /// Returns a query for the rows that precede a page or lie in its gaps, and have one of some IDs or order hashes.
    /// It returns each row's position, ID and order hash, and why it was rejected.
    /// </summary>
    /// <param name="rows">The number of the page's rows, whose positions are in ascending order.</param>
    /// <param name="names">The number of IDs and order hashes: the parameters <c>@name0</c> and so on.</param>
    public string ReadDependencies(int rows, int names)
    {
        var list = List("name", names);
        return $"""
            SELECT position, id, order_hash, rejected
            FROM sched_outbox {ReadAllHint}
            WHERE position < @position{rows - 1} AND position NOT IN ({List("position", rows)}) AND {IsOwn}
            AND (id IN ({list}) OR order_hash IN ({list}))
            """;
    }

    /// <summary>Returns a statement that marks rows of <c>@order</c> as blocked by the row <c>@blocker</c>.</summary>
    public string Block(int rows) => ChangeRows(
        rows,
        list => $"UPDATE sched_outbox {ReadHint} SET blocked_by = @blocker "
            + $"WHERE position IN ({list("position")}) AND order_hash = @order");

    /// <summary>Returns a statement that deletes rows by position and job ID.</summary>
    public string Remove(int rows) => ChangeRows(
        rows,
        list => $"DELETE FROM sched_outbox {ReadHint} WHERE position IN ({list("position")}) AND id IN ({list("id")})");

    /// <summary>
    /// Returns the SQL dialect for a connection. It is detected from the parameter type, because a profiler may wrap
    /// the connection in its own type.
    /// </summary>
    public static OutboxSql For(DbConnection connection) => Driver(connection) switch
    {
        "Npgsql" => PostgreSql,
        "Sql" => SqlServer,
        "MySql" => MySql,
        "Sqlite" => Sqlite,
        _ => throw new NotSupportedException(
            $"The outbox does not support {connection.GetType()}. It works with PostgreSQL (package Npgsql), "
            + "SQL Server (Microsoft.Data.SqlClient), MySQL and MariaDB (MySqlConnector), and SQLite "
            + "(Microsoft.Data.Sqlite)."),
    };

    /// <summary>Returns the connection's server name. Appends the port for MySQL, whose drivers omit it.</summary>
    public static string ServerOf(DbConnection connection)
    {
        if (Driver(connection) != "MySql")
        {
            return connection.DataSource;
        }

        var settings = new DbConnectionStringBuilder { ConnectionString = connection.ConnectionString };
        return $"{connection.DataSource}:{(settings.TryGetValue("Port", out var port) ? port : "3306")}";
    }

    /// <summary>The prefix of the driver's type names, such as <c>Npgsql</c>.</summary>
    public static string Driver(DbConnection connection)
    {
        using var command = connection.CreateCommand();
        return command.CreateParameter().GetType().Name.Replace("Parameter", "", StringComparison.Ordinal);
    }

    private static string List(string name, int count) =>
        string.Join(',', Enumerable.Range(0, count).Select(i => $"@{name}{i}"));

    // The statement gets a function that lists the parameters with a name.
    private string ChangeRows(int rows, Func<Func<string, string>, string> statement) => ChangesRowsSingly
        ? string.Join(
            ';',
            ["START TRANSACTION", .. Enumerable.Range(0, rows).Select(i => statement(name => $"@{name}{i}")), "COMMIT"])
        : statement(name => List(name, rows));

    private string HasOther(string condition, string comparison) => $"""
        EXISTS (SELECT 1 FROM sched_outbox other {ReadHint} WHERE other.key_hash = sched_outbox.key_hash
            AND other.{condition} AND other.version {comparison} sched_outbox.version)
        """;
}
