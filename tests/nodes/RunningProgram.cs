using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace Sched.Tests.Nodes;

/// <summary>A process's exit code and output.</summary>
internal sealed record ProcessResult(int ExitCode, string Out, string Error)
{
    public string Text => Out + Error;
}

/// <summary>Linux signal numbers.</summary>
internal enum UnixSignal
{
    Interrupt = 2,
    Quit = 3,
    Kill = 9,
    User2 = 12,
    Terminate = 15,
    Continue = 18,
    Stop = 19,
}

/// <summary>
/// A child process that is killed on disposal if it is still running. Its output can be read live or redirected to a
/// file.
/// </summary>
internal sealed partial class RunningProgram : IDisposable
{
    // A shell script that redirects output to the log file and then execs the program. The PID stays the same, so
    // signals reach the program.
    private const string BecomeProgram = "exec \"$@\" >>\"$0\" 2>&1";

    private const int FileSizeLimit = 1;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly Process _process;
    private readonly Lock _input = new();
    private readonly StringBuilder _said = new();
    private readonly StringBuilder _hasWarned = new();

    // The callers that are waiting for specific output. This list also serves as the lock for the captured output,
    // which is written from both stdout and stderr.
    private readonly List<(Func<string, bool> Condition, TaskCompletionSource Met)> _awaited = [];

    /// <param name="environment">Variables to set, or to remove if their value is null.</param>
    public RunningProgram(
        string program, IEnumerable<string> arguments, string endpoints = "", string? directory = null,
        params IEnumerable<(string Name, string? Value)> environment)
        : this(Captured(program, arguments, endpoints, directory, environment)) => _process.StandardInput.Close();

    private RunningProgram(ProcessStartInfo start, Action<string?>? takeLine = null)
    {
        _process = Process.Start(start)!;
        if (start.RedirectStandardOutput)
        {
            takeLine ??= line => Hear(_said, line);
            _process.OutputDataReceived += (_, line) => takeLine(line.Data);
            _process.ErrorDataReceived += (_, line) => Hear(_hasWarned, line.Data);
            _process.BeginOutputReadLine();
            _process.BeginErrorReadLine();
        }
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    public int ExitCode => _process.ExitCode;

    /// <summary>All output so far: stdout, then stderr.</summary>
    public string Text
    {
        get
        {
            lock (_awaited)
            {
                return $"{_said}{_hasWarned}";
            }
        }
    }

    /// <summary>
    /// Starts a program with its output appended to a file, because a full pipe would block it. Its standard input
    /// stays open until <see cref="EndInputAsync"/>.
    /// </summary>
    public static RunningProgram WithLog(string log, string program, params IEnumerable<string> arguments) =>
        new(new ProcessStartInfo("/bin/sh", ["-c", BecomeProgram, log, program, .. arguments])
        {
            RedirectStandardInput = true,
        });

    /// <summary>Starts a program whose standard input stays open for <see cref="WriteLine"/>.</summary>
    public static RunningProgram WithInput(
        string program, IEnumerable<string> arguments, string endpoints, string directory) =>
        new(Captured(program, arguments, endpoints, directory, []));

    /// <summary>Like <see cref="WithInput"/>, but passes on each line of output instead of keeping it.</summary>
    public static RunningProgram WithLines(
        string program, IEnumerable<string> arguments, string endpoints, string directory, Action<string> takeLine) =>
        new(Captured(program, arguments, endpoints, directory, []), line => takeLine(line ?? ""));

    /// <summary>The IDs of a process and of its children.</summary>
    public static int[] TreeOf(int process)
    {
        return [process, .. Directory.GetDirectories("/proc").Select(IdIfChild).OfType<int>()];

        // The parent's ID is the second field after the command, which is in parentheses.
        int? IdIfChild(string directory)
        {
            try
            {
                return int.TryParse(Path.GetFileName(directory), out var id)
                    && File.ReadAllText($"{directory}/stat").Split(')')[^1].Split(' ')[2] == $"{process}" ? id : null;
            }
            catch (IOException)
            {
                // The process has exited.
                return null;
            }
        }
    }

    /// <summary>Returns the stacks of the .NET processes in a process tree. Each pauses for its dump.</summary>
    public static async Task<string> DumpStacksAsync(int process)
    {
        using var stacks = new RunningProgram(Path.Combine(Checkout.Root, "tests", "stacks"), [$"{process}"]);
        await stacks.ExitAsync(CancellationToken.None);
        return stacks.Text;
    }

    public void WriteLine(string line)
    {
        lock (_input)
        {
            _process.StandardInput.WriteLine(line);
        }
    }

    public bool HasPrinted(string text) => Text.Contains(text, StringComparison.Ordinal);

    /// <summary>Waits until the program has written this text to stdout or stderr.</summary>
    public Task WaitForOutputAsync(string text) =>
        WaitForOutputAsync(output => output.Contains(text, StringComparison.Ordinal), text);

    /// <summary>True if the program has logged this event with all the given values in its message.</summary>
    public bool HasLogged(LogEvent logEvent, params string[] values) => logEvent.IsIn(Text, values);

    /// <summary>Waits until the program has logged this event with all the given values in its message.</summary>
    public Task LogsAsync(LogEvent logEvent, params string[] values) =>
        WaitForOutputAsync(output => logEvent.IsIn(output, values), string.Join(' ', [$"{logEvent}", .. values]));

    /// <summary>Waits until a single line of output contains all the given values.</summary>
    public Task PrintsAsync(params string[] values) =>
        WaitForOutputAsync(output => MessageData.HasLine(output, values), string.Join(' ', values));

    /// <summary>Waits until the output meets a condition. Throws if the program exits or two minutes pass.</summary>
    public async Task WaitForOutputAsync(Func<string, bool> condition, string description)
    {
        var awaited = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_awaited)
        {
            if (condition(Text))
            {
                return;
            }

            _awaited.Add((condition, awaited));
        }

        using var timeout = new CancellationTokenSource(Timeout);
        var ended = _process.WaitForExitAsync(timeout.Token);
        if (await Task.WhenAny(awaited.Task, ended) == ended && !awaited.Task.IsCompleted)
        {
            throw new InvalidOperationException(
                $"The process did not print '{description}'. Output:\n{Text}{await DumpStacksAsync()}");
        }
    }

