using System.Globalization;

namespace Sched.Sdk.Relay;

/// <summary>The header with which a worker checks that a later transaction has not superseded a job.</summary>
public static class OutboxVersionHeader
{
    // The value is "VERSION KEY-HASH SCHEMA-HASH JOB-ID". The ID tells it from a header that a handler has copied to
    // another job. Follow-ups do not inherit headers that start with "sched-".
    public const string Name = "sched-outbox";

    public static string Format(long version, string keyHash, string schema, string? jobId) =>
        string.Create(CultureInfo.InvariantCulture, $"{version} {keyHash} {OutboxHash.OfSchema(schema)} {jobId}");

    /// <summary>Returns the headers that the check needs on a row's job; null if the row has no version.</summary>
    internal static Dictionary<string, string>? HeadersOf(OutboxRow row, OutboxDatabase database) =>
        row is { HasVersion: true, KeyHash: { } key }
            ? new(StringComparer.Ordinal) { [Name] = Format(row.Operation.Version, key, database.Schema!, row.Id) }
            : null;
}
