using System.Globalization;
using System.Security.Cryptography;
using Sched.Sdk;
using Sched.Sdk.Relay;

namespace Sched.Hosting;

/// <summary>
/// Keeps a job that the outbox set by unique key from running after a later operation on its key was committed. The
/// cluster may not know of that operation yet: after an outage, the workers race the relays.
/// </summary>
internal sealed class OutboxVersionCheck(Outbox outbox)
{
    private const string Header = OutboxVersionHeader.Name;

    /// <summary>Adds the longest header that the relay may set, so that it counts against the job's limits.</summary>
    public static JobRequest WithPlaceholderHeader(JobRequest job) => job.With(
        Header, OutboxVersionHeader.Format(long.MaxValue, new string('0', 2 * SHA256.HashSizeInBytes), "", job.Id));

    /// <summary>Returns the job's result if its handler must not run now; otherwise null.</summary>
    public async ValueTask<JobResult?> CheckAsync(JobContext job, CancellationToken cancellationToken)
    {
        if (outbox.Databases.Count == 0
            || job.Headers.GetValueOrDefault(Header)?.Split(' ', 4) is not [var number, var key, var schema, var id]
            || id != job.Id
            || !long.TryParse(number, CultureInfo.InvariantCulture, out var version))
        {
            return null;
        }

        try
        {
            var committed = await Task.WhenAll(DatabasesOf(schema).Select(database =>
                    database.UseAsync(table => table.ReadVersionAsync(key, id, cancellationToken), cancellationToken)))
                .WaitAsync(cancellationToken);
            return committed.Max() > version
                ? JobResult.Cancel("SUPERSEDED: a later operation on the job's unique key was committed.")
                : null;
        }
        catch (Exception error)
        {
            // Only this result returns an at-most-once job: a snooze would make it dead, and a release unknown.
            return JobResult.Unsupported(
                $"The worker could not read the version of the job's unique key from its outbox: {error.Message}");
        }
    }

    // Skips other tenants' databases, unless that leaves none: instances may use different paths to one SQLite file.
    private IReadOnlyList<OutboxDatabase> DatabasesOf(string schemaHash) =>
        outbox.Databases.Where(each => each.Schema is not { } schema || OutboxHash.OfSchema(schema) == schemaHash)
            .ToList() is [_, ..] some
            ? some
            : outbox.Databases;
}
