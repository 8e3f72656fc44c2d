using System.Security.Cryptography;
using System.Text;

namespace Sched.Sdk.Relay;

/// <summary>
/// Keys are stored as hashes, because the default collations of MySQL and SQL Server ignore case and trailing spaces,
/// and would merge different keys. The SQL function <c>sched_outbox_add</c> computes the same hashes.
/// </summary>
public static class OutboxHash
{
    public static string Of(string space, string kind, string key) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{space}\0{kind}\0{key}")));

    /// <summary>Returns the key hash of a unique key's sets and cancels.</summary>
    public static string OfVersionedJob(string space, string uniqueKey) => Of(space, "job", uniqueKey);

    /// <summary>Returns the key hash of a unique key's jobs that have no version.</summary>
    public static string OfUnversionedJob(string space, string uniqueKey) => Of(space, "unversioned-job", uniqueKey);

    /// <summary>Returns the order hash of a batch's rows.</summary>
    public static string OfBatch(string space, string name) => Of(space, "batch", name);

    /// <summary>Returns a short hash that tells one outbox's database and schema from another's.</summary>
    public static string OfSchema(string schema) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(schema)), 0, 4);
}
