namespace Sched.Engine;

/// <summary>Queries the saved state of runs.</summary>
public sealed class SavedStateQueries
{
    private readonly SavedStateTable _savedStates;

    internal SavedStateQueries(SavedStateTable savedStates) => _savedStates = savedStates;

    /// <summary>Null if the run was never admitted to save or to submit children, or cannot run again.</summary>
    public SavedStateView? Find(long seq) => _savedStates.Find(seq);
}
