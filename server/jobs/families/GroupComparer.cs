using System.Buffers.Binary;
using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Jobs;

/// <summary>
/// Decides whether an attempt passes the same items in the same order, so that results can be paired by position. See
/// docs/reference/state-machine.md#comparing-children.
/// </summary>
internal static class GroupComparer
{
    // A fingerprint is a version byte, followed by columns in ascending order.
    private const int ColumnBytes = sizeof(ulong) + sizeof(uint);
    private const int MaxColumns = (RunChildren.MaxFingerprintBytes - 1) / ColumnBytes;

    // The hash of the values of a column that is the same in all children.
    private const ulong Constant = ulong.MaxValue;

    public static bool IsWellFormed(RunChildrenRequest request) => request.Fingerprint.IsEmpty
        || (request.Hash.Length == RunChildren.MaxHashBytes && request.Fingerprint.Length % ColumnBytes == 1
            && request.Fingerprint.Length <= RunChildren.MaxFingerprintBytes);

    /// <summary>The <see cref="RunChildren.Hash"/> of a new group.</summary>
    public static byte[] ToStoredHash(RunChildrenRequest request, int featureLevel) =>
        [.. request.Hash.Span, .. featureLevel >= FeatureLevels.Version1Rc3 ? request.Fingerprint.Span : []];

    public static bool HasSamePayloads(ChildGroupView group, RunChildrenRequest request) =>
        GetHash(group).SequenceEqual(request.Hash.Span);

    public static bool HasSameItems(ChildGroupView group, RunChildrenRequest request)
    {
        var stored = group.Hash.Span[GetHash(group).Length..];
        var sent = request.Fingerprint.Span;
        if (group.Count != request.Count || HasSamePayloads(group, request))
        {
            return group.Count == request.Count;
        }

        if (!stored.IsEmpty && !sent.IsEmpty && stored[0] == sent[0])
        {
            return Agree(ReadColumns(stored), ReadColumns(sent));
        }

        // If an unverified list continued an incomplete group, some items could run twice, and others never.
        return !(stored.IsEmpty && sent.IsEmpty) && group.CreatedCount == group.Count;
    }

    private static ReadOnlySpan<byte> GetHash(ChildGroupView group) =>
        group.Hash.Span[..Math.Min(group.Hash.Length, RunChildren.MaxHashBytes)];

    private static bool Agree(List<Column> stored, List<Column> sent)
    {
        if (stored.Exists(one => sent.Exists(other => one.Path == other.Path && one.Values != other.Values)))
        {
            return false;
        }

        if (!sent.Exists(static column => column.Values != Constant))
        {
            return !stored.Exists(static column => column.Values != Constant);
        }

        // A full fingerprint omits its larger hashes, so only the range that both cover can be compared.
        var end = Math.Min(GetEnd(stored), GetEnd(sent));
        var (before, after) = (ListVarying(stored, end), ListVarying(sent, end));
        return before.IsSubsetOf(after) || after.IsSubsetOf(before);
    }

    private static ulong GetEnd(List<Column> columns) => columns.Count == MaxColumns ? columns[^1].Values : Constant;

    private static HashSet<ulong> ListVarying(List<Column> columns, ulong end) =>
        [.. columns.Select(static column => column.Values).Where(values => values < end)];

    private static List<Column> ReadColumns(ReadOnlySpan<byte> fingerprint)
    {
        var columns = new List<Column>();
        for (var rest = fingerprint[1..]; !rest.IsEmpty; rest = rest[ColumnBytes..])
        {
            columns.Add(new Column(
                BinaryPrimitives.ReadUInt64BigEndian(rest),
                BinaryPrimitives.ReadUInt32BigEndian(rest[sizeof(ulong)..])));
        }

        return columns;
    }

    /// <summary>The hashes of one property's values in all children, and of its path.</summary>
    private readonly record struct Column(ulong Values, uint Path);
}
