using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>The capacity that a run waits for, or that is reserved for it.</summary>
/// <param name="Path">The run's ancestors from the root, and then the run.</param>
internal sealed record ModelClaim(ModelRun[] Path, CapacityNeed Need, ResumeLimits Limits)
{
    public ModelRun Run => Path[^1];
    public bool IsWaiting { get; init; }

    /// <summary>The group whose children use the reservation.</summary>
    public ModelGroup? Group { get; init; }
}
