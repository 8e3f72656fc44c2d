using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Sched.Platform;

/// <summary>A command in a job object, which also tracks descendants whose parent has exited.</summary>
[SupportedOSPlatform("windows")]
internal sealed partial class WindowsProcessTree : IProcessTree
{
    private const int ControlBreak = 1;
    private const int BasicAccountingInformation = 1;
    private const int KilledExitCode = 1;
    private const int Pipes = 3;

    // Protects the thread pool's minimum size.
    private static readonly Lock PoolLock = new();

    private readonly SafeWaitHandle _job;
    private readonly Process _process;

    public WindowsProcessTree(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string> environment)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            CreateNewProcessGroup = true,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        _job = CreateJobObjectW(0, 0);
        _process = _job.IsInvalid ? throw new Win32Exception() : Process.Start(start)!;

        // This fails if the command has already exited. Kill also finds a child that started before this call.
        _ = AssignProcessToJobObject(_job, _process.SafeHandle);
        ReserveThreads(Pipes);
    }

    public Stream Input => _process.StandardInput.BaseStream;

    public Stream Output => _process.StandardOutput.BaseStream;

    public Stream ErrorOutput => _process.StandardError.BaseStream;

    public bool IsRunning => !_process.HasExited
        || (QueryInformationJobObject(_job, BasicAccountingInformation, out var job, Marshal.SizeOf<Accounting>(), 0)
            && job.ActiveProcesses > 0);

    public int WaitForExit()
    {
        _process.WaitForExit();
        return _process.ExitCode;
    }

    // This has no effect without a console. The processes then run until they are killed.
    public void RequestStop() => _ = GenerateConsoleCtrlEvent(ControlBreak, _process.Id);

    public void Kill()
    {
        try
        {
            _process.Kill(entireProcessTree: true);
        }
        catch (Exception e) when (e is AggregateException or Win32Exception)
        {
            // A process that is already exiting cannot be killed.
        }

        _ = TerminateJobObject(_job, KilledExitCode);
    }

    public void Dispose()
    {
        if (!_job.IsClosed)
        {
            ReserveThreads(-Pipes);
            _job.Dispose();
            _process.Dispose();
        }
    }

    // The pipes of Process are synchronous on Windows, so each pending read or write blocks a pool thread. The pool
    // grows too slowly by itself, which would delay the worker's keep-alives.
    private static void ReserveThreads(int count)
    {
        lock (PoolLock)
        {
            ThreadPool.GetMinThreads(out var workers, out var completions);
            ThreadPool.SetMinThreads(workers + count, completions);
        }
    }

    [LibraryImport("kernel32", SetLastError = true)]
    private static partial SafeWaitHandle CreateJobObjectW(nint attributes, nint name);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool AssignProcessToJobObject(SafeHandle job, SafeHandle process);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool QueryInformationJobObject(
        SafeHandle job, int kind, out Accounting information, int bytes, nint returnedBytes);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool TerminateJobObject(SafeHandle job, int exitCode);

    [LibraryImport("kernel32")]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GenerateConsoleCtrlEvent(int controlEvent, int processGroup);

    /// <summary>The part of JOBOBJECT_BASIC_ACCOUNTING_INFORMATION that this class reads.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    private struct Accounting
    {
        [FieldOffset(40)]
        public int ActiveProcesses;
    }
}
