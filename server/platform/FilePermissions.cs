using System.Runtime.InteropServices;

namespace Sched.Server.Platform;

/// <summary>Protects a node's files from other users of the machine.</summary>
internal static partial class FilePermissions
{
    private const int OthersNothing = 0b000_111_111;

    private const UnixFileMode Others =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>
    /// Sets the umask, so that files and directories created by this process are accessible only to their owner.
    /// </summary>
    public static void Begin()
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = SetMask(OthersNothing);
        }
    }

    /// <summary>
    /// Returns a warning if other users can access a directory, otherwise null. A set-group-ID directory is shared on
    /// purpose, as a Kubernetes volume is with <c>fsGroup</c>, and the node cannot change its mode.
    /// </summary>
    public static string? Warn(string directory) =>
        OperatingSystem.IsWindows() || File.GetUnixFileMode(directory) is var mode
            && ((mode & Others) == 0 || mode.HasFlag(UnixFileMode.SetGroup))
            ? null
            : $"Other users of this machine can read the jobs in '{directory}'. Run: chmod 700 {directory}";

    [LibraryImport("libc", EntryPoint = "umask")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetMask(int mask);
}
