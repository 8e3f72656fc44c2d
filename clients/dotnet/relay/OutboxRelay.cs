using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Sched.Sdk.Relay;

/// <summary>
/// Sends the operations in one database's outbox and then deletes them. If the application exits in between, they are
/// sent again, and the cluster ignores them by their job ID or version.
/// </summary>
public sealed partial class OutboxRelay(OutboxDatabase database, SchedClient client, ILogger log)
{
    private const string RepeatHint =
        "The outbox turns a delay or a start deadline into a due time, so pass a fixed due time to repeat such a job.";

    // The initial polling interval after a job is added. The relay is notified of the insert but not the commit, so it
    // polls for the commit with exponential backoff.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(10);

    // The maximum polling interval. Only jobs left behind by an exited process wait this long.
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    // Each pass sends the rows again that wait for capacity or an upgrade, so passes are then at least this far apart.
    private static readonly TimeSpan DelayedPause = TimeSpan.FromSeconds(1);

    // Versions are kept for a day, so an hourly cleanup adds little to the table's size.
    private static readonly TimeSpan CleanupInterval = TimeSpan.FromHours(1);

    private readonly OutboxOrder _order = new(client, database.Namespace);
    private readonly OrderingDeclarer _declarer = new(client, database.Namespace);
    private bool _hasBegun;

    /// <summary>
    /// The longest polling interval of a relay that runs as its own process, and so is not notified of new rows. Such a
    /// relay does not empty the outbox when it stops, because the application keeps adding rows. Default: null, for a
    /// relay inside the application.
    /// </summary>
    public TimeSpan? PollInterval { get; init; }

    /// <summary>
    /// Submits the oldest jobs that the cluster has room for, and returns their count. A permanently rejected job stays
    /// in the table with the reason, and blocks only its dependents, and the later rows of its batch or its ordered
    /// fairness key.
    /// </summary>
    /// <exception cref="SchedException">The cluster is not accepting any of the jobs right now.</exception>
    public async Task<int> RelayAsync(CancellationToken cancellationToken)
    {
        var (count, delay) = await SweepAsync(cancellationToken);
        return count > 0 || delay is null ? count : throw delay;
    }

