namespace Sched.Raft;

/// <summary>Controls when a node takes a checkpoint.</summary>
public sealed record CheckpointPolicy
{
    /// <summary>A checkpoint is due after this many bytes of log. Default: 64 MiB.</summary>
    public long LogBytesThreshold { get; init; } = 64L << 20;

    /// <summary>A checkpoint is also due after this many entries. Default: 250,000.</summary>
    public long LogEntryThreshold { get; init; } = 250_000;

    /// <summary>
    /// A lower entry threshold for idle nodes, applied once a day and shortly after startup. An idle cluster appends
    /// one entry a minute, so it would take six months to reach the normal threshold. Default: 1,000.
    /// </summary>
    public long IdleEntryThreshold { get; init; } = 1_000;

    /// <summary>The minimum interval between checkpoints. Default: 30 s.</summary>
    public TimeSpan MinInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// After being nearly idle for this long, a node checkpoints at half the usual thresholds. Default: 5 s.
    /// </summary>
    public TimeSpan IdlePeriod { get; init; } = TimeSpan.FromSeconds(5);
}
