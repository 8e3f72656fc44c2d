namespace Sched.Raft;

/// <summary>Checks and repairs the log of a node that is not running.</summary>
public static class OfflineLog
{
    /// <summary>
    /// Lowers the term if it is implausibly high. The new term still exceeds every term in which this node may have
    /// voted, so the node cannot vote twice in one term.
    /// </summary>
    /// <returns>The term that the node has now, and whether it was changed.</returns>
    public static (long Term, bool IsNew) LowerImplausibleTerm(RaftOptions options)
    {
        var (entries, votes) = OpenLogAndVoteFile(options);
        using (entries)
        using (votes)
        {
            if (LogRecovery.GetTermGapSinceLastEntry(entries, votes) <= DurableLog.MaxTermJump)
            {
                return (votes.Term, false);
            }

            votes.WriteTermAndVote(entries.LastEntry.Term + (DurableLog.MaxTermJump / 2), vote: null);
            return (votes.Term, true);
        }
    }

    /// <summary>Returns the index and term of the last entry in the node's log.</summary>
    public static (long Index, long Term) ReadLastIndexAndTerm(RaftOptions options)
    {
        var (entries, votes) = OpenLogAndVoteFile(options);
        using (entries)
        using (votes)
        {
            return entries.LastEntry;
        }
    }

    /// <summary>Passes on the bytes of each command entry that the log retains, in order. Read-only.</summary>
    /// <exception cref="InvalidDataException">A file is corrupt or missing.</exception>
    public static void ReadCommandEntries(string dataDirectory, Action<ReadOnlyMemory<byte>> read)
    {
        var directory = LogRecovery.GetLogDirectory(dataDirectory);
        using var entries = Directory.Exists(directory)
            ? new EntryLog(new LogDirectory(directory), new LogTestHooks().LogFileBytes)
            : null;
        for (var index = 0L; entries is not null && (index = entries.FindNextCommandsIndex(index)) > 0;)
        {
            read(entries.Read(index).Bytes);
        }
    }

    /// <summary>Verifies every entry against its hash. Read-only.</summary>
    /// <exception cref="InvalidDataException">A file is corrupt or missing.</exception>
    internal static void VerifyEntries(RaftOptions options)
    {
        var (entries, votes) = OpenLogAndVoteFile(options);
        using (entries)
        using (votes)
        {
            LogRecovery.ThrowIfTermImplausible(entries, votes);
        }
    }

    /// <summary>
    /// Cancels a pending deletion of this node's state, scheduled to make room for a checkpoint download. Use this if
    /// all other copies of the state have since been lost.
    /// </summary>
    public static void CancelStateRemoval(string dataDirectory) => StateRemoval.CancelIfNotStarted(dataDirectory);

    private static (EntryLog Entries, VoteFile Votes) OpenLogAndVoteFile(RaftOptions options) =>
        LogRecovery.OpenLogAndVoteFile(
            options.DataDirectory,
            CurrentCheckpoints.Read(Path.Combine(options.DataDirectory, CheckpointStore.CurrentFileName)),
            options);
}
