namespace Sched.Server.Platform;

/// <summary>Checks that a node's files are protected from other users of the machine.</summary>
internal static class FilePermissions
{
    private const UnixFileMode GroupAndOtherAccess =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>
    /// Returns a warning if other users can access a directory, otherwise null. A set-group-ID directory is shared on
    /// purpose, as a Kubernetes volume is with <c>fsGroup</c>, and the node cannot change its mode.
    /// </summary>
    public static string? GetExposureWarning(string directory) =>
        OperatingSystem.IsWindows() || File.GetUnixFileMode(directory) is var mode
            && ((mode & GroupAndOtherAccess) == 0 || mode.HasFlag(UnixFileMode.SetGroup))
            ? null
            : $"Other users of this machine can read the jobs in '{directory}'. Run: chmod 700 {directory}";
}
