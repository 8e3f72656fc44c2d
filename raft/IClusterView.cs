namespace Sched.Raft;

/// <summary>The state of the log and of its cluster, as one node sees it.</summary>
public interface IClusterView
{
    /// <summary>The highest term seen.</summary>
    long Term { get; }

    /// <summary>The leader's name; null if unknown.</summary>
    string? LeaderName { get; }

    /// <summary>The term in which this node is the leader; -1 if it is not.</summary>
    long LeaderTerm { get; }

    /// <summary>The entry that this node failed to apply; null if there is none.</summary>
    FailedEntry? FailedEntry { get; }

    /// <summary>The progress of a checkpoint download: bytes received and total bytes.</summary>
    (long Bytes, long TotalBytes) CheckpointFetchProgress { get; }

    /// <summary>The index of the last entry in this node's log.</summary>
    long LastIndex { get; }

    /// <summary>This node's commit index.</summary>
    long CommitIndex { get; }

    /// <summary>The last index that this node has applied, including Raft-internal entries.</summary>
    long AppliedIndex { get; }

    /// <summary>
    /// The log index of the current member list. A list takes effect on a node when its entry is applied.
    /// </summary>
    long MembersVersion { get; }

    /// <summary>The encoded member list, for sending to another node.</summary>
    ReadOnlyMemory<byte> EncodedMemberList { get; }

    /// <summary>The number of entries that the log still holds.</summary>
    long RetainedEntryCount { get; }

    long LatestCheckpointIndex { get; }

    /// <summary>Takes a checkpoint and waits for it. Returns the index of the latest checkpoint.</summary>
    Task<long> TakeCheckpointAsync(CancellationToken token);
}
