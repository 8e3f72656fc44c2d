namespace Sched.Engine;

/// <summary>
/// One record in this node's store is corrupt, or is missing although the engine still needs it. Other records, and
/// other nodes, are not affected.
/// </summary>
public sealed class CorruptRecordException : Exception
{
    public CorruptRecordException()
    {
    }

    public CorruptRecordException(string message)
        : base(message)
    {
    }

    public static CorruptRecordException ForMissingJob(long seq) => new($"The record of job number {seq} is missing.");

    public static CorruptRecordException ForMissingOutcome(long seq) =>
        new($"The outcome of job number {seq} is missing.");

    public static CorruptRecordException ForMissingValue(ValueKey key) =>
        new($"A saved value of job number {key.RunSeq} is missing.");
}
