using Microsoft.Extensions.Logging.Abstractions;

namespace Sched.Raft;

/// <summary>
/// Verifies a stopped node's log, member list and checkpoints without changing its data. It uses the checks of
/// <see cref="RaftNode.StartAsync"/>, so that it predicts the result of a start.
/// </summary>
public static class DataDirVerifier
{
    /// <summary>Returns all problems; empty if there are none.</summary>
    public static IReadOnlyList<DataDirFault> FindFaults(RaftOptions options)
    {
        var (directory, faults) = (options.DataDirectory, new List<DataDirFault>());
        Try(() => new MemberList(directory, NullLogger.Instance).Dispose());
        Try(() =>
        {
            if (FailedEntry.Read(Path.Combine(directory, FailedEntryFile.FileName), out var fault) is null
                && fault is not null)
            {
                faults.Add(new DataDirFault(fault, IsFatal: false));
            }
        });

        var checkpoints = new CheckpointStore(directory, options.Parts, NullLogger.Instance);
        if (StateRemoval.IsPending(directory))
        {
            faults.Add(CheckpointStore.Interrupted(directory));
            Try(() => LogRecovery.CheckVote(directory));
            return faults;
        }

        Try(() => faults.AddRange(checkpoints.FindFaults()));
        Try(() =>
        {
            if (!File.Exists(Path.Combine(directory, MemberList.FileName)))
            {
                LogRecovery.ThrowIfUsed(directory);
            }
            else
            {
                OfflineLog.Check(options);
            }
        });
        return [.. faults.Distinct()];

        void Try(Action check)
        {
            try
            {
                check();
            }
            catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
            {
                faults.Add(new DataDirFault(e.Message, IsFatal: true));
            }
        }
    }
}
