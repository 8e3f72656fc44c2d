namespace Sched.Engine;

/// <summary>Creates or replaces schedules in one namespace.</summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Queues">
/// The names of the target queues. Each schedule's job refers to its queue by an index into this array.
/// </param>
/// <param name="Schedules">The schedules.</param>
public sealed record PutSchedules(string Namespace, string[] Queues, ScheduleSpec[] Schedules) : Command
{
    /// <summary>See <see cref="ChangeAuthor.RequestId"/>.</summary>
    public long Call { get; init; }

    public override int CountItems() => Schedules.Length;

    public override Command Slice(Range range)
    {
        var schedules = Schedules[range];
        var queues = DistinctQueues(schedules.Select(static schedule => schedule.Job.QueueIndex));
        foreach (ref var schedule in schedules.AsSpan())
        {
            var queue = Array.BinarySearch(queues, schedule.Job.QueueIndex);
            schedule = schedule with { Job = schedule.Job with { QueueIndex = queue } };
        }

        return this with { Schedules = schedules, Queues = Array.ConvertAll(queues, queue => Queues[queue]) };
    }

    internal override Result Apply(JobEngine engine) => engine.ScheduleHandler.Put(this);
}

/// <summary>Pauses, resumes or deletes schedules.</summary>
public sealed record ChangeSchedules(string Namespace, ReadOnlyMemory<byte>[] Names, ScheduleChange Change) : Command
{
    /// <summary>A human-readable reason for the pause. Empty keeps the existing note.</summary>
    public string Note { get; init; } = "";

    /// <summary>For a delete, one <see cref="UniqueRule.Version"/> for each name; empty for none.</summary>
    public long[] Versions { get; init; } = [];

    /// <summary>Whose versions these are: see <see cref="UniqueRule.Owner"/>.</summary>
    public long VersionOwner { get; init; }

    public bool IsDelete => Change is ScheduleChange.Delete or ScheduleChange.DeleteAndCancel;

    /// <summary>See <see cref="ChangeAuthor.RequestId"/>.</summary>
    public long Call { get; init; }

    public override int CountItems() => Names.Length;

    public override Command Slice(Range range) =>
        this with { Names = Names[range], Versions = Versions.Length == 0 ? [] : Versions[range] };

    internal override Result Apply(JobEngine engine) => engine.ScheduleHandler.ApplyChange(this);
}

/// <summary>
/// Reports that an application build is running and declares a schedule set. The result indicates whether this build
/// may change the set, which only the newest running build may do.
/// </summary>
/// <param name="Namespace">The namespace of the schedules.</param>
/// <param name="Set">The name of the set.</param>
/// <param name="Build">Identifies the build.</param>
public sealed record ClaimScheduleSet(string Namespace, string Set, string Build) : Command
{
    /// <summary>
    /// The ID of the caller claiming the schedule set; 0 if the caller may change all schedules. The first caller to
    /// claim a set becomes its owner.
    /// </summary>
    public long Owner { get; init; }

    /// <summary>
    /// A random number that identifies the reporting process. A build stops counting as running once all its processes
    /// have shut down.
    /// </summary>
    public long Process { get; init; }

    /// <summary>True if the process is shutting down.</summary>
    public bool IsStopping { get; init; }

    /// <summary>Opaque state that the server stores with the set. If empty, the stored state is kept.</summary>
    public long[] State { get; init; } = [];

    internal override Result Apply(JobEngine engine) => engine.State.AppBuilds.ClaimSet(this);
}

/// <summary>
/// Supplies upcoming schedule occurrences, computed by the leader. The engine does no calendar calculations; it only
/// checks that each <c>ScheduleStep</c> continues exactly where the previous one ended.
/// </summary>
public sealed record PlanOccurrences(ScheduleStep[] Steps) : Command
{
    /// <summary>
    /// The <see cref="ZoneFile.InstallCount"/> of the time zone data used to compute the occurrences.
    /// </summary>
    public int Zones { get; init; }

    public override int CountItems() => Steps.Length;

    public override Command Slice(Range range) => this with { Steps = Steps[range] };

