using System.Text.Json.Nodes;
using Npgsql;

namespace Sched.Cli.Outbox;

/// <summary>The rows of one namespace that are still in the outbox.</summary>
/// <param name="Waiting">The number of rows that were not rejected.</param>
/// <param name="Oldest">The age of the oldest such row; zero if there is none.</param>
/// <param name="Reason">Why one of the rejected rows was rejected; empty if there is none.</param>
internal sealed record OutboxBacklog(string Namespace, long Waiting, TimeSpan Oldest, long Rejected, string Reason)
{
    private const string Query = """
        SELECT namespace, COUNT(*) - COUNT(rejected),
            COALESCE(EXTRACT(EPOCH FROM now() - MIN(created_at) FILTER (WHERE rejected IS NULL)), 0)::float8,
            COUNT(rejected), COALESCE(MIN(rejected), '')
        FROM sched_outbox GROUP BY namespace ORDER BY namespace
        """;

    public bool NeedsAttention => Rejected > 0 || Oldest > OutboxSchema.MaxWait;

    /// <summary>Reads all namespaces, because a client may write to one that has no relay.</summary>
    public static async Task<List<OutboxBacklog>> ReadAsync(NpgsqlDataSource database, CancellationToken stop)
    {
        await using var command = database.CreateCommand(Query);
        await using var reader = await command.ExecuteReaderAsync(stop);
        var backlogs = new List<OutboxBacklog>();
        while (await reader.ReadAsync(stop))
        {
            var oldest = TimeSpan.FromMilliseconds((long)Math.Max(0, reader.GetDouble(2) * 1_000));
            backlogs.Add(new(reader.GetString(0), reader.GetInt64(1), oldest, reader.GetInt64(3), reader.GetString(4)));
        }

        return backlogs;
    }

    public JsonObject ToJson() => new()
    {
        ["namespace"] = Namespace,
        ["waiting"] = Waiting,
        ["oldest_age_seconds"] = Oldest.TotalSeconds,
        ["rejected"] = Rejected,
        ["reason"] = Reason,
    };

    public override string ToString() =>
        $"Outbox rows of the namespace '{Namespace}': {Waiting} waiting"
        + (Waiting > 0 ? $", the oldest for {DurationFormat.Short(Oldest)}" : "")
        + (Rejected > 0 ? $"; {Rejected} rejected. One reason: {Reason}" : ".");
}
