namespace Sched.Platform;

/// <summary>
/// A command and its descendants, in their own process group. Ctrl-C at the terminal does not reach them, so their
/// parent decides when they stop. The caller disposes the three streams; disposing the tree stops no process.
/// </summary>
public interface IProcessTree : IDisposable
{
    /// <summary>The command's standard input.</summary>
    Stream Input { get; }

    /// <summary>The command's standard output.</summary>
    Stream Output { get; }

    /// <summary>The command's standard error.</summary>
    Stream ErrorOutput { get; }

    /// <summary>Whether the command or one of its descendants is still running.</summary>
    bool IsRunning { get; }

    /// <summary>Blocks until the command exits, and returns its exit code. Call it only once.</summary>
    int WaitForExit();

    /// <summary>Asks all processes to exit, with SIGTERM or, on Windows, Ctrl-Break.</summary>
    void RequestStop();

    /// <summary>Kills all processes.</summary>
    void Kill();
}
