namespace Sched.Leader;

/// <summary>The disk conditions that change what the leader proposes.</summary>
public interface IDiskStatus
{
    /// <summary>
    /// True while this node's disk is hung. The leader then proposes nothing and expires no worker sessions.
    /// </summary>
    bool IsHung { get; }

    /// <summary>
    /// True while new jobs are rejected because a disk is nearly full. Schedule planning stops, and catches up later as
    /// after an outage.
    /// </summary>
    bool IsFull { get; }

    /// <summary>The namespaces for which planning stops already, because they are filling the disks.</summary>
    IReadOnlyCollection<string> FillingNamespaces => [];

    /// <summary>
    /// True while a node needs checkpoints to free disk space. Checkpoints require new log entries, so an idle leader
    /// then proposes AdvanceTime every two seconds.
    /// </summary>
    bool NeedsCheckpoint { get; }

    /// <summary>Whether a namespace gets no new leases, because its jobs' results are filling the disks.</summary>
    bool StopsLeases(string ns) => false;
}
