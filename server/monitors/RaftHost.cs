using Sched.Raft;
using Sched.Server.Settings;
using Sched.Server.Storage;

namespace Sched.Server.Monitors;

/// <summary>Connects the Raft node to this node's disk checks and process.</summary>
internal sealed class RaftHost(NodeSettings settings, DiskState disk, Action<string, int> exit) : IRaftHost
{
    public bool IsDiskHung => disk.IsHung;

    // Checkpoints may use half of the disk reserve, because a completed checkpoint lets older files be deleted.
    public long AvailableDiskBytes => GetAvailableDiskBytes(settings, disk);

    public static long GetAvailableDiskBytes(NodeSettings settings, DiskState disk) =>
        (disk.FreeBytes ?? long.MaxValue) - (settings.DiskReserveBytes / 2);

    public void ExitProcess(string reason, int exitCode) => exit(reason, exitCode);
}
