using Sched.Engine;

namespace Sched.Server.Alerts;

/// <summary>An alert condition detected by a check.</summary>
/// <param name="Key">
/// Identifies the alert by its kind and by the queue, schedule, job type or worker that it is about.
/// </param>
/// <param name="AffectedJobCount">The number of affected jobs.</param>
internal sealed record DetectedAlert(AlertKey Key, long AffectedJobCount)
{
    /// <summary>The key, with its object truncated to the length that the engine stores.</summary>
    public AlertKey Key { get; } =
        Key with { SubjectName = ErrorFingerprinter.Truncate(Key.SubjectName, Limits.MaxJobIdChars) };

    /// <summary>
    /// If true, this result keeps an existing alert firing but never fires a new one. Used, for example, when another
    /// alert has the same cause.
    /// </summary>
    public bool OnlyKeepsFiring { get; init; }

    /// <summary>When the condition started; 0 to use the time of first detection.</summary>
    public long SinceMs { get; init; }

    /// <summary>
    /// Looks up the alert's cause. This reads the store, so it is called only when the alert is about to be written to
    /// the log.
    /// </summary>
    public Func<Task<AlertCause>> LookUpCause { get; init; } = static () => Task.FromResult(default(AlertCause));
}

/// <summary>The cause of an alert.</summary>
/// <param name="Text">The details, such as the last job's error; null if there are none.</param>
/// <param name="RetriesEndMs">When automatic retries end; 0 if the jobs are not retried.</param>
internal readonly record struct AlertCause(string? Text, long RetriesEndMs = 0);
