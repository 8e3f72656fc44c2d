namespace Sched.Server.Settings;

/// <summary>Controls when the node takes a checkpoint.</summary>
/// <param name="EntriesPerCheckpoint">The number of log entries that triggers a checkpoint.</param>
/// <param name="MinInterval">The minimum interval between checkpoints, which share the disk with the log.</param>
internal sealed record CheckpointBounds(long EntriesPerCheckpoint, TimeSpan MinInterval)
{
    public CheckpointBounds()
        : this(250_000, TimeSpan.FromSeconds(30))
    {
    }
}
