using System.Text;

namespace Sched.Engine;

/// <summary>A group of children. It is immutable, so that queries and snapshots can share it.</summary>
/// <param name="Number">Numbers the cluster's groups in the order of their admission, from 1.</param>
/// <param name="ParentSeq">The job that has submitted the group.</param>
/// <param name="NamespaceNumber">The namespace of the parent and its children.</param>
/// <param name="Name">Identifies the group among those of its parent.</param>
/// <param name="Count">The group's size.</param>
/// <param name="Hash">See <see cref="RunChildren.Hash"/>.</param>
public sealed record ChildGroupView(
    long Number, long ParentSeq, uint NamespaceNumber, string Name, int Count, ReadOnlyMemory<byte> Hash)
{
    public GroupStage Stage { get; init; } = GroupStage.Running;

    /// <summary>See <see cref="RunChildren.QuotaBytes"/>.</summary>
    public long QuotaBytes { get; init; }

    /// <summary>The quota bytes of the children that were created.</summary>
    public long UsedBytes { get; init; }

    /// <summary>The total size of the results of the children that have succeeded at feature level 3.</summary>
    public long ResultBytes { get; init; }

    /// <summary>Whether the parent gets its large results uncut. Each is stored with an extra byte.</summary>
    public bool ReturnsWholeResults => ResultBytes <= Limits.MaxResultBytesPerGroup + Count;

    /// <summary>The children that were created, by their current state.</summary>
    public ChildCounts Current { get; init; }

    /// <summary>The children by their state when the group last finished.</summary>
    public ChildCounts Fixed { get; init; }

    /// <summary>How often the group has finished.</summary>
    public long FinishCount { get; init; }

    /// <summary>
    /// The number of the next <see cref="ChildStep"/>. Each step and each change of stage increases it.
    /// </summary>
    public long StepNumber { get; init; }

    /// <summary>The index of the first child of the next <see cref="ChildStep"/>.</summary>
    public int StepIndex { get; init; }

    /// <summary>When the requeued children and their parent are due, if that was not at once; otherwise 0.</summary>
    public long RequeueDueMs { get; init; }

    /// <summary>The <see cref="Restrictions.LacksCommandRole"/> of the caller that has requeued the parent.</summary>
    public bool LacksCommandRole { get; init; }

    public int CreatedCount => Current.Total;

    /// <summary>Whether the outcomes are fixed.</summary>
    public bool IsFinished => Stage is GroupStage.Finished or GroupStage.Passed;

    /// <summary>Whether the group has finished with failures, and its parent has not moved past it.</summary>
    public bool HasOpenFailure => Stage == GroupStage.Finished && Fixed.Succeeded < Count;

    /// <summary>The counts that the parent sees.</summary>
    public ChildCounts Counts => IsFinished ? Fixed : Current;

    /// <summary>Whether the group still belongs to its parent.</summary>
    internal bool IsAttached => Stage is not (GroupStage.Cancelling or GroupStage.Dropping);

    /// <summary>The group's contribution to the state digest.</summary>
    internal ulong ComputeStateHash() => HashMixer.CombineAll(
        Number, ParentSeq, NamespaceNumber, (long)ContentHash.HashBytes(Encoding.UTF8.GetBytes(Name)), Count,
        (long)ContentHash.HashBytes(Hash.Span), (long)Stage, QuotaBytes, UsedBytes, Current.ComputeStateHash(),
        Fixed.ComputeStateHash(), FinishCount, StepNumber, StepIndex, RequeueDueMs,
        (ResultBytes << 1) | (LacksCommandRole ? 1L : 0));

    // Do not reorder the arguments or initializers: their order defines the serialized format.
    internal static ChildGroupView Serialize(ref SnapshotFields fields, ChildGroupView group) => new(
        fields.Serialize(group.Number), fields.Serialize(group.ParentSeq), fields.Serialize(group.NamespaceNumber),
        fields.Serialize(group.Name), fields.Serialize(group.Count), fields.Serialize(group.Hash))
    {
        Stage = fields.Serialize(group.Stage),
        QuotaBytes = fields.Serialize(group.QuotaBytes),
        UsedBytes = fields.Serialize(group.UsedBytes),
        Current = fields.Serialize(group.Current),
        Fixed = fields.Serialize(group.Fixed),
        FinishCount = fields.Serialize(group.FinishCount),
        StepNumber = fields.Serialize(group.StepNumber),
        StepIndex = fields.Serialize(group.StepIndex),
        RequeueDueMs = fields.Serialize(group.RequeueDueMs),
        LacksCommandRole = fields.Serialize(group.LacksCommandRole),
        ResultBytes = fields.Version >= 4 ? fields.Serialize(group.ResultBytes) : 0,
    };
}

