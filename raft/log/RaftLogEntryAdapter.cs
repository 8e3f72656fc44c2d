using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Sched.Raft;

/// <summary>Adapts a log entry to the interface that the library sends to peers.</summary>
internal readonly struct RaftLogEntryAdapter(in LogEntry entry) : IRaftLogEntry
{
    private readonly ReadOnlyMemory<byte> _entryBytes = entry.Bytes;

    public long Term { get; } = entry.Term;

    public bool IsConfiguration { get; } = entry.Kind == RecordKind.MemberList;

    bool ILogEntry.IsSnapshot => false;

    bool IDataTransferObject.IsReusable => true;

    long? IDataTransferObject.Length => _entryBytes.Length;

    bool IDataTransferObject.TryGetMemory(out ReadOnlyMemory<byte> memory)
    {
        memory = _entryBytes;
        return true;
    }

    ValueTask IDataTransferObject.WriteToAsync<TWriter>(TWriter writer, CancellationToken token) =>
        writer.Invoke(_entryBytes, token);
}
