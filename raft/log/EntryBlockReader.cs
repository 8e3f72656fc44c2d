using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using Sched.Engine.Applier;

namespace Sched.Raft;

/// <summary>
/// Buffers and validates all entries of a message before the log stores any of them. This is needed because the Raft
/// library streams entries as they arrive, and passes on a truncated entry if the connection breaks.
/// </summary>
internal static class EntryBlockReader
{
    /// <summary>
    /// The maximum message size, twice what a leader sends in one request. It is checked before allocating, because the
    /// sender's length is untrusted.
    /// </summary>
    public const long MaxBlockBytes = 2L * ReplicationBlockSizer.MaxBlockBytes;

    /// <summary>Reads and checks all entries.</summary>
    /// <param name="entries">The entries, as they arrive from the connection.</param>
    /// <param name="startIndex">The index of the first entry.</param>
    /// <param name="maxTerm">The leader's term, which is the highest valid entry term.</param>
    /// <param name="applier">Checks the bytes of an entry.</param>
    /// <param name="token">Cancels the wait for the connection.</param>
    /// <exception cref="InvalidDataException">An entry is corrupt.</exception>
    public static async ValueTask<IReadOnlyList<LogEntry>> ReadAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, long maxTerm, ILogApplier applier, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        var block = new List<LogEntry>();
        var bytesLeft = MaxBlockBytes;
        var minTerm = 0L;
        while (await entries.MoveNextAsync().ConfigureAwait(false))
        {
            var entry = await ReadEntryAsync(entries.Current, startIndex + block.Count, bytesLeft, token)
                .ConfigureAwait(false);
            ValidateEntry(entry, minTerm, maxTerm, applier);
            block.Add(entry);
            bytesLeft -= entry.Bytes.Length;
            minTerm = entry.Term;
        }

        return block;
    }

    private static async ValueTask<LogEntry> ReadEntryAsync<TEntry>(
        TEntry entry, long index, long bytesLeft, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        var declaredLength = entry.Length ?? -1;
        if (entry.IsSnapshot || declaredLength < 0 || declaredLength > bytesLeft)
        {
            throw new InvalidDataException(
                $"An entry of {declaredLength} bytes was rejected: at most {bytesLeft} bytes are allowed.");
        }

        // Read the entry's properties before its bytes, because both are read in order from the same connection.
        var (term, isMemberList) = (entry.Term, entry.IsConfiguration);
        var bytes = await entry.ToByteArrayAsync(token: token).ConfigureAwait(false);
        return bytes.Length == declaredLength
            ? new LogEntry(SkipEntryRecord.DetectRecordKind(isMemberList, bytes), index, term, bytes)
            : throw new InvalidDataException(
                $"The connection closed after {bytes.Length} of an entry's {declaredLength} bytes.");
    }

    private static void ValidateEntry(in LogEntry entry, long minTerm, long maxTerm, ILogApplier applier)
    {
        if (entry.Term < minTerm || entry.Term > maxTerm)
        {
            throw new InvalidDataException(
                $"An entry has term {entry.Term}, but the valid range is {minTerm} to {maxTerm}.");
        }

        // A member list has no checksum, so validate it by decoding it.
        if (entry.Kind == RecordKind.MemberList)
        {
            MemberSet.Decode(entry.Bytes.Span);
        }
        else if (entry.Kind == RecordKind.SkipEntry)
        {
            SkipEntryRecord.Decode(entry.Bytes.Span);
        }
        else if (entry.Kind == RecordKind.Commands && applier.ValidateEntry(entry.Term, entry.Bytes) is { } fault)
        {
            throw new InvalidDataException(fault);
        }
    }
}
