namespace Sched.Sdk;

/// <summary>
/// A group of jobs with the same type, queue and error. Errors that differ only in quoted values, numbers, IDs and
/// addresses count as the same error.
/// </summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
public sealed class JobErrors(V1.ErrorGroup message)
{
    /// <summary>The raw protobuf message, including fields unknown to this version.</summary>
    public V1.ErrorGroup Proto { get; } = message;

    /// <summary>Identifies the error in <see cref="JobFilter.Fingerprint"/>.</summary>
    public string Fingerprint => Proto.Fingerprint;

    /// <summary>The jobs' type.</summary>
    public string Type => Proto.Type;

    /// <summary>The jobs' queue.</summary>
    public string Queue => Proto.Queue;

    /// <summary>The headline of the newest error: see <see cref="ErrorText.Headline"/>.</summary>
    public string Error => Proto.Error;

    /// <summary>The number of jobs.</summary>
    public long Count => Proto.Count;

    /// <summary>The number of jobs whose <see cref="JobInfo.HasFailedPermanently"/> is true.</summary>
    public long FailedPermanently => Proto.FailedPermanently;

    /// <summary>When the first of these jobs failed.</summary>
    public DateTimeOffset? FirstAt => Messages.ToTime(Proto.FirstAt);

    /// <summary>When the last of these jobs failed.</summary>
    public DateTimeOffset? LastAt => Messages.ToTime(Proto.LastAt);

    /// <summary>
    /// Job counts by state: <see cref="JobState.Dead"/>, <see cref="JobState.Unknown"/>, or an unfinished state for
    /// retrying jobs.
    /// </summary>
    public IReadOnlyDictionary<JobState, long> States { get; } = message.States.ToDictionary(
        static state => (JobState)state.State, static state => state.Count);

    /// <summary>
    /// The earliest time at which this group's retrying jobs could start their final attempt; null if no job is
    /// retrying.
    /// </summary>
    public DateTimeOffset? LastAttemptAt => Messages.ToTime(Proto.LastAttemptAt);

    /// <summary>The ID of the job that failed last.</summary>
    public string JobId => Proto.Job;

    /// <summary>The schedule of the job that failed last; empty if it was submitted directly.</summary>
    public string Schedule => Proto.Schedule;

    /// <summary>The scheduled fire time of the job that failed last, if <see cref="Schedule"/> is set.</summary>
    public DateTimeOffset? ScheduledFireTime => Messages.ToTime(Proto.ScheduledFireTime);

    /// <summary>The names of up to ten other schedules whose jobs failed with this error.</summary>
    public IReadOnlyList<string> OtherSchedules => Proto.OtherSchedules;

    /// <summary>Up to ten fairness keys of these jobs.</summary>
    public IReadOnlyList<string> Keys => Proto.Keys;
}
