namespace Sched.Sdk;

/// <summary>A schedule and its current state.</summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
public sealed class ScheduleInfo(V1.Schedule message)
{
    /// <summary>The raw protobuf message, including fields unknown to this version.</summary>
    public V1.Schedule Proto { get; } = message;

    /// <summary>
    /// The schedule's definition, with its <see cref="ScheduleRequest.Etag"/>. You can modify it and pass it to
    /// PutAsync.
    /// </summary>
    public ScheduleRequest Request { get; } = ScheduleRequest.Of(message.Spec, message.Etag);

    /// <summary>
    /// True if <see cref="Request"/> lacks a payload that the caller's role may not read. Putting it would erase that
    /// payload.
    /// </summary>
    public bool IsRedacted => Proto.Redacted;

    /// <summary>The schedule's name.</summary>
    public string Name => Request.Name;

    /// <summary>The version of the definition.</summary>
    public string Etag => Request.Etag;

    /// <summary>The schedule's namespace.</summary>
    public string Namespace => Proto.Namespace;

    /// <summary>The schedule's state.</summary>
    public ScheduleState State => (ScheduleState)Proto.State;

    /// <summary>Why the schedule is paused; empty if no note was given.</summary>
    public string PauseNote => Proto.PauseNote;

    /// <summary>
    /// True if the schedule is paused because its application no longer declares it. It resumes when it is declared
    /// again.
    /// </summary>
    public bool IsPausedBySet => Proto.PausedBySet;

    /// <summary>The application build that wrote the definition; empty if another caller wrote it.</summary>
    public string Build => Proto.Spec.Build;

    /// <summary>
    /// Up to ten upcoming occurrences. List results include only one or two, without the local time and reason.
    /// </summary>
    public IReadOnlyList<UpcomingOccurrence> Next { get; } = Messages.ToNext(message.Next);

    /// <summary>The IDs of the schedule's unfinished jobs, oldest first.</summary>
    public IReadOnlyList<string> Running => Proto.Running;

    /// <summary>The number of occurrences that the overlap policy has buffered until an active run finishes.</summary>
    public int Waiting => Proto.Waiting;

    /// <summary>When a run last succeeded; null if none has.</summary>
    public DateTimeOffset? LastSuccess => Messages.ToTime(Proto.LastSuccess);

    /// <summary>When a run last failed permanently; null if none has.</summary>
    public DateTimeOffset? LastFailure => Messages.ToTime(Proto.LastFailure);

    /// <summary>True if the last finished run failed.</summary>
    public bool HasLastRunFailed => Proto.LastRunFailed;

    /// <summary>How long a successful run usually takes; null if none has succeeded lately.</summary>
    public TimeSpan? TypicalDuration => Proto.TypicalDuration?.ToTimeSpan();

    /// <summary>
    /// When the schedule became late according to <see cref="SchedulePolicy.LateAfter"/>; null if it is not late.
    /// </summary>
    public DateTimeOffset? LateSince => Messages.ToTime(Proto.LateSince);

    /// <summary>How many more runs the schedule may start; null for no limit.</summary>
    public int? RunsLeft => Messages.ToLimit(Proto.RunsLeft);

    /// <summary>The outcomes of the last occurrences, newest first, up to 20 entries.</summary>
    public IReadOnlyList<OccurrenceRecord> RecentRuns { get; } =
        [.. message.RecentRuns.Select(static line => new OccurrenceRecord(line))];

    /// <summary>The number of occurrences by outcome since the schedule was created.</summary>
    public IReadOnlyDictionary<OccurrenceOutcome, long> Totals { get; } = message.Totals.ToDictionary(
        static total => (OccurrenceOutcome)total.Outcome, static total => total.Count);

    /// <summary>
    /// Daily summaries for the last year, oldest first. Days without an occurrence are omitted. Not set in list
    /// results.
    /// </summary>
    public IReadOnlyList<ScheduleDay> Days { get; } = [.. message.Days.Select(Messages.ToDay)];

    /// <summary>
    /// A human-readable description of when it fires: <c>every day at 02:30, Europe/Berlin</c>. A rule with no short,
    /// exact description is shown verbatim.
    /// </summary>
    public string Description => Proto.Description;

    /// <summary>True if this schedule was created by <see cref="ScheduleClient.BackfillAsync"/>.</summary>
    public bool IsBackfill => Proto.IsBackfill;

    /// <summary>The cluster revision that was read. It increases with every change.</summary>
    public long Revision => Proto.Revision;
}

/// <summary>The state of a schedule.</summary>
public enum ScheduleState
{
    /// <summary>The schedule starts runs.</summary>
    Active = 1,

    /// <summary>The schedule was paused, by a call or because too many of its runs failed.</summary>
    Paused = 2,

