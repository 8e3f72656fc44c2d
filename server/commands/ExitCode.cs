using Sched.Engine;

namespace Sched.Server.Commands;

/// <summary>The exit codes that all commands share.</summary>
internal static class ExitCode
{
    public const int Failed = 1;

    /// <summary>The arguments or settings are invalid.</summary>
    public const int UsageError = 2;

    /// <summary><c>schedd verify</c> has found a problem from which the node recovers when it starts.</summary>
    public const int Recoverable = 3;

    /// <summary>The exit code of a command that an error has ended.</summary>
    public static int Of(Exception error) =>
        error is UnsupportedFormatException ? UnsupportedFormatException.ExitCode : Failed;
}
