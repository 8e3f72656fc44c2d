using System.Collections;
using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Sched.Platform;

/// <summary>POSIX calls that start, await and signal processes. They are the same on Linux and macOS.</summary>
public static unsafe partial class PosixProcess
{
    /// <summary>The exit code of a process killed by a signal is this number plus the signal's.</summary>
    internal const int SignalBase = 128;

    private const string Library = "libc";
    private const int BrokenPipe = 13;
    private const int Interrupted = 4;
    private const int AnyChild = -1;
    private const short SetDefaultSignals = 0x04;
    private const int SignalMask = 0x7f;

    // Buffer size for the opaque C structs. The largest known struct (in glibc) is 336 bytes.
    private const int OpaqueBytes = 1_024;

    private static readonly short SetSession = (short)(OperatingSystem.IsMacOS() ? 0x400 : 0x80);

    /// <summary>
    /// Starts a command in a new process group and returns its process ID. Searches the PATH as a shell does.
    /// <paramref name="streams"/> become file descriptors 0, 1 and 2.
    /// </summary>
    /// <exception cref="Win32Exception">The command cannot be started.</exception>
    public static int Spawn(
        IReadOnlyList<string> command, IReadOnlyDictionary<string, string> environment, SafeHandle[] streams)
    {
        var actions = stackalloc byte[OpaqueBytes];
        var attributes = stackalloc byte[OpaqueBytes];
        var signals = stackalloc byte[OpaqueBytes];
        Check(InitActions(actions));
        Check(InitAttributes(attributes));
        try
        {
            for (var i = 0; i < streams.Length; i++)
            {
                Check(AddDuplicate(actions, (int)streams[i].DangerousGetHandle(), i));
            }

            // Restore the default SIGPIPE handling in the child. .NET ignores that signal, and the command would
            // otherwise inherit the setting.
            Check(EmptySet(signals));
            Check(AddToSet(signals, BrokenPipe));
            Check(SetDefaults(attributes, signals));

            // Start the command in a new session, which also gives it its own process group. The session has no
            // controlling terminal, so a command running as another user cannot inject input into root's terminal.
            Check(SetFlags(attributes, (short)(SetSession | SetDefaultSignals)));
            Check(Spawn(out var id, command[0], actions, attributes, [.. command, null], Merge(environment)));
            return id;
        }
        finally
        {
            _ = DestroyActions(actions);
            _ = DestroyAttributes(attributes);
            GC.KeepAlive(streams);
        }
    }

    /// <summary>Blocks until the process exits. Returns its exit code, or 128 + signal number.</summary>
    /// <param name="process">The process.</param>
    /// <param name="reapsAll">Whether to also reap other children that exit in the meantime.</param>
    public static int AwaitEnd(int process, bool reapsAll = false)
    {
        int status, ended;
        while ((ended = WaitPid(reapsAll ? AnyChild : process, out status, 0)) != process)
        {
            var error = ended < 0 ? Marshal.GetLastPInvokeError() : 0;
            Check(error == Interrupted ? 0 : error);
        }

        var signal = status & SignalMask;
        return signal == 0 ? (status >> 8) & byte.MaxValue : SignalBase + signal;
    }

    /// <summary>Sends a signal to all processes of a group. Returns false if none is left.</summary>
    public static bool TrySignalGroup(int process, int signal) => SendSignal(-process, signal) == 0;

    private static string?[] Merge(IReadOnlyDictionary<string, string> environment)
    {
        var all = new List<string?>();
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            if (!environment.ContainsKey((string)variable.Key))
            {
                all.Add($"{variable.Key}={variable.Value}");
            }
        }

        all.AddRange(environment.Select(static variable => $"{variable.Key}={variable.Value}"));
        return [.. all, null];
    }

    private static void Check(int error)
    {
        if (error != 0)
        {
            throw new Win32Exception(error, Marshal.GetPInvokeErrorMessage(error));
        }
    }

    [LibraryImport(Library, EntryPoint = "posix_spawnp", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Spawn(
        out int process, string file, byte* actions, byte* attributes, string?[] arguments, string?[] environment);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_init")]
    private static partial int InitActions(byte* actions);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_adddup2")]
    private static partial int AddDuplicate(byte* actions, int from, int to);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_destroy")]
    private static partial int DestroyActions(byte* actions);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_init")]
    private static partial int InitAttributes(byte* attributes);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setflags")]
    private static partial int SetFlags(byte* attributes, short flags);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setsigdefault")]
    private static partial int SetDefaults(byte* attributes, byte* signals);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_destroy")]
    private static partial int DestroyAttributes(byte* attributes);

    [LibraryImport(Library, EntryPoint = "sigemptyset")]
    private static partial int EmptySet(byte* signals);

    [LibraryImport(Library, EntryPoint = "sigaddset")]
    private static partial int AddToSet(byte* signals, int signal);

    [LibraryImport(Library, EntryPoint = "waitpid", SetLastError = true)]
    private static partial int WaitPid(int process, out int status, int options);

    [LibraryImport(Library, EntryPoint = "kill")]
    private static partial int SendSignal(int process, int signal);
}
