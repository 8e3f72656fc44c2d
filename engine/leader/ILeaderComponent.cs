using Sched.Engine.Applier;

namespace Sched.Leader;

/// <summary>A component of <see cref="LeaderRuntime"/> that is active only on the leader.</summary>
internal interface ILeaderComponent
{
    /// <summary>
    /// Called on becoming leader. Initializes from the engine's state and discards state from earlier terms.
    /// </summary>
    void OnTermStarted(in TermStart start);

    /// <summary>Called for each entry applied after the term starts.</summary>
    void OnApplied(AppliedEntry applied);

    /// <summary>Called on losing leadership, even if the component was never started.</summary>
    void OnTermEnded();
}

/// <summary>The engine's state when a leader starts serving.</summary>
/// <param name="AppliedIndex">The last entry included in the state.</param>
/// <param name="FeatureLevel">The cluster's feature level.</param>
/// <param name="EpochUnixMs">The epoch of the engine's clock.</param>
/// <param name="ClockMs">The engine's clock.</param>
/// <param name="RewindCount">How many times the clock was rewound.</param>
/// <param name="NextDueMs">When the next job or timer is due.</param>
/// <param name="IsClusterPaused">See <see cref="Sched.Engine.JobEngine.IsPaused"/>.</param>
internal readonly record struct TermStart(
    long AppliedIndex, int FeatureLevel, long EpochUnixMs, long ClockMs, int RewindCount, long NextDueMs,
    bool IsClusterPaused);
