using Microsoft.Extensions.Logging;
using Sched.Engine;

namespace Sched.Raft;

/// <summary>
/// Terminates the process when the disk fails or an entry cannot be applied. Otherwise the node would remain leader or
/// follower without making progress.
/// </summary>
internal sealed partial class FailStop(Action<string, int> exit, ILogger logger)
{
    /// <summary>The exit code that requests a restart. No acknowledged data is lost.</summary>
    public const int RestartExitCode = 70;

    private int _hasFailed;

    /// <summary>Terminates the process. Later calls have no effect.</summary>
    public void TerminateProcess(Exception error)
    {
        if (Interlocked.Exchange(ref _hasFailed, 1) != 0)
        {
            return;
        }

        if (error is UnsupportedFormatException)
        {
            exit(error.Message, UnsupportedFormatException.ExitCode);
            return;
        }

        Log.Stopping(logger, RestartExitCode, error);
        exit("The replicated log is no longer usable.", RestartExitCode);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Critical, "The replicated log is no longer usable. Exiting with "
            + "exit code {Code}.")]
        public static partial void Stopping(ILogger logger, int code, Exception error);
    }
}
