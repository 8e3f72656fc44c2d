namespace Sched.Sdk;

/// <summary>A step that has finished, saved a cursor or waited.</summary>
public sealed class StepInfo
{
    private readonly V1.JobStep _step;

    internal StepInfo(V1.JobStep step) => _step = step;

    /// <summary>The step's name.</summary>
    public string Name => _step.Name;

    /// <summary>The step's state at the job's last save.</summary>
    public StepState State => (StepState)_step.State;

    /// <summary>The first 1 KiB of the step's value or cursor. Empty if the job is redacted.</summary>
    public ReadOnlyMemory<byte> Value => _step.Value.Memory;
}
