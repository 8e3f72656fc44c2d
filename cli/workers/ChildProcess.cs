using System.ComponentModel;
using Sched.Platform;
using Sched.Sdk;

namespace Sched.Cli.Workers;

/// <summary>Runs a job's command, forwards its output, and stops it together with its children.</summary>
internal sealed class ChildProcess : IDisposable
{
    private const int ChunkBytes = 4_096;
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ChildOutputTimeout = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan OutputTimeout = TimeSpan.FromSeconds(3);

    private readonly IProcessTree _tree;
    private readonly Stream _input;
    private readonly Task _reading;
    private readonly JobContext _job;

    private ChildProcess(
        IReadOnlyList<string> command,
        IReadOnlyDictionary<string, string> environment,
        CommandOptions rules,
        JobContext job)
    {
        _job = job;
        var name = rules.NamesJobs ? job.Id : null;
        _tree = HostSystem.Current.Start(command, environment);
        _input = _tree.Input;
        _reading = Task.WhenAll(
            ReadOutputAsync(_tree.Output, new OutputLines(rules.Out, name), isError: false),
            ReadOutputAsync(_tree.ErrorOutput, new OutputLines(rules.Error, name), isError: true));
        Ended = Task.Factory.StartNew(
            _tree.WaitForExit,
            CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.DenyChildAttach,
            TaskScheduler.Default);
    }

    /// <summary>The exit code, or 128 plus the number of the signal that killed the command.</summary>
    public Task<int> Ended { get; }

    /// <summary>The last part of the command's output.</summary>
    public OutputTail Tail { get; } = new();

    /// <summary>Whether the output has been read to its end.</summary>
    public bool IsOutputComplete => _reading.IsCompleted;

    /// <summary>Starts a command. Returns null, and the reason, if it cannot be started.</summary>
    public static ChildProcess? TryStart(
        IReadOnlyList<string> command,
        IReadOnlyDictionary<string, string> environment,
        CommandOptions rules,
        JobContext job,
        out string whyNot)
    {
        try
        {
            whyNot = "";
            return new ChildProcess(command, environment, rules, job);
        }
        catch (Win32Exception error)
        {
            whyNot = error.Message.TrimEnd('.') + ".";
            return null;
        }
    }

    /// <summary>Writes the command's standard input and closes it.</summary>
    public async Task FeedAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await using (_input)
            {
                await _input.WriteAsync(bytes);
            }
        }
        catch (IOException)
        {
            // The command has closed its standard input without reading all of it, which is allowed.
        }
    }

    /// <summary>
    /// Stops the command and its children: first by a request, and by force after <paramref name="grace"/>.
    /// Children must not survive, because the job may soon run elsewhere.
    /// </summary>
    public async Task EndAsync(TimeSpan grace)
    {
        using var timeout = new CancellationTokenSource(grace);
        _tree.RequestStop();
        while (_tree.IsRunning && !timeout.IsCancellationRequested)
        {
            await Task.Delay(Look);
        }

        _tree.Kill();
    }

    /// <summary>
    /// Waits for the remaining output, which may be the job's result. The wait is short if a child is still running,
    /// and always bounded, because a child that has left the process tree can keep the pipes open.
    /// </summary>
    public async Task DrainOutputAsync()
    {
        if (await Task.WhenAny(_reading, Task.Delay(ChildOutputTimeout)) != _reading && !_tree.IsRunning)
        {
            await Task.WhenAny(_reading, Task.Delay(OutputTimeout - ChildOutputTimeout));
        }
    }

    public void Dispose()
    {
        _input.Dispose();
        _tree.Dispose();
    }

    // Reads until all processes that hold the pipe have closed it.
    private async Task ReadOutputAsync(Stream from, OutputLines to, bool isError)
    {
        await using (from)
        {
            var chunk = new byte[ChunkBytes];
            while (await from.ReadAsync(chunk) is > 0 and var count)
            {
                Tail.Add(chunk.AsSpan(0, count), isError);
                _job.Print(chunk.AsSpan(0, count));
                await to.AddAsync(chunk.AsMemory(0, count));
            }

            await to.EndAsync();
        }
    }
}