/// <summary>The stages of a group. The values are persisted.</summary>
public enum GroupStage : byte
{
    /// <summary>Children are missing or live. Otherwise the group finishes at the end of the log entry.</summary>
    Running = 1,

    /// <summary>The outcomes are fixed.</summary>
    Finished = 2,

    /// <summary>The group has finished, and its parent has moved past it.</summary>
    Passed = 3,

    /// <summary>The group was reopened, and the leader is requeuing its dead children. It then runs again.</summary>
    Requeuing = 4,

    /// <summary>The parent was cancelled or has started over, and the leader is cancelling the children.</summary>
    Cancelling = 5,

    /// <summary>The children are independent jobs, and their rows are being removed.</summary>
    Dropping = 6,
}

/// <summary>The number of a group's children in each state.</summary>
public readonly record struct ChildCounts(int Live, int Succeeded, int Dead, int Unknown, int Cancelled, int Expired)
{
    public int Total => Live + Succeeded + Dead + Unknown + Cancelled + Expired;

    /// <param name="state">A final state, or None for a live child.</param>
    /// <param name="delta">The number of children to add.</param>
    internal ChildCounts Add(RunState state, int delta) => state switch
    {
        RunState.Succeeded => this with { Succeeded = Succeeded + delta },
        RunState.Dead => this with { Dead = Dead + delta },
        RunState.Unknown => this with { Unknown = Unknown + delta },
        RunState.Cancelled => this with { Cancelled = Cancelled + delta },
        RunState.Expired => this with { Expired = Expired + delta },
        _ => this with { Live = Live + delta },
    };

    /// <summary>Whether no count is negative, and they fit in a group of this size.</summary>
    internal bool IsWithin(int size) => (Live | Succeeded | Dead | Unknown | Cancelled | Expired) >= 0 && Total <= size;

    internal long ComputeStateHash() => (long)HashMixer.CombineAll(Live, Succeeded, Dead, Unknown, Cancelled, Expired);
}

/// <summary>A child as its parent sees it: with its fixed outcome if its group has finished.</summary>
/// <param name="Index">Its position in the group.</param>
/// <param name="Seq">
/// Its sequence number. The store keeps its outcome record, which has the result of a success.
/// </param>
/// <param name="State">Its final state, or None while it is live.</param>
/// <param name="Error">
/// Unless it has succeeded, up to <see cref="Limits.MaxChildErrorBytes"/> of its error, in whole UTF-8 characters.
/// </param>
public readonly record struct ChildView(int Index, long Seq, RunState State, ReadOnlyMemory<byte> Error);

/// <summary>Why a scheduled run waits, if it is for its children or for room.</summary>
public enum FamilyWait : byte
{
    None = 0,

    /// <summary>For the group <see cref="SavedStateView.AwaitedGroup"/>. The run has no due time.</summary>
    Children = 1,

    /// <summary>For admission. The run has no due time.</summary>
    Capacity = 2,

    /// <summary>For its due time, because the cluster was full. It can be rescheduled.</summary>
    Retry = 3,
}
