namespace Sched.Engine;

/// <summary>Job counters of a queue or namespace.</summary>
public record struct WorkCounts
{
    /// <summary>The number of leases granted. Each retry counts as another start.</summary>
    public long StartedAttempts { get; internal set; }

    public long Succeeded { get; internal set; }

    /// <summary>The number of failed attempts, including those that were retried.</summary>
    public long FailedAttempts { get; internal set; }

    /// <summary>The number of jobs that failed permanently, ending in the Dead or Unknown state.</summary>
    public long Dead { get; internal set; }

    public long Expired { get; internal set; }

    internal void Add(in WorkCounts more)
    {
        StartedAttempts += more.StartedAttempts;
        Succeeded += more.Succeeded;
        FailedAttempts += more.FailedAttempts;
        Dead += more.Dead;
        Expired += more.Expired;
    }

    internal readonly WorkCounts Subtract(in WorkCounts earlier) => new()
    {
        StartedAttempts = StartedAttempts - earlier.StartedAttempts,
        Succeeded = Succeeded - earlier.Succeeded,
        FailedAttempts = FailedAttempts - earlier.FailedAttempts,
        Dead = Dead - earlier.Dead,
        Expired = Expired - earlier.Expired,
    };
}
