namespace Sched.JepsenStyle.Durability.Shim;

/// <summary>Describes which disk system calls fail on a node.</summary>
/// <param name="Fault">The kind of fault.</param>
/// <param name="Place">A substring of the affected file paths.</param>
/// <param name="Spared">The number of matching calls that succeed before the first one fails.</param>
/// <param name="IsOnce">Whether one call fails, or every call until the fault is cleared.</param>
/// <param name="IsOnLeader">Whether the leader's disk fails, or a follower's.</param>
internal sealed record DiskErrorPlan(DiskFault Fault, string Place, int Spared, bool IsOnce, bool IsOnLeader)
{
    private const int MaxSpared = 2;
    private const string Vote = "vote";
    private const string Incoming = "incoming/";

    // Matches the files of a checkpoint that is being written, such as those in "checkpoints/7.tmp/". The pattern
    // "checkpoints" is not used because it would also match "store/checkpoints".
    private const string CheckpointFile = ".tmp/";

    private static readonly string[] Places =
        ["wal/", Vote, CheckpointFile, "/hlog", "-checkpoints/", "CURRENT", Incoming, "segments/", "store/rewrite-"];

    /// <summary>Whether the file is written only when the term changes.</summary>
    public bool NeedsElection => Place is Vote;

    /// <summary>Whether the target file is written only while installing a checkpoint from the leader.</summary>
    public bool NeedsInstallation => Place is Incoming;

    /// <summary>Generates a plan from a seed. Any 36 consecutive seeds cover every fault in every place.</summary>
    public static DiskErrorPlan Of(int seed)
    {
        var random = new Random(seed);
        var fault = (DiskFault)(1 + (seed % 4));
        var place = Places[seed % Places.Length];
        var spared = place is Vote ? 0 : random.Next(MaxSpared + 1);
        return new DiskErrorPlan(fault, place, spared, IsOnce: random.Next(2) == 0, IsOnLeader: random.Next(2) == 0);
    }

    public override string ToString() => $"{Fault} {(IsOnce ? "once" : "for a while")}";
}
