namespace Sched.Engine;

/// <summary>
/// Data is intact, but this build does not know its format or its feature level. Nothing may repair or replace it.
/// </summary>
public sealed class UnsupportedFormatException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>This version cannot use the data directory, the backup or the cluster. The data is intact.</summary>
    /// <remarks>
    /// <see href="docs/operate/upgrade.md#fix-a-failed-upgrade">Do what the last log line says</see>, which usually
    /// names the version to install.
    /// </remarks>
    public const int ExitCode = 72;

    /// <param name="level">The level of an entry or a snapshot.</param>
    /// <exception cref="UnsupportedFormatException">This build does not support the level.</exception>
    public static void ThrowIfUnsupported(int level)
    {
        if (level > FeatureLevels.MaxSupported)
        {
            throw new UnsupportedFormatException(
                $"The cluster is at feature level {level}, but this version of schedd only supports up "
                + $"to level {FeatureLevels.MaxSupported}. Install the version that the other nodes run.");
        }
    }
}
