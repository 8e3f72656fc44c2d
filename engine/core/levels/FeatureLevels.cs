namespace Sched.Engine;

/// <summary>
/// Versions of the state machine's behavior. The cluster's feature level is replicated state, so an upgraded node
/// behaves like its peers until all of them support the new level. <see cref="RuleTable"/> names what each level
/// changes. A level is frozen once released.
/// </summary>
public static class FeatureLevels
{
    /// <summary>The behavior of version 0.1.</summary>
    public const int Initial = 1;

    /// <summary>The level of both 1.0.0-rc.1 and 1.0.0-rc.2, although their <see cref="Rules"/> differ.</summary>
    public const int Version1 = 2;

    /// <summary>The behavior of 1.0.0-rc.3.</summary>
    public const int Version1Rc3 = 3;

    /// <summary>The highest feature level that this build supports.</summary>
    public static int MaxSupported => Version1Rc3;
}
