namespace Sched.Engine;

/// <summary>Queries the saved state, steps and signals of runs.</summary>
public sealed class SavedStateQueries
{
    private readonly SavedStateTable _savedStates;
    private readonly SignalHandler _signals;

    internal SavedStateQueries(SavedStateTable savedStates, SignalHandler signals) =>
        (_savedStates, _signals) = (savedStates, signals);

    /// <summary>About how much memory the rows of all runs use.</summary>
    public long MemoryBytes => _savedStates.MemoryBytes;

    /// <summary>Null if the run has not saved, submitted children or received a signal, or cannot run again.</summary>
    public SavedStateView? Find(long seq) => _savedStates.Find(seq);

    /// <summary>Whether the store must keep a state, step or signal. Once this is false, it stays false.</summary>
    public bool MustKeep(ValueKey key) => _savedStates.Find(key.RunSeq)?.Generation == key.Generation;

    /// <inheritdoc cref="SignalHandler.Check"/>
    public ResultCode CheckSignal(SendSignal signal) => _signals.Check(signal);

    /// <inheritdoc cref="SignalHandler.FindAwaitedSignal"/>
    public string? FindAwaitedSignal(long seq) => _signals.FindAwaitedSignal(seq);
}
