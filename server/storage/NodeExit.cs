using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;

namespace Sched.Server.Storage;

/// <summary>Terminates the process when the node must not continue.</summary>
/// <param name="exit">Terminates the process immediately, with a reason and an exit code.</param>
internal sealed class NodeExit(DataDirectory directory, Action<string, int> exit)
{
    /// <summary>
    /// The disk or the log failed, or memory ran out, and the node stopped immediately. No acknowledged data is lost.
    /// </summary>
    /// <remarks>
    /// Fix the cause in the last log line, and restart the node. If <c>schedd verify</c> exits with 1,
    /// <see href="docs/operate/high-availability.md">replace the node</see>.
    /// </remarks>
    public const int FailStopCode = 70;

    /// <summary>The data directory is retired: the node was removed from its cluster, or its state diverged.</summary>
    /// <remarks><see href="docs/operate/high-availability.md">Replace the node</see>, starting it empty.</remarks>
    public const int RetiredCode = 71;

    private int _hasHandledRemoval;

    public void FailStop(string why) => exit(why, FailStopCode);

    /// <summary>Exits once the task has ended, even if it fails.</summary>
    public async Task FailStopAfterAsync(Task task, string why)
    {
        try
        {
            await task;
        }
        finally
        {
            FailStop(why);
        }
    }

    public void RetireAndExit(string why)
    {
        directory.Retire(why);
        exit(why, RetiredCode);
    }

    /// <summary>Retires the directory of a node that was removed from its cluster. Further calls do nothing.</summary>
    /// <param name="why">The reason to record.</param>
    /// <param name="restart">Restarts the node in this process, which resets it; null to exit instead.</param>
    public void RetireAfterRemoval(string why, Action? restart)
    {
        if (Interlocked.Exchange(ref _hasHandledRemoval, 1) == 0)
        {
            directory.Retire(why, isRemoved: true);
            if (restart is null)
            {
                exit($"{why} To use it again, empty its directory and add it: schedctl cluster add.", RetiredCode);
            }

            restart?.Invoke();
        }
    }

    /// <summary>Exits because this version cannot run in the cluster. The data directory stays usable.</summary>
    public void ExitForUpgrade(string why) => exit(why, UnsupportedFormatException.ExitCode);

    /// <summary>
    /// Reverts to the last state on which this node agreed with its peers and exits, so that a different server version
    /// can replay the log from there.
    /// </summary>
    public void RevertAndExitForUpgrade(string why, RaftNode raft, long lastMatchingIndex)
    {
        try
        {
            raft.RevertOnNextStartup(lastMatchingIndex);
            ExitForUpgrade(why);
        }
        catch (InvalidDataException e)
        {
            RetireAndExit($"{why} {e.Message}");
        }
    }

    /// <summary>
    /// Exits if the log belongs to a different cluster than the data directory. The log's first entry holds the cluster
    /// ID.
    /// </summary>
    public void VerifyClusterId(AppliedEntry applied, EngineHost host)
    {
        if (applied.Entry.Commands is [Genesis, ..])
        {
            try
            {
                directory.EnsureClusterIdMatches(host.Read(static engine => engine.ClusterId));
            }
            catch (DataDirectoryException e)
            {
                FailStop(e.Message);
            }
        }
    }
}
