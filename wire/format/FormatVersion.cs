using Sched.Engine;

namespace Sched.Wire.Format;

/// <summary>
/// The version of all file and node-to-node formats. Do not change it: nodes reject peers and data directories with a
/// different version. Gate new formats behind a feature level instead, so that nodes stay compatible with the previous
/// release until the level is raised.
/// </summary>
public static class FormatVersion
{
    public const int Current = 15;

    /// <summary>Says why this build cannot read stored data, and which release can; null if it can.</summary>
    /// <param name="format">The data's format version.</param>
    /// <param name="level">Its feature level; 0 if it is not known yet.</param>
    /// <param name="version">The version of schedd that wrote it; null if that was not recorded.</param>
    /// <returns>The rest of a sentence that begins with the data's name.</returns>
    public static string? DescribeUnsupported(int format, int level, string? version)
    {
        var writer = version is null ? "the build of schedd that wrote it" : $"schedd {version}";
        return format < Current
                ? $"has format {format}, which is older than the first release, 0.1. It needs {writer}."
            : format > Current
                ? $"has format {format}, but this build uses format {Current}. It needs {writer} or a later release."
            : level > FeatureLevels.MaxSupported
                ? $"has feature level {level}, but this build only supports up to level {FeatureLevels.MaxSupported}. "
                    + $"It needs {writer} or a later release."
            : null;
    }
}
