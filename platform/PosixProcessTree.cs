using System.Diagnostics.CodeAnalysis;
using System.IO.Pipes;

namespace Sched.Platform;

/// <summary>A command in its own session and process group, which .NET's <c>Process</c> class cannot create.</summary>
internal sealed class PosixProcessTree : IProcessTree
{
    private const int OnlyAsk = 0;
    private const int KillSignal = 9;
    private const int TerminateSignal = 15;

    private readonly int _id;

    [SuppressMessage("Reliability", "CA2000", Justification = "The caller disposes the streams.")]
    public PosixProcessTree(IReadOnlyList<string> command, IReadOnlyDictionary<string, string> environment)
    {
        AnonymousPipeServerStream[] pipes = [new(PipeDirection.Out), new(PipeDirection.In), new(PipeDirection.In)];
        (Input, Output, ErrorOutput) = (pipes[0], pipes[1], pipes[2]);
        try
        {
            _id = PosixProcess.Spawn(command, environment, [.. pipes.Select(static pipe => pipe.ClientSafePipeHandle)]);
        }
        catch
        {
            Array.ForEach(pipes, static pipe => pipe.Dispose());
            throw;
        }
        finally
        {
            // Close this process's copies of the child's pipe ends. Otherwise the pipes would never reach EOF.
            Array.ForEach(pipes, static pipe => pipe.DisposeLocalCopyOfClientHandle());
        }
    }

    public Stream Input { get; }

    public Stream Output { get; }

    public Stream ErrorOutput { get; }

    public bool IsRunning => PosixProcess.TrySignalGroup(_id, OnlyAsk);

    public int WaitForExit() => PosixProcess.AwaitEnd(_id);

    public void RequestStop() => PosixProcess.TrySignalGroup(_id, TerminateSignal);

    public void Kill() => PosixProcess.TrySignalGroup(_id, KillSignal);

    public void Dispose()
    {
        // A process group needs no handle.
    }
}
