using System.Data.Common;
using Microsoft.Extensions.DependencyInjection;
using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Stores jobs in the application's own databases, in the transaction that they belong to. The
/// <see cref="OutboxRelay"/> of the database submits them after the commit.
/// </summary>
internal sealed class Outbox(
    SchedClient client, SchedSettings settings, IServiceScopeFactory scopes, TimeProvider time) : IDisposable
{
    public IReadOnlyList<OutboxDatabase> Databases { get; } =
        [.. (settings.Outbox?.GetInvocationList() ?? []).Select(
            connect => new OutboxDatabase((Func<IServiceProvider, DbConnection>)connect, scopes, NamespaceOf(client)))];

    /// <summary>Adds a job to the transaction. If the table is missing, it is created.</summary>
    public async Task<string> AddAsync(DbTransaction transaction, JobRequest request, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var connection = transaction.Connection ?? throw new InvalidOperationException(
            "The transaction has ended. Enqueue the job before the commit.");
        var job = await client.PrepareAsync(CountFromNow(request));
        var table = new OutboxTable(connection, transaction, NamespaceOf(client));

        // Each job looks for the table again. Since the last one, a rollback may have removed the table, or the
        // connection may have changed its schema. Even the transaction's object proves nothing: Npgsql uses it again.
        var (place, exists) = await table.FindAsync(stop);
        var database = await FindAsync(connection, place, stop);
        if (!exists)
        {
            await (OutboxSql.For(connection).CreatesInTransaction
                ? table.CreateAsync(stop)
                : database.CreateAsync(stop));
        }

        await table.AddAsync(job.Id, job.Bytes.ToArray(), stop);
        database.Signal();
        return job.Id;
    }

    /// <summary>Returns the number of jobs that the cluster has refused, and the reason of one of them.</summary>
    public async Task<(long Count, string Why)> CountRefusedAsync(CancellationToken stop)
    {
        var (count, why) = (0L, "");
        foreach (var database in Databases)
        {
            var refused = await database.UseAsync(table => table.CountRefusedAsync(stop), stop);
            (count, why) = refused.Count > 0 ? (count + refused.Count, refused.Why) : (count, why);
        }

        return (count, why);
    }

    public void Dispose()
    {
        foreach (var database in Databases)
        {
            database.Dispose();
        }
    }

    // A program with a token names its namespace: SchedHosting checks that.
    private static string NamespaceOf(SchedClient client) => client.Namespace.Length > 0 ? client.Namespace : "default";

    private async Task<OutboxDatabase> FindAsync(DbConnection connection, OutboxPlace place, CancellationToken stop)
    {
        if (Databases.FirstOrDefault(each => each.Knows(place)) is { } known)
        {
            return known;
        }

        foreach (var database in Databases)
        {
            if (await database.LeadsToAsync(place, stop))
            {
                return database;
            }
        }

        throw new InvalidOperationException(
            $"Nothing would submit this job, because sched.Outbox does not know its database ({place.Server} "
            + $"{place.Schema}). Tell AddSched how to connect: sched.Outbox += _ => new {OutboxSql.Driver(connection)}"
            + "Connection(\"...\"). Name the server as the transaction's connection does.");
    }

    // Other jobs take the cluster's time when they are submitted, so a wrong clock here cannot delay them.
    private JobRequest CountFromNow(JobRequest job) =>
        job.Due is null && (job.Delay ?? job.StartDeadline) is not null
            ? job with { Due = time.GetUtcNow() + (job.Delay ?? default), Delay = null }
            : job;
}
