using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Google.Protobuf;

namespace Sched.Sdk.Internal;

/// <summary>
/// Computes what the cluster compares a group's children by. All clients compute the same bytes, so that a parent can
/// resume in another language. See docs/reference/state-machine.md#comparing-children. With a secret salt, the hashes
/// do not let anyone test a guess of a payload.
/// </summary>
internal static class GroupIdentity
{
    private const byte Version = 1;
    private const byte SaltedVersion = 2;
    private const int MaxColumns = 32;
    private const int ColumnBytes = sizeof(ulong) + sizeof(uint);
    private const ulong Constant = ulong.MaxValue;
    private const long MaxSafeInteger = (1L << 53) - 1;

    private static readonly JsonDocumentOptions JsonOptions = new() { MaxDepth = 512 };

    public static ByteString ComputeHash(IEnumerable<JobRequest> children, byte[]? salt = null)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(salt ?? []);
        foreach (var child in children)
        {
            Append(Encoding.UTF8.GetBytes(child.Type));
            Append(child.Payload.Span);
        }

        return ByteString.CopyFrom(hash.GetHashAndReset());

        void Append(ReadOnlySpan<byte> bytes)
        {
            Span<byte> length = stackalloc byte[sizeof(int)];
            BinaryPrimitives.WriteInt32BigEndian(length, bytes.Length);
            hash.AppendData(length);
            hash.AppendData(bytes);
        }
    }

    public static ByteString ComputeFingerprint(IReadOnlyList<JobRequest> children, byte[]? salt = null)
    {
        var columns = new SortedSet<(ulong Values, uint Path)>();
        Add("", [.. children.Select(static (child, i) => new Cell(i, "", "", child.Type))], children.Count);
        foreach (var type in children.Select(static (child, i) => (child, i)).GroupBy(static each => each.child.Type))
        {
            var cells = type.SelectMany(static each => ReadCells(each.i, each.child.Payload));
            foreach (var column in cells.GroupBy(static cell => cell.Path))
            {
                Add(type.Key + column.Key, [.. column], type.Count());
            }
        }

        var bytes = new byte[1 + (Math.Min(columns.Count, MaxColumns) * ColumnBytes)];
        bytes[0] = salt is null or [] ? Version : SaltedVersion;
        foreach (var ((values, path), i) in columns.Take(MaxColumns).Select(static (column, i) => (column, i)))
        {
            var column = bytes.AsSpan(1 + (i * ColumnBytes));
            BinaryPrimitives.WriteUInt64BigEndian(column, values);
            BinaryPrimitives.WriteUInt32BigEndian(column[sizeof(ulong)..], path);
        }

        return ByteString.CopyFrom(bytes);

        void Add(string path, Cell[] column, int childCount)
        {
            var distinctCount = column.DistinctBy(static cell => (cell.Indexes, cell.Value)).LongCount();

            // Any value of a type's only child may be its item.
            var varies = (childCount == 1 && path.Length > 0) || distinctCount * childCount > column.Length;
            columns.Add((
                varies ? HashColumn(column, salt ?? []) : Constant,
                BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(path)))));
        }
    }

    private static ulong HashColumn(Cell[] column, byte[] salt)
    {
        // A constant in the items of arrays varies only in its positions.
        var first = column[0];
        var isConstant = column.Length > 1 && first.Indexes.Length > 0
            && Array.TrueForAll(column, cell => cell.Value == first.Value);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(salt);
        foreach (var (child, indexes, _, value) in column)
        {
            hash.AppendData(Encoding.UTF8.GetBytes($"{Format(child)}{indexes}={(isConstant ? "" : value)}\0"));
        }

        return BinaryPrimitives.ReadUInt64BigEndian(hash.GetHashAndReset());
    }

    private static Cell[] ReadCells(int child, ReadOnlyMemory<byte> payload)
    {
        var root = new Cell(child, "", "", "");
        try
        {
            using var json = payload.IsEmpty ? null : JsonDocument.Parse(payload, JsonOptions);

            // Serializers can omit default values.
            return json is null
                ? []
                : [.. Flatten(root, json.RootElement).Where(static cell => cell.Value is not ("" or "0" or "false"))];
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return [root with { Value = Convert.ToHexString(SHA256.HashData(payload.Span)) }];
        }
    }

    private static IEnumerable<Cell> Flatten(Cell at, JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().SelectMany(
            property => Flatten(at with { Path = $"{at.Path}\0.{property.Name}" }, property.Value)),
        JsonValueKind.Array => json.EnumerateArray().SelectMany(
            (item, i) => Flatten(at with { Path = $"{at.Path}\0[", Indexes = $"{at.Indexes}.{Format(i)}" }, item)),
        JsonValueKind.String => [at with { Value = json.GetString()! }],
        JsonValueKind.Number => [at with { Value = Normalize(json.GetRawText()) }],
        JsonValueKind.True => [at with { Value = "true" }],
        _ => [],
    };

    private static string Normalize(string number) => number.AsSpan().IndexOfAny(".eE") < 0 ? number
        : double.Parse(number, CultureInfo.InvariantCulture) is var value
            && double.IsInteger(value) && Math.Abs(value) <= MaxSafeInteger ? Format((long)value)
        : BitConverter.DoubleToInt64Bits(value).ToString("X16", CultureInfo.InvariantCulture);

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>One value in a child's payload.</summary>
    /// <param name="Child">The child's index.</param>
    /// <param name="Indexes">The value's index in each array that contains it, such as <c>.0.2</c>.</param>
    /// <param name="Path">The properties and arrays that lead to the value.</param>
    /// <param name="Value">The value as text.</param>
    private readonly record struct Cell(int Child, string Indexes, string Path, string Value);
}