    internal override Result Apply(JobEngine engine) => engine.OccurrencePlanHandler.ApplyPlan(this);
}

/// <summary>
/// Installs the time zone data that leaders use to compute schedule occurrences. The data is opaque to the engine.
/// After an installation, the leader replans all armed occurrences.
/// </summary>
public sealed record InstallTimeZoneData(string Version, ReadOnlyMemory<byte> Data) : Command
{
    /// <summary>Identifies the part in a multipart upload; null if <see cref="Data"/> holds the whole file.</summary>
    public ZonePart? Part { get; init; }

    public override int CountItems() => Data.Length;

    public override Command Slice(Range range)
    {
        var whole = Part ?? new ZonePart(Data.Length, 0, ContentHash.HashBytes(Data.Span));
        return this with { Data = Data[range], Part = whole with { Start = whole.Start + range.Start.Value } };
    }

    internal override Result Apply(JobEngine engine) => engine.State.TimeZones.Install(this);

    internal override AuditSetting[]? CaptureSettings(AuditSettings settings) => settings.CaptureTimeZoneData();

    internal override AuditRow CreateAuditRow(Result result, AuditSetting[]? before) =>
        new(AuditAction.InstallTimeZoneData, "", [Version]);
}

/// <summary>
/// Identifies one part of a multipart time zone data upload. Parts arrive in order, and the last part installs the
/// data.
/// </summary>
/// <param name="Length">The total size in bytes.</param>
/// <param name="Start">This part's byte offset.</param>
/// <param name="Hash">Hash of the complete data, so that parts of different files are never combined.</param>
public sealed record ZonePart(int Length, int Start, ulong Hash);

/// <summary>The installed time zone data.</summary>
/// <param name="InstallCount">
/// The number of times that time zone data has been installed. While it is 0, each leader uses the data built into its
/// binary.
/// </param>
/// <param name="Version">The time zone database version, for display.</param>
/// <param name="Data">The data.</param>
public readonly record struct ZoneFile(int InstallCount, string Version, ReadOnlyMemory<byte> Data);

public enum ScheduleChange : byte
{
    /// <summary>No new runs start. Existing runs continue.</summary>
    Pause = 1,

    /// <summary>
    /// Resumes the schedule. Occurrences during the pause are skipped, unless the schedule catches up.
    /// </summary>
    Resume = 2,

    /// <summary>
    /// Resumes the schedule and treats the pause as an outage: the misfire policy decides which occurrences run.
    /// </summary>
    ResumeAndCatchUp = 3,

    /// <summary>Deletes the schedule. Waiting runs are cancelled, but running handlers are allowed to finish.</summary>
    Delete = 4,

    /// <summary>Deletes the schedule, cancels waiting runs and asks handlers to stop.</summary>
    DeleteAndCancel = 5,

    /// <summary>
    /// The schedule's set pauses it, because the newest build does not declare it. Does nothing to a paused schedule.
    /// </summary>
    PauseUndeclared = 6,

    /// <summary>Resumes the schedule only if <see cref="PauseUndeclared"/> is why it is paused.</summary>
    ResumeDeclared = 7,
}

/// <summary>One schedule of a <see cref="PutSchedules"/>.</summary>
public readonly record struct ScheduleSpec
{
    /// <summary>1 to 128 UTF-8 characters, unique in the namespace.</summary>
    public ReadOnlyMemory<byte> Name { get; init; }

    /// <summary>The expected revision; 0 for any, -1 if the schedule must not exist.</summary>
    public long Revision { get; init; }

    /// <summary>Orders the puts and deletes of the name: see <see cref="UniqueRule.Version"/>.</summary>
    public long Version { get; init; }

    /// <summary>Whose version this is: see <see cref="UniqueRule.Owner"/>.</summary>
    public long VersionOwner { get; init; }

    /// <summary>
    /// The job that each occurrence runs. It has no ID, due time or unique key. Its content hash is computed over the
    /// whole schedule definition, not just the job.
    /// </summary>
    public NewJob Job { get; init; }

    public SchedulePolicy Rules { get; init; }

    /// <summary>
    /// The encoded definition of when the schedule fires. The leader interprets it; it is opaque to the engine.
    /// </summary>
    public ReadOnlyMemory<byte> Definition { get; init; }

    /// <summary>Whether a new schedule starts paused.</summary>
    public bool IsPaused { get; init; }

    /// <summary>
    /// For a backfill, the time after which occurrences are run; otherwise null. A backfill runs its occurrences
    /// sequentially and then deletes itself.
    /// </summary>
    public long? BackfillAfterMs { get; init; }

    /// <summary>The bytes that the definition counts toward its namespace's byte quota.</summary>
    internal int QuotaBytes => Job.Spec.VariableFieldBytes + Definition.Length;
}

