using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>What a run keeps between attempts: its saves, its signals, and its groups of children.</summary>
/// <param name="path">The run's ancestors when it was first admitted, and then the run.</param>
internal sealed class ModelSavedState(ModelRun[] path)
{
    public ModelRun[] Path => path;

    /// <summary>Null before the first save, and after the run has started over.</summary>
    public SaveCommand? LastSave { get; set; }

    public byte[] State { get; set; } = [];

    /// <summary>The step that the last save with one has named.</summary>
    public string Step { get; set; } = "";

    public string WaitingStep { get; set; } = "";

    public List<SaveStep> Steps { get; } = [];

    /// <summary>The signals that have arrived, and with an empty value those that were waited for.</summary>
    public OrderedDictionary<string, byte[]> Signals { get; } = [];

    /// <summary>What the save and the values count toward the byte quota.</summary>
    public long QuotaBytes => (LastSave is null ? 0 : 4_096)
        + Steps.Sum(static step => step.Value.Length + 64) + Signals.Values.Sum(static value => value.Length + 64);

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
