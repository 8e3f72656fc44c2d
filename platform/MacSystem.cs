using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Sched.Platform;

/// <summary>macOS.</summary>
[SupportedOSPlatform("macos")]
internal sealed partial class MacSystem() : PosixSystem(MonotonicRawClock, WouldBlock)
{
    private const int MonotonicRawClock = 4;
    private const int WouldBlock = 35;
    private const int InvalidArgument = 22;
    private const int InappropriateControl = 25;
    private const int NotSupported = 45;
    private const int OpenForReadingCloseOnExec = 0x1000000;
    private const int FullSync = 51;

    public override string Name => "macOS";

    // Plain fsync leaves the bytes in the drive's cache, so it serves only file systems that lack F_FULLFSYNC.
    public override int Sync(SafeHandle file) => ErrorOf(Control(DescriptorOf(file), FullSync)) switch
    {
        NotSupported or InappropriateControl or InvalidArgument => ErrorOf(Fsync(DescriptorOf(file))),
        var error => error,
    };

    public override SafeHandle OpenForSync(string path) => HandleOf(Open(path, OpenForReadingCloseOnExec), path);

    // open and fcntl are variadic. On arm64 their optional arguments go on the stack, which P/Invoke cannot do, so
    // only the fixed arguments are declared.
    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(int descriptor, int command);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(int descriptor);
}