    /// <summary>The schedule has no more occurrences.</summary>
    Completed = 3,
}

/// <summary>A future occurrence of a schedule.</summary>
/// <param name="ScheduledFireTime">The scheduled fire time, which identifies the occurrence.</param>
/// <param name="Due">When the run is due, including any <see cref="SchedulePolicy.Jitter"/>.</param>
/// <param name="Local">The scheduled fire time in the schedule's time zone, with its offset from UTC.</param>
/// <param name="Reason">
/// Why the occurrence exists: <c>match</c>, or how a DST transition was handled: <c>gap_next_valid</c>,
/// <c>gap_shifted</c>, <c>overlap_first</c> or <c>overlap_second</c>.
/// </param>
public sealed record UpcomingOccurrence(
    DateTimeOffset ScheduledFireTime, DateTimeOffset Due, string Local, string Reason);

/// <summary>The outcome of one occurrence, or of several successive occurrences with the same outcome.</summary>
/// <param name="message">The response message. Do not modify it afterwards.</param>
public sealed class OccurrenceRecord(V1.OccurrenceRecord message)
{
    /// <summary>The outcome.</summary>
    public OccurrenceOutcome Outcome => (OccurrenceOutcome)message.Outcome;

    /// <summary>The scheduled fire time of the first occurrence.</summary>
    public DateTimeOffset First => Messages.ToTime(message.First) ?? default;

    /// <summary>The scheduled fire time of the last occurrence.</summary>
    public DateTimeOffset Last => Messages.ToTime(message.Last) ?? default;

    /// <summary>The number of occurrences.</summary>
    public int Count => message.Count;

    /// <summary>True if <see cref="Count"/> is only a lower bound.</summary>
    public bool IsAtLeast => message.IsAtLeast;

    /// <summary>The ID of the job that the occurrence submitted; empty if it submitted none.</summary>
    public string JobId => message.JobId;

    /// <summary>The job's final state; null while it is unfinished, or if there is no job.</summary>
    public JobState? State => message.State == 0 ? null : (JobState)message.State;

    /// <summary>How long the handler ran; null if the job was not leased when it finished.</summary>
    public TimeSpan? RunTime => message.RunTime?.ToTimeSpan();

    /// <summary>The job's error. List results include it only for the last failure.</summary>
    public string Error => message.Error;
}

/// <summary>A schedule's summary for one day.</summary>
/// <param name="Date">The date in the schedule's time zone. A run counts for the day on which it was due.</param>
/// <param name="Worst">The worst outcome of the day; null while no run has finished.</param>
/// <param name="Runs">The number of runs started, capped at 4095.</param>
/// <param name="LongestRun">The longest handler run time; null if no run has finished.</param>
public sealed record ScheduleDay(DateOnly Date, DayOutcome? Worst, int Runs, TimeSpan? LongestRun);

/// <summary>The outcome of a day's occurrences, ordered from best to worst.</summary>
public enum DayOutcome
{
    /// <summary>All runs have succeeded.</summary>
    Succeeded = 1,

    /// <summary>A run started late, after an outage.</summary>
    Late = 2,

    /// <summary>An occurrence was skipped because the schedule was paused.</summary>
    Paused = 3,

    /// <summary>An occurrence was skipped because another run was still active.</summary>
    Skipped = 4,

    /// <summary>A run was cancelled.</summary>
    Cancelled = 5,

    /// <summary>An occurrence was missed during an outage and skipped by the misfire policy.</summary>
    Missed = 6,

    /// <summary>A run could not start in time.</summary>
    Expired = 7,

    /// <summary>The outcome of an at-most-once run is unknown.</summary>
    Unknown = 8,

    /// <summary>A run has failed permanently.</summary>
    Dead = 9,
}

/// <summary>The outcome of an occurrence. Each occurrence has exactly one.</summary>
public enum OccurrenceOutcome
{
    /// <summary>The occurrence started a run on time.</summary>
    Fired = 1,

    /// <summary>The occurrence started a run late, after an outage.</summary>
    FiredLate = 2,

    /// <summary>The occurrence was skipped because an earlier run had not finished.</summary>
    SkippedOverlap = 3,

    /// <summary>The occurrence was missed during an outage and skipped by the misfire policy.</summary>
    SkippedMisfire = 4,

    /// <summary>The occurrence was skipped because the schedule was paused.</summary>
    SkippedPaused = 5,

    /// <summary>
    /// The occurrence was buffered until an earlier run finished, but a later occurrence replaced it.
    /// </summary>
    DroppedBuffer = 6,

    /// <summary>The calendar moved the occurrence to the time of another one, and they started one run.</summary>
    Merged = 7,

    /// <summary>The occurrence was skipped because the namespace was above twice its job or byte quota.</summary>
    SkippedQuota = 8,
}
