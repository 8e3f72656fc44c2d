namespace Sched.Engine.Applier;

/// <summary>Engine state that was loaded from a snapshot but has not yet replaced the active engine.</summary>
public sealed class LoadedState : IDisposable
{
    internal LoadedState(JobEngine engine, long index, long term) =>
        (Engine, AppliedIndex, AppliedTerm) = (engine, index, term);

    internal JobEngine Engine { get; }

    internal long AppliedIndex { get; }

    internal long AppliedTerm { get; }

    /// <summary>Call this only if <see cref="EngineHost.SwapInState"/> was not called.</summary>
    public void Dispose() => Engine.Dispose();
}