    /// <summary>Runs <see cref="OutboxDatabase.CreateAheadAsync"/>. A failure does not stop the application.</summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        try
        {
            await database.CreateAheadAsync(cancellationToken).WaitAsync(MaxPause, cancellationToken);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            Log.NotPrepared(log, error.Message);
        }
    }

    /// <summary>Relays jobs until the application stops.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var pause = MinPause;
        while (!cancellationToken.IsCancellationRequested)
        {
            var (count, hasFailed) = await TryRelayAsync();
            pause = count > 0 ? MinPause : TimeSpan.FromTicks(Math.Min(pause.Ticks * 2, MaxTicks(hasFailed)));
            if (hasFailed)
            {
                // Back off after an error, even if new jobs are added in the meantime.
                await WaitAsync(pause, cancellationToken);
            }
            else if (count < OutboxSql.MaxRowsPerRead && await database.IsAddedWithinAsync(pause, cancellationToken))
            {
                pause = MinPause;
                await WaitAsync(pause, cancellationToken);
            }
        }

        // The application is stopping. Submit the remaining outbox jobs now, because the next startup may be much
        // later.
        while (PollInterval is null && (await TryRelayAsync()).Count > 0)
        {
        }
    }

    /// <summary>Deletes old key versions periodically, until the application stops.</summary>
    public async Task CleanUpAsync(CancellationToken cancellationToken)
    {
        // The first cleanup is early, so that it also runs in an application that restarts often.
        await WaitAsync(MaxPause, cancellationToken);
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                while (await database.RemoveOldVersionsAsync(cancellationToken) == OutboxSql.MaxRowsPerRead)
                {
                }
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                Log.CleanupFailed(log, error.Message);
            }
            catch (Exception)
            {
                // The application is stopping, and drivers differ in what they throw then.
            }

            await WaitAsync(CleanupInterval, cancellationToken);
        }
    }

    private long MaxTicks(bool hasFailed) => hasFailed || PollInterval is not { } interval
        ? MaxPause.Ticks
        : Math.Max(interval.Ticks, database.RelayError is null ? 0 : DelayedPause.Ticks);

    /// <summary>
    /// Relays one page of rows. If rows must wait for an earlier row or for capacity, it continues with the next page,
    /// which may hold other keys, or the cancel that frees capacity. Returns how many rows were settled, and why others
    /// must wait.
    /// </summary>
    private async Task<(int Count, SchedException? Delay)> SweepAsync(CancellationToken cancellationToken)
    {
        var (count, after) = (0, 0L);
        SchedException? delay = null;
        Page page;
        do
        {
            page = await database.UseAsync(table => RelayPageAsync(table, after, cancellationToken), cancellationToken);
            _hasBegun = true;
            (count, after, delay) = (count + page.Settled, page.LastPosition, page.Delay ?? delay);
        }
        while (page.HasMore && (delay is null ? page.Settled < OutboxSql.MaxRowsPerRead : DelaysOnlyItsRow(delay)));

        return (count, delay);
    }

    private async Task<Page> RelayPageAsync(OutboxTable table, long after, CancellationToken cancellationToken)
    {
        if (!_hasBegun)
        {
            await BeginAsync(table, cancellationToken);
        }

        var rows = (await table.ReadAsync(after, cancellationToken)).ConvertAll(JsonOperation.Convert);
        if (rows.Count == 0)
        {
            return default;
        }

        await _declarer.DeclareAsync(rows, cancellationToken);

        // A row that was not accepted stops its successors in the later rounds.
        var (sent, delays, accepted) = (0, new List<SchedException>(), new HashSet<long>());
        var (discarding, mustCommit) = (new HashSet<long>(), false);
        foreach (var round in await _order.PlanRoundsAsync(table, rows, cancellationToken))
        {
            var open = round.Where(row => row.Predecessors.All(accepted.Contains)).ToList();

            // After a crash, a discarded row would be sent again, and could be accepted after its successors. So its
            // deletion is committed first, and the page is read again.
            mustCommit = open.Exists(row => discarding.Overlaps(row.Predecessors));
            if (mustCommit)
            {
                break;
            }

            var failures = await SubmitAsync(table, open, cancellationToken);
            discarding.UnionWith(
                open.Where(static row => row.IsSignal || row.Operation.CanBeDiscarded)
                    .Select(static row => row.Position));
            accepted.UnionWith(open.Select(static row => row.Position));
            accepted.ExceptWith(failures.Select(static failure => failure.Row.Position));
            delays.AddRange(failures.Select(static failure => failure.Error).Where(static error => !IsFinal(error)));
            sent += open.Count;
        }

        return new Page(
            sent - delays.Count,
            mustCommit ? after : rows[^1].Position,
            mustCommit || rows.Count == OutboxSql.MaxRowsPerRead,
            delays.Find(static error => !DelaysOnlyItsRow(error)) ?? delays.FirstOrDefault());
    }

    private async Task BeginAsync(OutboxTable table, CancellationToken cancellationToken)
    {
        // Retry rejected jobs at startup, because the cause has often been fixed by then.
        if ((await table.CountRejectedAsync(cancellationToken)).Count > 0)
        {
            await table.RetryAsync(cancellationToken);
        }

        // Warn about rows for other namespaces: this application may have left them behind when its namespace changed.
        if (await table.CountForeignAsync(cancellationToken) is { Count: > 0 } foreign)
        {
            Log.Foreign(log, foreign.Count, foreign.Namespace);
        }
    }

    /// <summary>Submits the rows. Returns those that were rejected or must be retried later.</summary>
    private async Task<List<(OutboxRow Row, SchedException Error)>> SubmitAsync(
        OutboxTable table, List<OutboxRow> rows, CancellationToken cancellationToken)
    {
        var failures = new List<(OutboxRow, SchedException)>();
        var done = rows.FindAll(static row => row.IsSuperseded);
        var current = rows.FindAll(static row => !row.IsSuperseded);
        foreach (var (row, first) in current.Zip(await SendAsync(current, cancellationToken)))
        {
            // One job can cause a whole request to be rejected, so retry each job alone.
            var error = current.Count > 1 && IsFinal(first) ? (await SendAsync([row], cancellationToken))[0] : first;
            if (row.IsSignal && error?.Reason is ErrorReasons.SignalTooLate or ErrorReasons.JobNotFound)
            {
                // It is no fault: the job may have been superseded, or have expired. A retry could reach another job.
                Log.SignalTooLate(log, error.Message);
                error = null;
            }

            if (IsFinal(error))
            {
                var why = error.Reason == ErrorReasons.JobIdReused ? $"{error.Message} {RepeatHint}" : error.Message;
                Log.Rejected(log, row.Id, why);
                await table.RejectAsync(row, $"{error.Reason}: {why}", cancellationToken);
            }

            if (error is null)
            {
                done.Add(row);
            }
            else
            {
                failures.Add((row, error));
            }
        }

        if (done.Count > 0)
        {
            // Two relays that delete the same rows in different orders could deadlock.
            await table.RemoveAsync([.. done.OrderBy(static row => row.Position)], cancellationToken);
        }

        return failures;
    }

    private async Task<SchedException?[]> SendAsync(List<OutboxRow> rows, CancellationToken cancellationToken)
    {
        // The client fails an operation that is still JSON without sending it, but cannot say what is wrong with it.
        var errors = await client.InNamespace(database.Namespace).ApplyPreparedAsync(
            rows.ConvertAll(row => row.Operation with { Headers = OutboxVersionHeader.HeadersOf(row, database) }),
            cancellationToken);
        return [.. rows.Zip(errors, static (row, error) => row.Error ?? error)];
    }

    /// <summary>Whether the error is permanent and specific to this job.</summary>
    public static bool IsFinal([NotNullWhen(true)] SchedException? error) => error?.Reason switch
    {
        _ when error?.InnerException is KeyDeletedException => true,

        // Any other error without a reason did not come from a node, so it is not a permanent rejection.
        null or "" or ErrorReasons.NoClockQuorum or ErrorReasons.NotLeader => false,
        ErrorReasons.MessageTooLarge => true,
        ErrorReasons.QuotaExceeded or ErrorReasons.LimitReached =>
            error.Metadata.GetValueOrDefault("limit") is "queues" or "policies",
        _ => !NeedsUpgrade(error) && error.Code is not (ErrorCode.Unavailable or ErrorCode.ResourceExhausted
            or ErrorCode.Internal or ErrorCode.Unauthenticated),
    };

    /// <summary>Whether this operation must wait for capacity or an upgrade, while others may be accepted.</summary>
    private static bool DelaysOnlyItsRow(SchedException error) => NeedsUpgrade(error) || error.Reason
        is ErrorReasons.QuotaExceeded or ErrorReasons.LimitReached or ErrorReasons.DiskFull or ErrorReasons.MemoryFull;

    /// <summary>Whether the cluster, or this instance of the application, is too old for the operation.</summary>
    private static bool NeedsUpgrade(SchedException error) =>
        error.Reason is ErrorReasons.FeatureNotEnabled or ErrorReasons.NotSupported;

    private async Task<(int Count, bool HasFailed)> TryRelayAsync()
    {
        try
        {
            // Pass no cancellation token: every database and cluster call has its own timeout, so shutdown can wait for
            // them.
            var (count, delay) = await SweepAsync(CancellationToken.None);
            Report(delay?.Message);
            return (count, delay is not null && !DelaysOnlyItsRow(delay));
        }
        catch (Exception error)
        {
            // The cluster or the database is unreachable. This must not take down the application.
            Report(error.Message);
            return (0, true);
        }
    }

    private void Report(string? error)
    {
        if (error is not null && database.RelayError is null)
        {
            Log.Waits(log, error);
        }
        else if (error is null && database.RelayError is not null)
        {
            Log.Continues(log);
        }

        database.RelayError = error;
    }

    private static async Task WaitAsync(TimeSpan time, CancellationToken cancellationToken) =>
        await Task.Delay(time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>The outcome of one read. A row is settled once it is deleted or marked as rejected.</summary>
    private readonly record struct Page(int Settled, long LastPosition, bool HasMore, SchedException? Delay);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error,
            "The cluster rejected the outbox operation '{Id}': {Why} It stays in the table sched_outbox, unless a "
            + "later operation supersedes it. If it reuses no ID or batch name, it is sent again when a relay next "
            + "starts. A job can block its batch, its dependents, or its fairness key in an ordered queue. To discard "
            + "the operation, delete all rows with this ID.")]
        public static partial void Rejected(ILogger logger, string id, string why);

        [LoggerMessage(2, LogLevel.Warning,
            "Outbox jobs are waiting, because they cannot be submitted now: {Why}")]
        public static partial void Waits(ILogger logger, string why);

        [LoggerMessage(3, LogLevel.Information, "Outbox jobs are being submitted again.")]
        public static partial void Continues(ILogger logger);

        [LoggerMessage(4, LogLevel.Warning,
            "The table sched_outbox has jobs from other namespaces, such as '{Namespace}' ({Count} in total). Only an "
            + "application or a relay with that namespace submits them.")]
        public static partial void Foreign(ILogger logger, long count, string @namespace);

        [LoggerMessage(5, LogLevel.Warning,
            "Old rows of the table sched_outbox_versions could not be deleted. The next attempt is in an hour: {Why}")]
        public static partial void CleanupFailed(ILogger logger, string why);

        [LoggerMessage(6, LogLevel.Information,
            "The outbox tables were not checked at startup. If they are missing, the first job creates them: {Why}")]
        public static partial void NotPrepared(ILogger logger, string why);

        [LoggerMessage(7, LogLevel.Warning,
            "A signal from the outbox came too late or found no job, and was discarded: {Why}")]
        public static partial void SignalTooLate(ILogger logger, string why);
    }
}
