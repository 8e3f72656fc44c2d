namespace Sched.Cli.Import;

internal sealed record ImportOptions
{
    /// <summary>
    /// Name of the set that the schedules belong to. <c>apply --prune</c> deletes only schedules of the same set.
    /// </summary>
    public required string Set { get; init; }

    /// <summary>
    /// The host name for a crontab, or the cluster name for Kubernetes CronJobs; empty if unspecified. It prefixes
    /// schedule and queue names, so that the same command on two hosts becomes two schedules.
    /// </summary>
    public string Host { get; init; } = "";

    /// <summary>Owner of the crontab; empty if each entry names a user.</summary>
    public string User { get; init; } = "";

    /// <summary>The default time zone for entries; null without <c>--timezone</c>.</summary>
    public string? Zone { get; init; }

    /// <summary>The cron that has run the crontab.</summary>
    public CronDaemon Daemon { get; init; }

    /// <summary>Whether to use Sched's default policies instead of the source's.</summary>
    public bool IsModern { get; init; }

    /// <summary>Whether CronJobs become commands for a shell worker instead of Kubernetes Jobs.</summary>
    public bool AsCommands { get; init; }

    /// <summary>True for a system crontab, whose entries name a user.</summary>
    public bool IsSystem { get; init; }
}

/// <summary>
/// Thrown when a crontab line or CronJob cannot be converted to a schedule. The import continues with the next entry.
/// </summary>
internal sealed class RejectedEntryException(string message) : Exception(message);
