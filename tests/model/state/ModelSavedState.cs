using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>What a run keeps between attempts: its last save, and its groups of children.</summary>
/// <param name="path">The run's ancestors when it was first admitted, and then the run.</param>
internal sealed class ModelSavedState(ModelRun[] path)
{
    public ModelRun[] Path => path;

    /// <summary>Null before the first save, and after the run has started over.</summary>
    public SaveState? LastSave { get; set; }

    /// <summary>The lease that the last suspension ended.</summary>
    public FencingToken SuspendToken { get; set; }

    public int Suspensions { get; set; }

    /// <summary>The failures before the run's last progress.</summary>
    public int EarlierFailures { get; set; }

    public List<ModelGroup> Groups { get; } = [];
    public ModelGroup? AwaitedGroup { get; set; }

    /// <summary>The group whose failure the handler has not caught.</summary>
    public ModelGroup? UncaughtGroup { get; set; }

    /// <summary>How often the run has started over.</summary>
    public int Generation { get; init; }
}