/// <summary>How a schedule handles overlapping and missed occurrences.</summary>
public readonly record struct SchedulePolicy
{
    public ScheduleOverlap Overlap { get; init; }

    /// <summary>The maximum number of concurrent live runs; 0 means 1.</summary>
    public int MaxConcurrent { get; init; }

    public ScheduleMisfire Misfire { get; init; }

    /// <summary>How late an occurrence may be and still count as on time, in ms; 0 for a minute.</summary>
    public long MisfireThresholdMs { get; init; }

    /// <summary>The catch-up window: how late a missed occurrence may still run, in ms; 0 for no limit.</summary>
    public long CatchUpWindowMs { get; init; }

    /// <summary>
    /// The maximum number of missed occurrences to run with <see cref="ScheduleMisfire.All"/>; 0 means 100.
    /// </summary>
    public int MaxMissed { get; init; }

    /// <summary>The interval between catch-up runs, in ms; 0 for none.</summary>
    public long CatchUpIntervalMs { get; init; }

    /// <summary>
    /// The schedule is late if no run has succeeded this long after an occurrence, in ms; 0 for never.
    /// </summary>
    public long LateAfterMs { get; init; }

    /// <summary>
    /// The maximum jitter in ms. Each schedule is always delayed by its own fixed fraction of this value, so that
    /// schedules with the same fire times do not fire together.
    /// </summary>
    public long JitterMs { get; init; }

    /// <summary>The schedule ends after this many runs; 0 for never.</summary>
    public int MaxRuns { get; init; }

    /// <summary>Pauses the schedule after this many consecutive dead runs; 0 for never.</summary>
    public int PauseAfterFailures { get; init; }

    /// <summary>
    /// Whether, on resume, occurrences that fell within the pause are handled by the misfire policy instead of being
    /// skipped.
    /// </summary>
    public bool CatchesUpOnResume { get; init; }

    /// <summary>
    /// The time from the end of a run to the next occurrence, in ms; 0 for none. Requires a concurrency limit of 1 and
    /// <see cref="ScheduleOverlap.Skip"/>.
    /// </summary>
    public long FixedDelayMs { get; init; }

    /// <summary>Whether each occurrence is planned only after the previous run has finished.</summary>
    public bool HasFixedDelay => FixedDelayMs > 0;

    /// <summary>The name of the schedule's calendar in its namespace; null for none.</summary>
    public string? CalendarName { get; init; }

    /// <summary>
    /// Whether the calendar moves occurrences instead of skipping them. An occurrence's fire time is then its unmoved
    /// time, which may be days before or after its due time.
    /// </summary>
    public bool MovesOccurrences { get; init; }

    /// <summary>
    /// With <see cref="MovesOccurrences"/>, a non-negative hash of the part of the definition that sets the fire times.
    /// A put with the same hash leaves the moved occurrences as they are.
    /// </summary>
    public long FireTimesHash { get; init; }
}

/// <summary>What happens to an occurrence when the schedule is at its concurrency limit.</summary>
public enum ScheduleOverlap : byte
{
    Skip = 0,

    /// <summary>One occurrence waits; later ones are skipped.</summary>
    BufferOne = 1,

    /// <summary>All occurrences wait, up to <see cref="Limits.MaxWaitingOccurrences"/>.</summary>
    BufferAll = 2,

