using System.ComponentModel;
using System.Diagnostics;
using Sched.Server.Storage;

namespace Sched.Server.Commands;

/// <summary>
/// Restores file ownership after an offline command runs as root, so that the node's user can still open the files.
/// </summary>
internal static class DirectoryOwner
{
    /// <summary>
    /// Runs a command that writes into a directory, then chowns all files to the directory's owner. If the command
    /// created the directory, the parent directory's owner is used.
    /// </summary>
    public static async Task<int> RunPreservingOwnerAsync(string directory, TextWriter error, Func<Task<int>> command)
    {
        var path = Path.GetFullPath(directory);
        var referencePath = path;
        while (!Directory.Exists(referencePath) && Path.GetDirectoryName(referencePath) is { } parent)
        {
            referencePath = parent;
        }

        try
        {
            return await command();
        }
        finally
        {
            // Fix ownership even if the command failed, but never touch an unrelated directory passed by mistake.
            var isOurs = Directory.Exists(path)
                && (path != referencePath || File.Exists(Path.Combine(path, DataDirectory.MarkerFileName)));
            if (Environment.IsPrivilegedProcess && isOurs && !await TryCopyOwnerAsync(path, referencePath))
            {
                await error.WriteLineAsync($"schedd: the node's user must own the files: chown -R USER '{path}'.");
            }
        }
    }

    /// <summary>Gives a file or a directory tree the owner of another path. Returns false if that fails.</summary>
    public static async Task<bool> TryCopyOwnerAsync(string path, string referencePath)
    {
        try
        {
            using var chown = Process.Start("chown", ["-R", "-h", $"--reference={referencePath}", path]);
            await chown.WaitForExitAsync();
            return chown.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}
