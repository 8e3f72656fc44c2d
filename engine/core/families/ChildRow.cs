namespace Sched.Engine;

/// <summary>A child in its group. Immutable.</summary>
/// <param name="Group">The group's number.</param>
/// <param name="Index">The child's position in the group.</param>
/// <param name="Seq">The child's sequence number.</param>
/// <param name="DueMs">Its due time if it was submitted for later, and otherwise 0.</param>
/// <param name="HasCommand">See <see cref="ChildRef.HasCommand"/>.</param>
internal sealed record ChildRow(long Group, int Index, long Seq, long DueMs, bool HasCommand)
{
    /// <summary>The child's current final state; None while it is live.</summary>
    public RunState State { get; init; }

    public ReadOnlyMemory<byte> Error { get; init; }

    /// <summary>
    /// The <see cref="ChildGroupView.FinishCount"/> at which the child had <see cref="FixedState"/>; 0 for none. The
    /// outcome is copied only if the child changes afterwards, so that finishing a group touches no child.
    /// </summary>
    public long FixedAtFinish { get; init; }

    public RunState FixedState { get; init; }

    public ReadOnlyMemory<byte> FixedError { get; init; }

    /// <summary>Whether the parent may see the child as finished without success.</summary>
    public bool MayHaveFailed => FixedAtFinish > 0 || State is not (RunState.None or RunState.Succeeded);

    /// <summary>Whether a step of a group in this stage applies to the child.</summary>
    public bool IsChangedBy(GroupStage stage) =>
        stage == GroupStage.Requeuing ? State == RunState.Dead : State == RunState.None || State.IsFinalFailure();

    public ChildView ToView(ChildGroupView group) => group.IsFinished && FixedAtFinish == group.FinishCount
        ? new ChildView(Index, Seq, FixedState, FixedError)
        : new ChildView(Index, Seq, State, Error);

    /// <summary>Changes the current state, but not what the parent of a finished group sees.</summary>
    public ChildRow WithState(ChildGroupView group, RunState state, ReadOnlySpan<byte> detail)
    {
        var seen = group.IsFinished ? ToView(group) : default;
        return this with
        {
            State = state,
            Error = state == RunState.Succeeded ? default : CutError(detail),
            FixedAtFinish = group.IsFinished ? group.FinishCount : 0,
            FixedState = seen.State,
            FixedError = seen.Error,
        };
    }

    /// <summary>The row's contribution to the state digest.</summary>
    public ulong ComputeStateHash() => HashMixer.CombineAll(
        Group, Index, Seq, DueMs, HasCommand ? 1 : 0, (long)State, (long)ContentHash.HashBytes(Error.Span),
        FixedAtFinish, (long)FixedState, (long)ContentHash.HashBytes(FixedError.Span));

    // Do not reorder the arguments or initializers: their order defines the serialized format.
    public static ChildRow Serialize(ref SnapshotFields fields, ChildRow row) => new(
        fields.Serialize(row.Group), fields.Serialize(row.Index), fields.Serialize(row.Seq),
        fields.Serialize(row.DueMs), fields.Serialize(row.HasCommand))
    {
        State = fields.Serialize(row.State),
        Error = fields.Serialize(row.Error),
        FixedAtFinish = fields.Serialize(row.FixedAtFinish),
        FixedState = fields.Serialize(row.FixedState),
        FixedError = fields.Serialize(row.FixedError),
    };

    // Cuts before the first byte of a UTF-8 character.
    private static byte[] CutError(ReadOnlySpan<byte> error)
    {
        var length = Math.Min(error.Length, Limits.MaxChildErrorBytes);
        while (length > 0 && length < error.Length && (error[length] & 0xC0) == 0x80)
        {
            length--;
        }

        return error[..length].ToArray();
    }
}