    /// <summary>The oldest run is asked to stop, and the new run waits for it to finish.</summary>
    CancelOther = 3,

    /// <summary>The oldest run loses its lease, and the new one starts.</summary>
    TerminateOther = 4,

    AllowAll = 5,
}

/// <summary>Which occurrences still run after an outage.</summary>
public enum ScheduleMisfire : byte
{
    Latest = 0,
    Skip = 1,
    All = 2,
}

/// <summary>The outcome of an occurrence. Each occurrence has exactly one.</summary>
public enum ScheduleOutcome : byte
{
    None = 0,
    Fired = 1,
    FiredLate = 2,
    SkippedOverlap = 3,
    SkippedMisfire = 4,
    SkippedPaused = 5,
    DroppedBuffer = 6,

    /// <summary>The calendar moved the occurrence to the time of another, which stands for both.</summary>
    Merged = 7,

    /// <summary>The namespace was above twice its job or byte quota.</summary>
    SkippedQuota = 8,
}

/// <summary>The next occurrences of one schedule.</summary>
/// <param name="Schedule">The schedule ID.</param>
/// <param name="Revision">The schedule revision that the occurrences were computed from.</param>
/// <param name="AfterMs">Occurrences up to this time were planned by earlier steps.</param>
/// <param name="Skipped">Occurrences that will not run; null for none.</param>
/// <param name="Occurrences">
/// Occurrences that will run, in order. The engine accepts as many as fit, and the leader resends the rest.
/// </param>
/// <param name="IsLast">Whether the schedule has no further occurrences.</param>
public readonly record struct ScheduleStep(
    long Schedule, long Revision, long AfterMs, SkippedOccurrences? Skipped, PlannedOccurrence[] Occurrences,
    bool IsLast)
{
    /// <summary>
    /// When replanning after a time zone data change, the fire time of the first planned occurrence to replace.
    /// Otherwise null.
    /// </summary>
    public long? ReplacedFireTimeMs { get; init; }

    /// <summary>
    /// The local dates of the skipped occurrences, in order, encoded as in <see
    /// cref="PlannedOccurrence.LocalEpochDay"/>. Only dates within the past year are included.
    /// </summary>
    public int[]? SkippedDays { get; init; }

    /// <summary>Null if the schedule has no calendar.</summary>
    public CalendarPlan? Calendar { get; init; }

    /// <summary>
    /// The job to run, with the schedule's name as its ID. The leader reads it from the store, so that applying the
    /// entry needs no read.
    /// </summary>
    public NewJob Job { get; init; }
}

/// <summary>Occurrences that will not run.</summary>
/// <param name="FirstMs">Fire time of the first skipped occurrence.</param>
/// <param name="LastMs">Fire time of the last skipped occurrence.</param>
/// <param name="Count">The number of skipped occurrences.</param>
/// <param name="IsAtLeast">Whether the count is only a lower bound.</param>
public readonly record struct SkippedOccurrences(long FirstMs, long LastMs, int Count, bool IsAtLeast);

/// <summary>An occurrence that will run.</summary>
/// <param name="FireTimeMs">The scheduled fire time. It may precede the cluster epoch.</param>
/// <param name="DueMs">When the run is due: the scheduled fire time plus the schedule's jitter.</param>
/// <param name="Kind">Whether the occurrence is on time.</param>
public readonly record struct PlannedOccurrence(long FireTimeMs, long DueMs, OccurrenceKind Kind)
{
    /// <summary>
    /// The date of the scheduled fire time in the schedule's time zone, in days since 1970-01-01; 0 if unknown.
    /// </summary>
    public int LocalEpochDay { get; init; }
}

public enum OccurrenceKind : byte
{
    OnTime = 0,

    /// <summary>
    /// A missed occurrence that runs late, because the misfire policy runs only the latest missed occurrence.
    /// </summary>
    Late = 1,

    /// <summary>
    /// A missed occurrence, when the misfire policy is All. It waits until the schedule is below its concurrency limit,
    /// regardless of the overlap policy.
    /// </summary>
    CatchUp = 2,
}
