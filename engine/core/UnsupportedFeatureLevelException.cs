namespace Sched.Engine;

/// <summary>
/// The cluster's feature level is newer than this build supports. Its entries and checkpoints are intact; this node
/// must be upgraded.
/// </summary>
public sealed class UnsupportedFeatureLevelException(string message) : Exception(message)
{
    /// <summary>The node's version is incompatible with the cluster. Its data directory is intact.</summary>
    /// <remarks><see href="docs/operate/upgrade.md">Install the version that the other nodes run</see>.</remarks>
    public const int ExitCode = 72;

    /// <param name="level">The level of an entry or a snapshot.</param>
    /// <exception cref="UnsupportedFeatureLevelException">This build does not support the level.</exception>
    public static void ThrowIfUnsupported(int level)
    {
        if (level > FeatureLevels.MaxSupported)
        {
            throw new UnsupportedFeatureLevelException(
                $"The cluster is at feature level {level}, but this version of schedd only supports up "
                + $"to level {FeatureLevels.MaxSupported}. Install the version that the other nodes run.");
        }
    }
}
