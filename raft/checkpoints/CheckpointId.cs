using System.Globalization;

namespace Sched.Raft;

/// <summary>Identifies a checkpoint by its last log entry. Index 0 means no checkpoint.</summary>
internal readonly record struct CheckpointId(long Index, long Term)
{
    public static readonly CheckpointId None;

    public bool IsNone => Index == 0;

    public string DirectoryName => Index.ToString(CultureInfo.InvariantCulture);
}
