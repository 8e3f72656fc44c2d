using System.Text;

namespace Sched.Engine;

/// <summary>
/// What a run keeps between its attempts: its saved state, and its counts of suspensions and children. It is immutable,
/// so that queries and snapshots can share it.
/// </summary>
/// <param name="RunSeq">The run's sequence number.</param>
/// <param name="NamespaceNumber">The namespace whose byte quota the state counts toward.</param>
public sealed record SavedStateView(long RunSeq, uint NamespaceNumber)
{
    /// <summary>Whether a handler has saved since the run was submitted or started over.</summary>
    public bool HasState { get; init; }

    /// <summary>The value of the last save, which may be empty.</summary>
    public ReadOnlyMemory<byte> State { get; init; }

    /// <summary>The step of the last save.</summary>
    public string Step { get; init; } = "";

    /// <summary>The lease of the last save.</summary>
    public FencingToken SaveToken { get; init; }

    /// <summary>The <see cref="SaveState.Number"/> of the last save.</summary>
    public long SaveNumber { get; init; }

    /// <summary>The lease that the last suspension ended.</summary>
    public FencingToken SuspendToken { get; init; }

    /// <summary>How often the run was suspended since it was submitted or requeued.</summary>
    public int SuspensionCount { get; init; }

    /// <summary>How many children the run has submitted since it was submitted or started over.</summary>
    public int ChildCount { get; init; }

    /// <summary>How often the run has started over. The IDs of its children depend on it.</summary>
    public int Generation { get; init; }

    internal long QuotaBytes => HasState ? Limits.MaxSavedStateBytes : 0;

    /// <summary>The row's contribution to the state digest.</summary>
    internal ulong ComputeStateHash()
    {
        var hash = HashMixer.Combine((ulong)RunSeq, ((ulong)NamespaceNumber << 32) | (uint)Generation);
        hash = HashMixer.Combine(hash, ((ulong)(uint)SuspensionCount << 32) | (uint)ChildCount);
        if (!HasState)
        {
            return hash;
        }

        hash = HashMixer.Combine(hash, (ulong)SaveToken.Value);
        hash = HashMixer.Combine(hash, (ulong)SaveNumber);
        hash = HashMixer.Combine(hash, (ulong)SuspendToken.Value);
        hash = HashMixer.Combine(hash, ContentHash.HashBytes(State.Span));
        return HashMixer.Combine(hash, ContentHash.HashBytes(Encoding.UTF8.GetBytes(Step)));
    }

    // Do not reorder the arguments or initializers: their order defines the serialized format.
    internal static SavedStateView Serialize(ref SnapshotFields fields, SavedStateView row) =>
        new(fields.Serialize(row.RunSeq), fields.Serialize(row.NamespaceNumber))
        {
            HasState = fields.Serialize(row.HasState),
            State = fields.Serialize(row.State),
            Step = fields.Serialize(row.Step),
            SaveToken = fields.Serialize(row.SaveToken),
            SaveNumber = fields.Serialize(row.SaveNumber),
            SuspendToken = fields.Serialize(row.SuspendToken),
            SuspensionCount = fields.Serialize(row.SuspensionCount),
            ChildCount = fields.Serialize(row.ChildCount),
            Generation = fields.Serialize(row.Generation),
        };
}
