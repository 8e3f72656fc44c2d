using System.IO.Hashing;
using System.Text;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// The <c>failed-entry</c> file: a committed entry that this node could not apply. It is written before the process
/// exits, so that the next startup stops before the entry instead of crashing again.
/// </summary>
public sealed record FailedEntry
{
    private const byte FileFormatVersion = 1;
    private const int MaxTextLength = 4096;

    public required long Index { get; init; }

    public required long Term { get; init; }

    /// <summary>CRC32 of the entry's bytes.</summary>
    public required uint Checksum { get; init; }

    /// <summary>The kind of the command that failed; empty when the entry could not be decoded.</summary>
    public required string CommandKind { get; init; }

    public required string Caller { get; init; }

    /// <summary>The <see cref="Engine.Applier.RequestFingerprint"/> of the request that failed.</summary>
    public ulong RequestFingerprint { get; init; }

    public required string ErrorText { get; init; }

    /// <summary>The last build that failed on the entry.</summary>
    public required string LastFailedBuild { get; init; }

    /// <summary>The entry's cluster time, in Unix milliseconds. Node clocks may be skewed.</summary>
    public required long ClusterTimeMs { get; init; }

    /// <summary>
    /// True if the client is known to have received no response. Only the proposing process can respond, so this is set
    /// when that process failed to apply the entry.
    /// </summary>
    public required bool IsUnacknowledged { get; init; }

    /// <summary>
    /// True if the leader generated the command itself, rather than a client. Skipping such a command does not help,
    /// because the leader would propose it again.
    /// </summary>
    public required bool IsInternalCommand { get; init; }

    /// <summary>The number of times this node has failed on the entry.</summary>
    public int FailureCount { get; init; } = 1;

    public bool IsSameEntry(FailedEntry? other) =>
        other is not null && (Index, Term, Checksum) == (other.Index, other.Term, other.Checksum);

    /// <summary>Combines this failure with an earlier one on the same entry.</summary>
    public FailedEntry MergeWith(FailedEntry? earlier) => earlier is null || !IsSameEntry(earlier)
        ? this
        : this with
        {
            IsUnacknowledged = IsUnacknowledged || earlier.IsUnacknowledged,
            FailureCount = earlier.FailureCount + 1,
        };

    /// <summary>Writes and fsyncs the file.</summary>
    public void Save(string path)
    {
        using var content = new MemoryStream();
        using var writer = new BinaryWriter(content, Encoding.UTF8);
        writer.Write(0u);
        writer.Write(FileFormatVersion);
        writer.Write(Index);
        writer.Write(Term);
        writer.Write(Checksum);
        writer.Write(RequestFingerprint);
        writer.Write(ClusterTimeMs);
        writer.Write(FailureCount);
        writer.Write(IsUnacknowledged);
        writer.Write(IsInternalCommand);
        foreach (var text in (string[])[CommandKind, Caller, ErrorText, LastFailedBuild])
        {
            writer.Write(text.Length > MaxTextLength ? text[..MaxTextLength] : text);
        }

        writer.Flush();
        var bytes = content.ToArray();
        BitConverter.TryWriteBytes(bytes, Crc32.HashToUInt32(bytes.AsSpan(sizeof(uint))));
        CheckedFile.WriteAtomically(path, bytes);
    }

    /// <summary>
    /// Reads the file, or returns null if it is missing or corrupt, in which case the node tries the entry again. If
    /// the file is corrupt, <paramref name="fault"/> describes the problem.
    /// </summary>
    public static FailedEntry? Read(string path, out string? fault)
    {
        fault = null;
        if (!File.Exists(path))
        {
            return null;
        }

        var bytes = File.ReadAllBytes(path);
        if (bytes.Length <= sizeof(uint)
            || BitConverter.ToUInt32(bytes) != Crc32.HashToUInt32(bytes.AsSpan(sizeof(uint))))
        {
            fault = $"'{path}' is corrupt: checksum mismatch. This node will retry the entry.";
            return null;
        }

        if (bytes[sizeof(uint)] != FileFormatVersion)
        {
            fault = $"'{path}' has version {bytes[sizeof(uint)]}; this build reads {FileFormatVersion}. "
                + "This node will retry the entry.";
            return null;
        }

        using var reader = new BinaryReader(new MemoryStream(bytes[(sizeof(uint) + 1)..]), Encoding.UTF8);
        return Decode(reader);
    }

    // Reads the fields in the order that Save writes them.
    private static FailedEntry Decode(BinaryReader reader) => new()
    {
        Index = reader.ReadInt64(),
        Term = reader.ReadInt64(),
        Checksum = reader.ReadUInt32(),
        RequestFingerprint = reader.ReadUInt64(),
        ClusterTimeMs = reader.ReadInt64(),
        FailureCount = reader.ReadInt32(),
        IsUnacknowledged = reader.ReadBoolean(),
        IsInternalCommand = reader.ReadBoolean(),
        CommandKind = reader.ReadString(),
        Caller = reader.ReadString(),
        ErrorText = reader.ReadString(),
        LastFailedBuild = reader.ReadString(),
    };
}
