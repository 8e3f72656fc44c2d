using Sched.Store.Disk;

namespace Sched.Raft;

/// <summary>
/// Opens a data directory's log and validates it against the node's checkpoints and vote file. Writes nothing.
/// </summary>
internal static class LogRecovery
{
    /// <summary>The directory of the log inside a data directory.</summary>
    public static string DirectoryIn(string dataDirectory) => Path.Combine(dataDirectory, "wal");

    /// <summary>Throws if an entry was ever written to the log. Call this if there is no member list.</summary>
    public static void ThrowIfUsed(string dataDirectory)
    {
        if (MeasureBytes(dataDirectory) > 0)
        {
            throw new InvalidDataException(
                $"'{Path.Combine(dataDirectory, MemberList.FileName)}' is missing, so the log has no member list. "
                + "Replace this node.");
        }
    }

    /// <summary>Throws if the vote file is missing or corrupt.</summary>
    public static void CheckVote(string dataDirectory) => new VoteFile(VotePath(dataDirectory)).Dispose();

    private static string VotePath(string dataDirectory) => Path.Combine(dataDirectory, "vote");

    /// <summary>The size of the log's files on disk, in bytes.</summary>
    public static long MeasureBytes(string dataDirectory)
    {
        // A file may be removed after it was listed.
        var directory = new DirectoryInfo(DirectoryIn(dataDirectory));
        return directory.Exists ? directory.EnumerateFiles().Sum(file => file.Exists ? file.Length : 0) : 0;
    }

    /// <summary>
    /// Creates the log and vote files for a new node, unless they exist. They are created before the member list, so a
    /// member list without them means that data was lost and the node must not vote.
    /// </summary>
    public static void Create(string dataDirectory)
    {
        var vote = VotePath(dataDirectory);
        if (!File.Exists(vote))
        {
            Directory.CreateDirectory(DirectoryIn(dataDirectory));
            VoteFile.Create(vote);
        }
    }

    /// <summary>
    /// Resets the log and the vote file so that the node starts from a checkpoint alone. The log continues after the
    /// checkpoint's index, and the next term is greater than the checkpoint's term.
    /// </summary>
    public static void BeginAfter(string dataDirectory, CheckpointId checkpoint)
    {
        Directory.CreateDirectory(DirectoryIn(dataDirectory));
        VoteFile.Create(VotePath(dataDirectory));
        using (var votes = new VoteFile(VotePath(dataDirectory)))
        {
            votes.Write(checkpoint.Term, vote: null);
        }

        DeleteFiles(dataDirectory);
    }

    /// <summary>Deletes the log but keeps the term and the vote.</summary>
    public static void DeleteLog(string dataDirectory)
    {
        using (var votes = new VoteFile(VotePath(dataDirectory)))
        {
            votes.ResetLogEnd();
        }

        DeleteFiles(dataDirectory);
    }

    private static void DeleteFiles(string dataDirectory)
    {
        var directory = DirectoryIn(dataDirectory);

        // Newest first, so that a crash partway leaves no gap in the remaining files.
        foreach (var file in Directory.GetFiles(directory).OrderDescending(StringComparer.Ordinal))
        {
            File.Delete(file);
        }

        CheckedFile.FsyncPath(directory);
    }

    /// <summary>Opens the log and the vote.</summary>
    /// <exception cref="InvalidDataException">A file is corrupt or missing. The message includes the fix.</exception>
    public static (EntryLog Entries, VoteFile Votes) Open(
        string dataDirectory, CurrentCheckpoints checkpoints, RaftOptions node)
    {
        var directory = DirectoryIn(dataDirectory);
        var votes = new VoteFile(VotePath(dataDirectory));
        EntryLog? entries = null;
        try
        {
            Directory.CreateDirectory(directory);
            entries = new EntryLog(
                node.Hooks.MakeDirectory(directory), node.Hooks.LogChunkBytes, node.CachedLogBytesMax);
            if (entries.End < votes.LogEnd || entries.FilesEnd < votes.FilesEnd)
            {
                throw new InvalidDataException(
                    $"The log in '{directory}' ends at position {entries.End}, but it was longer before: its newest "
                    + "file is missing or too short. Replace this node.");
            }

            Reconcile(entries, checkpoints);
            return (entries, votes);
        }
        catch
        {
            entries?.Dispose();
            votes.Dispose();
            throw;
        }
    }

    /// <summary>The difference between the node's term and the term of the last entry.</summary>
    public static long TermJump(EntryLog entries, VoteFile votes) => votes.Term - entries.Last.Term;

    private static void Reconcile(EntryLog entries, CurrentCheckpoints checkpoints)
    {
        var (latest, previous) = (checkpoints.Latest, checkpoints.Previous);
        if (entries.Base.Index > previous.Index)
        {
            throw new InvalidDataException(
                $"The log begins after entry {entries.Base.Index}, but the previous checkpoint ends at entry "
                + $"{previous.Index}: entries are missing. Replace this node.");
        }

        if (latest == previous && latest.Index > entries.Base.Index && entries.TermAt(latest.Index) != latest.Term)
        {
            // Another node's checkpoint was installed, and the process exited before the log recorded it.
            entries.Restart(latest.Index, latest.Term);
            return;
        }

        if (entries.Last.Index < latest.Index)
        {
            throw new InvalidDataException(
                $"The log ends at entry {entries.Last.Index}, but the latest checkpoint is at entry {latest.Index}: "
                + "entries are missing. Replace this node.");
        }

        entries.TryCommit(latest.Index);
    }

    /// <summary>
    /// Throws if the stored term is too high to result from elections. An earlier version of Sched accepted any term
    /// from a peer, so such a term may be on disk.
    /// </summary>
    public static void CheckTerm(EntryLog entries, VoteFile votes)
    {
        if (TermJump(entries, votes) > DurableLog.TermJumpMax)
        {
            throw new InvalidDataException(
                $"This node has term {votes.Term}, but the last entry of its log has term {entries.Last.Term}: "
                + "elections cannot have raised it that high. Stop all nodes, run 'schedd lower-term --data-dir DIR' "
                + "for each, and start them again.");
        }
    }
}
