using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Sched.Engine;
using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// The file <c>manifest</c> of a checkpoint: lists its parts and the hash of each file. A leader also sends it to a
/// follower that needs the checkpoint; the follower then downloads the files.
/// </summary>
internal sealed record CheckpointManifest(
    CheckpointId Id, long MembersVersion, byte[] EncodedMembers, byte[] StateDigest, IReadOnlyList<PartManifest> Parts)
{
    public const string FileName = "manifest";
    private const int FileFormatVersion = 2;
    private const int ChecksumBytes = 8;

    /// <summary>The most recently skipped entries. Retries of the requests in these entries are rejected.</summary>
    public IReadOnlyList<SkipEntryRecord> SkippedEntries { get; init; } = [];

    /// <summary>Returns the manifest of the given part.</summary>
    public PartManifest GetPart(ICheckpointPart part) =>
        Parts.FirstOrDefault(saved => saved.Name == part.Name)
            ?? throw new IOException($"Checkpoint {Id.Index} has no part '{part.Name}'.");

    public byte[] Encode()
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream, Encoding.UTF8);
        writer.Write(FileFormatVersion);
        writer.Write(Id.Index);
        writer.Write(Id.Term);
        writer.Write(MembersVersion);
        WriteBytes(writer, EncodedMembers);
        WriteBytes(writer, StateDigest);
        writer.Write(Parts.Count);
        foreach (var part in Parts)
        {
            WritePart(writer, part);
        }

        writer.Write(SkippedEntries.Count);
        foreach (var record in SkippedEntries)
        {
            writer.Write(record.Encode());
        }

        writer.Write(XxHash3.HashToUInt64(stream.GetBuffer().AsSpan(0, (int)stream.Length)));
        return stream.ToArray();
    }

    /// <summary>Reads the manifest in a checkpoint's directory.</summary>
    /// <exception cref="IOException">The manifest is corrupt or missing.</exception>
    public static CheckpointManifest Read(string checkpointDirectory)
    {
        var path = Path.Combine(checkpointDirectory, FileName);
        return Decode(File.ReadAllBytes(path), $"'{path}'");
    }

    /// <param name="bytes">The result of <see cref="Encode"/>.</param>
    /// <param name="subject">The subject of the error message, such as the file's path.</param>
    public static CheckpointManifest Decode(ReadOnlySpan<byte> bytes, string subject)
    {
        if (bytes.Length < ChecksumBytes
            || XxHash3.HashToUInt64(bytes[..^ChecksumBytes])
                != BinaryPrimitives.ReadUInt64LittleEndian(bytes[^ChecksumBytes..]))
        {
            throw new IOException($"{subject} is corrupt: hash mismatch.");
        }

        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()), Encoding.UTF8);
        if (reader.ReadInt32() is var version && version != FileFormatVersion)
        {
            throw new UnsupportedFormatException(
                $"{subject} has version {version}, but this build reads version {FileFormatVersion}.");
        }

        return Decode(reader);
    }

    private static CheckpointManifest Decode(BinaryReader reader)
    {
        var checkpoint = new CheckpointId(reader.ReadInt64(), reader.ReadInt64());
        var membersVersion = reader.ReadInt64();
        var members = ReadBytes(reader);
        var digest = ReadBytes(reader);
        var parts = new PartManifest[reader.ReadInt32()];
        for (var i = 0; i < parts.Length; i++)
        {
            parts[i] = ReadPart(reader);
        }

        var skipped = new SkipEntryRecord[reader.ReadInt32()];
        for (var i = 0; i < skipped.Length; i++)
        {
            skipped[i] = SkipEntryRecord.Decode(reader.ReadBytes(SkipEntryRecord.EncodedSize));
        }

        return new CheckpointManifest(checkpoint, membersVersion, members, digest, parts) { SkippedEntries = skipped };
    }

    private static void WritePart(BinaryWriter writer, PartManifest part)
    {
        writer.Write(part.Name);
        WriteBytes(writer, part.Metadata.Span);
        writer.Write(part.Files.Length);
        foreach (var file in part.Files)
        {
            writer.Write(file.Path);
            writer.Write(file.Length);
            writer.Write(file.Hash);
        }
    }

    private static PartManifest ReadPart(BinaryReader reader)
    {
        var name = reader.ReadString();
        var state = ReadBytes(reader);
        var files = new HashedFile[reader.ReadInt32()];
        for (var i = 0; i < files.Length; i++)
        {
            files[i] = new HashedFile(reader.ReadString(), reader.ReadInt64(), reader.ReadUInt64());
        }

        return new PartManifest(name, state, files);
    }

    private static void WriteBytes(BinaryWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Write(bytes.Length);
        writer.Write(bytes);
    }

    private static byte[] ReadBytes(BinaryReader reader) => reader.ReadBytes(reader.ReadInt32());
}
