namespace Sched.Engine;

/// <summary>
/// Versions of the state machine's behavior. The cluster's feature level is replicated state, so an upgraded node
/// behaves like its peers until all of them support the new level. Gate changed behavior on <c>entry.FeatureLevel >=
/// FeatureLevels.X</c>. A level is frozen once released.
/// </summary>
public static class FeatureLevels
{
    /// <summary>The behavior of version 0.1.</summary>
    public const int Initial = 1;

    /// <summary>Key overrides, timed pauses, rate-limited acks, saved state, dependencies and suspension.</summary>
    public const int Version1 = 2;

    /// <summary>The highest feature level that this build supports.</summary>
    public static int MaxSupported => Version1;
}