    /// <summary>Waits for this text in the output, and returns the rest of its line.</summary>
    public async Task<string> WaitForOutputAfterAsync(string text)
    {
        await WaitForOutputAsync(text);
        var said = Text;
        var start = said.IndexOf(text, StringComparison.Ordinal) + text.Length;
        return said[start..said.IndexOf('\n', start)];
    }

    /// <summary>Waits for exit, by default up to two minutes. The output is then complete.</summary>
    public async Task<ProcessResult> EndAsync(TimeSpan? limit = null)
    {
        using var timeout = new CancellationTokenSource(limit ?? Timeout);
        try
        {
            await ExitAsync(timeout.Token);
        }
        catch (OperationCanceledException e)
        {
            throw new TimeoutException($"The process did not exit. Output:\n{Text}{await DumpStacksAsync()}", e);
        }

        return new ProcessResult(ExitCode, _said.ToString(), _hasWarned.ToString());
    }

    /// <summary>Waits for exit with no timeout.</summary>
    public Task ExitAsync(CancellationToken cancellation) => _process.WaitForExitAsync(cancellation);

    /// <summary>Closes standard input, which makes some programs stop, and waits for exit.</summary>
    public async Task EndInputAsync(TimeSpan timeout)
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync().WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Sends a signal to the process. Does nothing if the process has exited, because its PID may have been reused.
    /// </summary>
    public void Signal(UnixSignal signal)
    {
        if (!HasExited)
        {
            _ = Send(Id, (int)signal);
        }
    }

    /// <summary>Sends a signal to the process and its children, as when their machine is suspended.</summary>
    public void SignalTree(UnixSignal signal) =>
        Array.ForEach(HasExited ? [] : TreeOf(Id), id => _ = Send(id, (int)signal));

    /// <summary>Sends SIGKILL and waits for exit.</summary>
    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    /// <summary>Sends SIGKILL and waits for exit asynchronously.</summary>
    public Task KillAsync()
    {
        _process.Kill();
        return EndAsync();
    }

    /// <summary>Limits the program's file size. Writes beyond the limit fail.</summary>
    public void LimitFileSize(ulong bytes)
    {
        var limit = new ResourceLimit { Soft = bytes, Hard = bytes };
        if (SetLimit(Id, FileSizeLimit, in limit, 0) != 0)
        {
            throw new InvalidOperationException($"prlimit failed: error {Marshal.GetLastPInvokeError()}.");
        }
    }

    public void Dispose()
    {
        if (!HasExited)
        {
            // Without a timeout, the wait would include the end of the output, which an orphan may hold open.
            _process.Kill(entireProcessTree: true);
            _process.WaitForExit(Timeout);
        }

        _process.Dispose();
    }

    private static ProcessStartInfo Captured(
        string program, IEnumerable<string> arguments, string endpoints, string? directory,
        IEnumerable<(string Name, string? Value)> environment)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            WorkingDirectory = directory ?? "",
            Environment = { ["SCHED_ENDPOINTS"] = endpoints },
        };
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        return start;
    }

    private Task<string> DumpStacksAsync() => HasExited ? Task.FromResult("") : DumpStacksAsync(Id);

    private void Hear(StringBuilder heard, string? line)
    {
        if (line is null)
        {
            return;
        }

        lock (_awaited)
        {
            heard.Append(line).Append('\n');
            foreach (var (condition, met) in _awaited)
            {
                if (!met.Task.IsCompleted && condition(Text))
                {
                    met.TrySetResult();
                }
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Send(int process, int signal);

    [LibraryImport("libc", EntryPoint = "prlimit", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetLimit(int process, int resource, in ResourceLimit limit, nint old);

    [StructLayout(LayoutKind.Sequential)]
    private struct ResourceLimit
    {
        public ulong Soft;
        public ulong Hard;
    }
}
