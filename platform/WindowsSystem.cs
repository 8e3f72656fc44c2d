using System.ComponentModel;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Sched.Platform;

/// <summary>Windows. New files inherit the permissions of their directory.</summary>
[SupportedOSPlatform("windows")]
internal sealed partial class WindowsSystem : HostSystem
{
    private const long NanosecondsPerSecond = 1_000_000_000;
    private const int AccessDenied = unchecked((int)0x80070005);
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int FileNotFound = 2;
    private const nint CurrentProcess = -1;

    // A rename is retried for two seconds in total.
    private const int MaxRenameTries = 40;
    private static readonly TimeSpan RenamePause = TimeSpan.FromMilliseconds(50);

    // The extensions of the files that CreateProcess can start.
    private static readonly string[] Extensions = [".com", ".exe", ".bat", ".cmd"];

    public override string Name => "Windows";

    // The performance counter of Windows includes standby and hibernation.
    public override long ReadBootClockNs() =>
        (long)((Int128)Stopwatch.GetTimestamp() * NanosecondsPerSecond / Stopwatch.Frequency);

    public override int Sync(SafeHandle file) => FlushFileBuffers(file) ? 0 : Marshal.GetLastPInvokeError();

    // Windows has no documented way to sync a directory; NTFS journals changes of names. Flushing a file requires write
    // access.
    public override SafeHandle? OpenForSync(string path) => Directory.Exists(path)
        ? null
        : File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);

    public override void MoveFile(string source, string target) => Rename(() => base.MoveFile(source, target));

    public override void MoveDirectory(string source, string target) =>
        Rename(() => base.MoveDirectory(source, target));

    public override bool IsLockConflict(IOException exception) => exception.HResult == SharingViolation;

    public override string ResolveLink(string path) =>
        File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;

    // Setting Console.OutputEncoding instead would change the code page of the terminal beyond this process's exit.
    [SuppressMessage("Reliability", "CA2000", Justification = "The console uses the writers until the process exits.")]
    public override void UseUtf8Output()
    {
        if (Console.IsOutputRedirected)
        {
            Console.SetOut(Utf8(Console.OpenStandardOutput()));
        }

        if (Console.IsErrorRedirected)
        {
            Console.SetError(Utf8(Console.OpenStandardError()));
        }

        static StreamWriter Utf8(Stream stream) => new(stream) { AutoFlush = true };
    }

    public override void ExitNow(int code) => _ = TerminateProcess(CurrentProcess, code);

    public override string? WhyCannotStart(string command, string? searchPath) =>
        FindProgram(command, searchPath) is not null ? null
        : Path.GetFileName(command) == command ? "it is not on the PATH."
        : File.Exists(command) ? $"the file is not a program ({string.Join(", ", Extensions)}). Name its interpreter."
        : "there is no such file.";

    public override string? WhyCannotRunAs(string user) => user == Environment.UserName
        ? null
        : $"on Windows, commands run only as the worker's own user '{Environment.UserName}', not as '{user}'.";

    public override IProcessTree Start(IReadOnlyList<string> command, IReadOnlyDictionary<string, string> environment)
    {
        // A job's shell command names /bin/sh by default. Git for Windows, for example, provides sh.exe.
        var name = command[0] == "/bin/sh" ? "sh" : command[0];
        var path = Environment.GetEnvironmentVariable("PATH");
        var program = FindProgram(name, path) ?? throw new Win32Exception(FileNotFound, WhyCannotStart(name, path));
        return new WindowsProcessTree(program, command.Skip(1), environment);
    }

    // CreateProcess itself would try only ".exe", and would search the current directory first.
    private static string? FindProgram(string command, string? searchPath)
    {
        string[] directories = Path.GetFileName(command) == command
            ? (searchPath ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries)
            : [""];
        string[] names = Extensions.Contains(Path.GetExtension(command), StringComparer.OrdinalIgnoreCase)
            ? [command]
            : [.. Extensions.Select(extension => command + extension)];
        return directories.SelectMany(directory => names.Select(name => Path.Combine(directory.Trim('"'), name)))
            .Where(File.Exists).Select(Path.GetFullPath).FirstOrDefault();
    }

    // Windows cannot replace an open file, or rename a directory that contains an open file. Virus scanners and the
    // search indexer open new files briefly.
    private static void Rename(Action rename)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                rename();
                return;
            }
            catch (Exception e) when (e.HResult is AccessDenied or SharingViolation && tries < MaxRenameTries)
            {
                Thread.Sleep(RenamePause);
            }
        }
    }

    [LibraryImport("kernel32", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeHandle file);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool TerminateProcess(nint process, int exitCode);
}
