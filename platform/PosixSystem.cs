using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Sched.Platform;

/// <summary>The operations that Linux and macOS share. Their numeric constants differ.</summary>
/// <param name="bootClock">The ID of the monotonic clock that runs during suspension.</param>
/// <param name="wouldBlock">The value of EWOULDBLOCK.</param>
[UnsupportedOSPlatform("windows")]
internal abstract partial class PosixSystem(int bootClock, int wouldBlock) : HostSystem
{
    private const long NanosecondsPerSecond = 1_000_000_000;
    private const int OthersNothing = 0b000_111_111;
    private const PosixSignal FileSizeExceeded = (PosixSignal)25;

    private const UnixFileMode Execute =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public override long ReadBootClockNs() => ClockGetTime(bootClock, out var time) == 0
        ? (time.Seconds * NanosecondsPerSecond) + time.Nanoseconds
        : throw new InvalidOperationException("This system has no clock that runs during suspension.");

    public override bool IsLockConflict(IOException exception) => exception.HResult == wouldBlock;

    // Uses realpath, because File.ResolveLinkTarget resolves '..' lexically, which is wrong under a symlinked
    // directory.
    public override string ResolveLink(string path) =>
        RealPath(path, 0) ?? throw new IOException($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");

    public override void RestrictNewFiles() => _ = SetMask(OthersNothing);

    public override IDisposable IgnoreFileSizeSignal() =>
        PosixSignalRegistration.Create(FileSizeExceeded, static signal => signal.Cancel = true);

    public override void ExitNow(int code) => Exit(code);

    public override string? WhyCannotStart(string command, string? searchPath)
    {
        if (!command.Contains('/', StringComparison.Ordinal))
        {
            return (searchPath ?? "").Split(':').Any(directory => MayRun(Path.Combine(directory, command)))
                ? null
                : "it is not on the PATH.";
        }

        return !File.Exists(command) ? "there is no such file."
            : !MayRun(command) ? "the file is not executable (chmod +x)."
            : null;
    }

    public override string? WhyCannotRunAs(string user) =>
        user.Length == 0 || FindUser(user) == 0 ? $"this machine has no user '{user}'." : null;

    public override IProcessTree Start(
        IReadOnlyList<string> command, IReadOnlyDictionary<string, string> environment) =>
        new PosixProcessTree(command, environment);

    public override int? SignalOf(int exitCode) =>
        exitCode > PosixProcess.SignalBase ? exitCode - PosixProcess.SignalBase : null;

    protected static int DescriptorOf(SafeHandle file) => (int)file.DangerousGetHandle();

    protected static int ErrorOf(int result) => result < 0 ? Marshal.GetLastPInvokeError() : 0;

    protected static SafeFileHandle HandleOf(int descriptor, string path) => descriptor >= 0
        ? new SafeFileHandle(descriptor, ownsHandle: true)
        : throw new IOException($"Cannot open '{path}': error {Marshal.GetLastPInvokeError()}.");

    private static bool MayRun(string file) => File.Exists(file) && (File.GetUnixFileMode(file) & Execute) != 0;

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, out TimeSpec time);

    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial string? RealPath(string path, nint buffer);

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial int SetMask(int mask);

    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);

    [LibraryImport("libc", EntryPoint = "getpwnam", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint FindUser(string name);

    [StructLayout(LayoutKind.Sequential)]
    private struct TimeSpec
    {
        public long Seconds;
        public long Nanoseconds;
    }
}
