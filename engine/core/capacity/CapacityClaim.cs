namespace Sched.Engine;

/// <summary>What a live run waits for, or what is reserved for it. Immutable.</summary>
/// <param name="Path">The run's ancestors from the root, and then the run. Do not modify the array.</param>
/// <param name="NamespaceNumber">The run's namespace.</param>
/// <param name="Need">What the run has asked for, apart from its row of saved state, and not yet used.</param>
/// <param name="ResumeLimits">The limits in the run's command.</param>
public sealed record CapacityClaim(long[] Path, uint NamespaceNumber, CapacityNeed Need, ResumeLimits ResumeLimits)
{
    public long RunSeq => Path[^1];

    /// <summary>Whether the run waits for admission. Otherwise <see cref="Need"/> is reserved.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>The number of the group whose children draw on the reservation; 0 for none.</summary>
    public long Group { get; init; }

    /// <summary>The claim's contribution to the state digest.</summary>
    internal ulong ComputeStateHash() => HashMixer.CombineAll(
        (long)HashMixer.CombineAll(Path), NamespaceNumber, Need.Jobs, Need.Bytes, Need.References,
        ResumeLimits.SavedStates, ResumeLimits.WaitReferences, IsWaiting ? 1 : 0, Group);

    // Do not reorder the arguments or initializers: their order defines the serialized format.
    internal static CapacityClaim Serialize(ref SnapshotFields fields, CapacityClaim claim) => new(
        fields.Serialize(claim.Path), fields.Serialize(claim.NamespaceNumber), fields.Serialize(claim.Need),
        fields.Serialize(claim.ResumeLimits))
    {
        IsWaiting = fields.Serialize(claim.IsWaiting),
        Group = fields.Serialize(claim.Group),
    };
}

/// <summary>An amount of jobs, quota bytes and wait references.</summary>
public readonly record struct CapacityNeed(long Jobs, long Bytes, long References)
{
    internal bool Covers(CapacityNeed other) =>
        Jobs >= other.Jobs && Bytes >= other.Bytes && References >= other.References;
}
