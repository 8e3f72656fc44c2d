using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>What a run keeps between attempts: its last save, and its children.</summary>
internal sealed class ModelSavedState
{
    /// <summary>Null before the first save, and after the run has started over.</summary>
    public SaveState? LastSave { get; set; }

    /// <summary>The lease that the last suspension ended.</summary>
    public FencingToken SuspendToken { get; set; }

    public int Suspensions { get; set; }
    public List<ModelRun> Children { get; } = [];

    /// <summary>How often the run has started over.</summary>
    public int Generation { get; init; }
}
