using Sched.Platform;

namespace Sched.Cli.Import;

/// <summary>File operations for a crontab, which may be a symbolic link.</summary>
internal static class CrontabFile
{
    /// <summary>Replaces the content atomically. For a symlink, replaces the target and keeps the link.</summary>
    public static void Replace(string path, byte[] content)
    {
        var target = TargetOf(path);

        // The temporary file's name contains a dot, so that cron ignores it.
        var fresh = Path.Combine(Path.GetDirectoryName(target)!, $".{Path.GetFileName(target)}.sched");
        File.Copy(target, fresh, overwrite: true);
        File.WriteAllBytes(fresh, content);
        File.Move(fresh, target, overwrite: true);
        if (target != path)
        {
            // Cron watches the symlink's directory, not the target's. Touch the link and its directory so that cron
            // reloads the file.
            var now = File.GetLastWriteTimeUtc(target);
            File.SetLastWriteTimeUtc(path, now);
            Directory.SetLastWriteTimeUtc(TargetOf(Path.GetDirectoryName(path)!), now);
        }
    }

    /// <summary>Whether the file, or the target of the link, was modified after a time.</summary>
    public static bool HasChangedSince(string path, DateTimeOffset time) =>
        File.GetLastWriteTimeUtc(path) > time || File.GetLastWriteTimeUtc(TargetOf(path)) > time;

    private static string TargetOf(string path) =>
        new FileInfo(path).LinkTarget is null ? path : HostSystem.Current.ResolveLink(path);
}
