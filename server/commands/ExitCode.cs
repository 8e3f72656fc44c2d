namespace Sched.Server.Commands;

/// <summary>The exit codes that all commands share.</summary>
internal static class ExitCode
{
    public const int Failed = 1;

    /// <summary>The arguments or settings are invalid.</summary>
    public const int UsageError = 2;
}
