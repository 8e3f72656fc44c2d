namespace Sched.Tests.Checker.History;

internal enum ProcessState
{
    Running,
    Paused,
    Gone,
}

/// <summary>A process was suspended, resumed, or exited.</summary>
internal sealed record ProcessChanged(long At, string Process, ProcessState State) : Event(At);

/// <summary>All machines were suspended. Clocks keep running during a suspension, but timers stop.</summary>
internal sealed record MachinesSlept(long At, long Ticks) : Event(At);

/// <summary>
/// A log entry was committed. Entries are reported once each, in log order. If the time of the commit is unknown, this
/// event is placed just before the first event that shows the entry's effect.
/// </summary>
/// <param name="Bytes">The entry's bytes in the log.</param>
internal sealed record EntryCommitted(long At, long Index, long Term, byte[] Bytes) : Event(At);

/// <summary>The digest of a node's state after an entry or a checkpoint.</summary>
internal sealed record StateSeen(long At, string Node, long Index, long Term, ulong Digest) : Event(At);

/// <summary>A node wrote a checkpoint.</summary>
/// <param name="Hash">Hash of the checkpoint's contents.</param>
internal sealed record SnapshotCut(long At, string Node, long Index, ulong Hash) : Event(At);

/// <summary>
/// All faults are healed, all requests have completed and enough time has passed, so all work must be finished.
/// </summary>
internal sealed record Quiesced(long At) : Event(At);

/// <summary>A majority of the nodes' wall clocks may have been set to a wrong time.</summary>
/// <param name="Ahead">How far the clocks are ahead of true time, in ticks.</param>
internal sealed record ClocksSet(long At, long Ahead) : Event(At);

/// <summary>From now on all wall clocks are correct, and a majority of nodes is running and connected.</summary>
internal sealed record ClocksCorrected(long At) : Event(At);
