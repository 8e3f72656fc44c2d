namespace Sched.Raft;

/// <summary>Test hooks for the log: widen a race window, stall a follower, or change a fixed limit.</summary>
internal sealed class LogTestHooks
{
    /// <summary>Called after a higher term is stored and before the library steps down.</summary>
    public Func<Task>? OnTermRaised { get; set; }

    /// <summary>
    /// Called after an election is won and before the library becomes leader, with the index of the term's first entry.
    /// </summary>
    public Func<long, Task>? OnElectionWon { get; set; }

    /// <summary>Called before the leader sends to a peer.</summary>
    public Func<CancellationToken, Task>? BeforeReplicate { get; set; }

    /// <summary>Called before a follower acknowledges entries, with the index of the last entry in its log.</summary>
    public Action<long>? BeforeFollowerAck { get; set; }

    /// <summary>Creates the log directory. Tests use this to simulate a slow disk.</summary>
    public Func<string, ILogDirectory> CreateLogDirectory { get; set; } = static path => new LogDirectory(path);

    /// <summary>The size of one log file, in bytes.</summary>
    public int LogFileBytes { get; set; } = 16 << 20;

    /// <summary>Overrides <see cref="RaftOptions.RequestTimeout"/>.</summary>
    public TimeSpan? RequestTimeout { get; init; }

    /// <summary>How long a read barrier waits for a majority to confirm that this node is still the leader.</summary>
    public TimeSpan ReadBarrierTimeout { get; init; } = TimeSpan.FromSeconds(2);
}
