namespace Sched.Engine;

/// <summary>Queries the saved state of runs and the IDs of their children.</summary>
public sealed class SavedStateQueries
{
    private readonly ApplyContext _applyContext;
    private readonly SavedStateTable _savedStates;

    internal SavedStateQueries(ApplyContext entry, SavedStateTable savedStates) =>
        (_applyContext, _savedStates) = (entry, savedStates);

    /// <summary>Null if the run never saved or submitted a child, or cannot run again.</summary>
    public SavedStateView? Find(long seq) => _savedStates.Find(seq);

    /// <summary>The ID of a run's child with the given name. It changes only when the run starts over.</summary>
    public byte[] CreateChildId(long parentSeq, ReadOnlySpan<byte> name) =>
        JobIds.CreateChildId(_applyContext.HashKey, parentSeq, Find(parentSeq)?.Generation ?? 0, name);
}
