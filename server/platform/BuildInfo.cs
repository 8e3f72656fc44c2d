using System.Reflection;

namespace Sched.Server.Platform;

/// <summary>Identifies this build of the server.</summary>
internal static class BuildInfo
{
    private const int CommitHashLength = 10;

    /// <summary>The server version followed by the start of the commit hash, such as <c>1.2.3+27b8be95af</c>.</summary>
    public static string Version { get; } = ShortenCommitHash(
        typeof(BuildInfo).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion);

    private static string ShortenCommitHash(string version)
    {
        var commit = version.IndexOf('+', StringComparison.Ordinal);
        return commit < 0 ? version : version[..Math.Min(version.Length, commit + 1 + CommitHashLength)];
    }
}
