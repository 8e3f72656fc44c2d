using System.Text;

namespace Sched.Engine;

/// <summary>
/// What a run keeps between its attempts: its saved state, its place in its family, and its counts. It is immutable, so
/// that queries and snapshots can share it.
/// </summary>
/// <param name="RunSeq">The run's sequence number.</param>
/// <param name="NamespaceNumber">The namespace whose byte quota the state counts toward.</param>
public sealed record SavedStateView(long RunSeq, uint NamespaceNumber)
{
    // The row with its indexes, its journal and a suspension.
    private const int MemoryBytesPerRow = 512;
    private const int MemoryBytesPerSignal = 24;

    /// <summary>Whether a handler has saved since the run was submitted or started over.</summary>
    public bool HasState { get; init; }

    /// <summary>The raw state, which may be empty, if it was saved below feature level 3.</summary>
    public ReadOnlyMemory<byte> State { get; init; }

    /// <summary>The run's values in the store; null if it has neither saved nor got a signal at level 3.</summary>
    public Journal? Journal { get; init; }

    /// <summary>The step of the last save.</summary>
    public string Step { get; init; } = "";

    /// <summary>The lease of the last save.</summary>
    public FencingToken SaveToken { get; init; }

    /// <summary>The <see cref="SaveCommand.Number"/> of the last save.</summary>
    public long SaveNumber { get; init; }

    /// <summary>The lease that the last suspension ended.</summary>
    public FencingToken SuspendToken { get; init; }

    /// <summary>How often the run was suspended since it was submitted or requeued.</summary>
    public int SuspensionCount { get; init; }

    /// <summary>
    /// The failures that progress has taken off the run's attempts since it was submitted or requeued.
    /// </summary>
    public int EarlierFailureCount { get; init; }

    /// <summary>The run's ancestors when it got this row, from the root. Do not modify the array.</summary>
    public long[] Ancestors { get; init; } = [];

    /// <summary>The number of the run's groups of children.</summary>
    public int GroupCount { get; init; }

    /// <summary>The total size of those groups.</summary>
    public int ChildCount { get; init; }

    /// <summary>See <see cref="OutcomeRecord.HasChildren"/>.</summary>
    public bool HasChildren { get; init; }

    /// <summary>The number of the group that the run is waiting for; 0 for none.</summary>
    public long AwaitedGroup { get; init; }

    /// <summary>The last group of <see cref="ChildrenAction.ReportUncaught"/>; 0 for none.</summary>
    public long UncaughtGroup { get; init; }

    /// <summary>How often the run has started over. The IDs of its children depend on it.</summary>
    public int Generation { get; init; }

    /// <summary>Whether only a worker that reads saved state can continue the run.</summary>
    public bool HasStateOrGroups => HasState || GroupCount > 0;

    /// <summary>Whether the job has submitted children under 1.0.0-rc.1, which had no groups.</summary>
    public bool HasUngroupedChildren => ChildCount > 0 && GroupCount == 0;

    internal long GroupReferenceCount =>
        (GroupCount * Limits.ReferencesPerGroup) + (ChildCount * Limits.ReferencesPerChild);

    /// <summary>What a worker needs to continue the run.</summary>
    public WorkerCapabilities RequiredCapabilities =>
        (HasStateOrGroups ? WorkerCapabilities.SavedState : 0)
        | (Journal?.StepCount > 0 ? WorkerCapabilities.Steps : 0);

    public bool HasSignals => Journal is { Signals.Length: > 0 };

    /// <summary>The key of the raw state's record; null if <see cref="State"/> is the state.</summary>
    public ValueKey? StateKey => Journal?.State.Bytes > 0 ? GetKey(ValueKind.State, 0) : null;

    internal long QuotaBytes => (HasState ? Limits.MaxSavedStateBytes : 0) + (Journal?.QuotaBytes ?? 0);

    internal long MemoryBytes =>
        MemoryBytesPerRow + State.Length + ((Journal?.Signals.Length ?? 0) * MemoryBytesPerSignal);

    /// <summary>The key of a step's or a signal's record.</summary>
    public ValueKey GetKey(ValueKind kind, int index) => new(RunSeq, kind, Generation, index);

    /// <summary>The hash of everything but the last save.</summary>
    internal ulong HashCounts() => HashMixer.CombineAll(
        RunSeq, NamespaceNumber, Generation, SuspensionCount, EarlierFailureCount,
        (long)HashMixer.CombineAll(Ancestors), GroupCount, ChildCount, HasChildren ? 1 : 0, AwaitedGroup,
        UncaughtGroup);

    /// <summary>The row's contribution to the state digest.</summary>
    /// <param name="hash">The result of <see cref="HashCounts"/>.</param>
    internal ulong ComputeStateHash(ulong hash)
    {
        hash = Journal is null ? hash : HashMixer.Combine(hash, Journal.ComputeStateHash());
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
            EarlierFailureCount = fields.Serialize(row.EarlierFailureCount),
            Ancestors = fields.Serialize(row.Ancestors),
            GroupCount = fields.Serialize(row.GroupCount),
            ChildCount = fields.Serialize(row.ChildCount),
            HasChildren = fields.Serialize(row.HasChildren),
            AwaitedGroup = fields.Serialize(row.AwaitedGroup),
            UncaughtGroup = fields.Serialize(row.UncaughtGroup),
            Generation = fields.Serialize(row.Generation),
            Journal = fields.Version >= 4 && fields.Serialize(row.Journal is not null)
                ? Journal.Serialize(ref fields, row.Journal ?? Journal.Empty)
                : null,
        };
}
