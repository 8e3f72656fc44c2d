using Sched.Sdk;

namespace Sched.Cli;

/// <summary>
/// Exit codes of the process. Scripts rely on them, so they never change. The help texts and
/// docs/reference/scripting.md list them.
/// </summary>
internal static class ExitCodes
{
    public const int Ok = 0;
    public const int Rejected = 1;
    public const int Usage = 2;
    public const int CannotStart = 3;
    public const int Unavailable = 4;
    public const int StillWaiting = 5;
    public const int Alert = 6;
    public const int Dead = 10;
    public const int Cancelled = 11;
    public const int Expired = 12;
    public const int Unknown = 13;
    public const int UnsupportedFormat = 72;
    public const int JobStopping = 75;
    public const int Interrupted = 130;

    public const string Text = """
          0    success
          1    rejected by the server
          2    invalid usage
          3    the worker's command cannot be started
          4    no node could serve the request in time; for 'cluster status': there is no leader
          5    job get --wait: not finished within --timeout or --attempts
          6    status: there are alerts; schedule check: it will not run;
               cluster status --ok-to-stop: the cluster would lose quorum;
               outbox status: a row is late or was rejected
          10   job get --wait: the job is DEAD; 11 CANCELLED; 12 EXPIRED; 13 UNKNOWN
               (schedule trigger --wait: the same as job get --wait --attempts 1)
          72   backup verify: the backup needs another version of Sched
          75   job save: the command must exit, because its job is being stopped
          130  interrupted
        """;

    /// <summary>The exit code of <c>job get --wait</c> for a final state.</summary>
    public static int Of(JobState state) => state switch
    {
        JobState.Dead => Dead,
        JobState.Cancelled => Cancelled,
        JobState.Expired => Expired,
        JobState.Unknown => Unknown,
        _ => Ok,
    };

    public static int Of(SchedException error) =>
        error.Code is ErrorCode.Unavailable or ErrorCode.DeadlineExceeded ? Unavailable : Rejected;
}
