using System.Globalization;
using System.Text.RegularExpressions;
using Sched.Sdk.Relay;

namespace Sched.Cli.Outbox;

/// <summary>
/// The SQL that creates the tables and the function <c>sched_outbox_add</c>. The statements that take a key's version
/// are those of the .NET outbox, so that both kinds of writers can share a table.
/// </summary>
internal static partial class OutboxSchema
{
    /// <summary>Whether <see cref="Install"/> has run for the connection's outbox.</summary>
    public const string IsInstalled =
        "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass('sched_outbox') "
        + "AND attname = 'created_at')";

    /// <summary>A row that waits longer is late. After a power loss, a relay's rows stay locked for 30 s.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    public static string Install()
    {
        using var file = new StreamReader(typeof(OutboxSchema).Assembly.GetManifestResourceStream("install.sql")!);
        return Placeholder().Replace(file.ReadToEnd(), static match =>
        {
            var indent = match.Groups["indent"].Value;
            return indent + ValueOf(match.Groups["name"].Value).ReplaceLineEndings($"\n{indent}");
        });
    }

    private static string ValueOf(string name) => name switch
    {
        "tables" => OutboxSql.PostgreSql.Tables,
        "lock_key" => ForAddedRow(OutboxSql.PostgreSql.LockKey),
        "raise_version" => ForAddedRow(OutboxSql.PostgreSql.RaiseVersion),
        "remove_older" => ForAddedRow(OutboxSql.PostgreSql.RemoveOlder),
        "max_name" => FieldRanges.JobSpec.IdLength.Max.ToString(CultureInfo.InvariantCulture),
        "max_payload" => FieldRanges.JobSpec.PayloadLength.Max.ToString(CultureInfo.InvariantCulture),
        "max_wait_seconds" => MaxWait.TotalSeconds.ToString(CultureInfo.InvariantCulture),
        _ => throw new InvalidOperationException($"install.sql has the unknown placeholder '{name}'."),
    };

    private static string ForAddedRow(string statement) => statement
        .Replace("{now}", OutboxSql.PostgreSql.Now, StringComparison.Ordinal)
        .Replace("@key", "added.key_hash", StringComparison.Ordinal)
        .Replace("@id", "added.id", StringComparison.Ordinal);

    [GeneratedRegex(@"(?<indent> *)\{(?<name>[a-z_]+)\}")]
    private static partial Regex Placeholder();
}
