using System.Net.Sockets;

namespace Sched.Server.Platform;

/// <summary>The node's interface to systemd.</summary>
internal static class ServiceManager
{
    /// <summary>
    /// Whether standard output goes to the journal. Child processes with other outputs inherit the variable too, so its
    /// inode must match.
    /// </summary>
    public static bool IsStdoutJournal =>
        Environment.GetEnvironmentVariable("JOURNAL_STREAM")?.Split(':') is [_, var inode]
        && new FileInfo("/proc/self/fd/1").LinkTarget == $"socket:[{inode}]";

    /// <summary>Gives each line the priority <c>err</c> if the output goes to the journal.</summary>
    public static string AddJournalErrorPriority(string text) =>
        IsStdoutJournal ? $"<3>{text.ReplaceLineEndings("\n<3>")}" : text;

    /// <summary>Reports readiness for <c>Type=notify</c>. Does nothing unless systemd started the node.</summary>
    public static void NotifyReady()
    {
        if (Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is { Length: > 0 } path)
        {
            // An @ stands for the leading NUL byte of an abstract socket name.
            var manager = new UnixDomainSocketEndPoint(path[0] == '@' ? $"\0{path[1..]}" : path);
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo("READY=1"u8, manager);
        }
    }
}
