namespace Sched.Sdk;

/// <summary>The definition of a schedule.</summary>
public sealed record ScheduleRequest
{
    /// <summary>Clones the message, so that <c>with</c> does not modify the original.</summary>
    private ScheduleRequest(ScheduleRequest other)
    {
        (Proto, IsPausedSet) = (other.Proto.Clone(), other.IsPausedSet);
        (Times, Job, Policy, Etag, Version) = (other.Times, other.Job, other.Policy, other.Etag, other.Version);
    }

    /// <summary>
    /// The backing message for the properties. Times, Job and Policy are stored separately and merged in when the
    /// request is sent.
    /// </summary>
    private V1.ScheduleSpec Proto { get; init; } = new();

    /// <summary>Use this as the <see cref="Etag"/> to require that the schedule does not exist yet.</summary>
    public const string NoEtag = "none";

    /// <summary>The schedule's name, 1 to 100 characters without <c>/</c>, unique in the namespace.</summary>
    public required string Name
    {
        get => Proto.Name;
        init => Proto.Name = value;
    }

    /// <summary>When the schedule starts its runs.</summary>
    public required ScheduleTimes Times { get; init; }

    /// <summary>The job to submit for each run. It must not have an ID, due time, delay or unique key.</summary>
    public required JobRequest Job { get; init; }

    /// <summary>How overlapping and missed occurrences are handled.</summary>
    public SchedulePolicy Policy { get; init; } = new();

    /// <summary>Labels for display and filtering: up to 32 entries, 4 KiB in total. Default: none.</summary>
    public IReadOnlyDictionary<string, string>? Labels
    {
        get => Proto.Labels.AsReadOnly();
        init => Messages.Copy(value, Proto.Labels);
    }

    /// <summary>
    /// The name of the schedule set that manages the schedule, up to 128 characters. A set is a group of schedules
    /// declared in one place, such as a file for <c>schedctl apply</c> or an application's code. Default: none.
    /// </summary>
    public string? Set
    {
        get => Proto.Set.OrNull();
        init => Proto.Set = value ?? "";
    }

    /// <summary>Instructions or a link for handling a failed run, up to 200 characters. Default: none.</summary>
    public string? Runbook
    {
        get => Proto.Runbook.OrNull();
        init => Proto.Runbook = value ?? "";
    }

    /// <summary>
    /// True pauses the schedule, and false resumes it. If it is not set, a new schedule is active, and an existing
    /// schedule keeps its state.
    /// </summary>
    public bool Paused
    {
        get => Proto.Paused;
        init => (Proto.Paused, IsPausedSet) = (value, true);
    }

    /// <summary>Tells an explicit false, which resumes the schedule, from the default.</summary>
    internal bool IsPausedSet { get; private init; }

    /// <summary>
    /// The expected current version, from <see cref="ScheduleInfo.Etag"/>. If the schedule has changed since, the
    /// request is rejected (<see cref="ErrorReasons.EtagMismatch"/>). <see cref="NoEtag"/>: create the schedule, and
    /// reject the request if it exists. Default: empty, which replaces any version.
    /// </summary>
    public string Etag { get; init; } = "";

    /// <summary>
    /// Orders the puts and deletes of this name, as <see cref="UniqueKey.Version"/> does for a key. It is not part of
    /// the definition. Default: 0, which always applies.
    /// </summary>
    public long Version { get; init; }

    /// <summary>
    /// Reads a schedule from JSON, in the same format as <c>POST /v1/schedules</c>: <c>{"name": "report", "cron": "30 2
    /// * * *", "job": {"type": "report"}}</c>.
    /// </summary>
    /// <exception cref="FormatException">A field is unknown, invalid or missing. The message names it.</exception>
    public static ScheduleRequest FromJson(string json) => Messages.ScheduleFromJson(json);

    /// <summary>Serializes the schedule as JSON for <see cref="FromJson"/>, without its <see cref="Etag"/>.</summary>
    public string ToJson() => Messages.ToJson(ToMessage());

    /// <summary>
    /// Removes the options that a manual schedule or one with a fixed delay cannot have, such as its jitter and its
    /// misfire policy. Use it after changing the <see cref="Times"/> of an existing schedule, because the cluster
    /// rejects these options. Other schedules are returned unchanged.
    /// </summary>
    /// <remarks>
    /// Recurrence rules are never removed. A fixed delay also keeps its excluded dates and its calendar, and is
    /// rejected, instead of running on those days.
    /// </remarks>
    public ScheduleRequest WithoutUnusedOptions()
    {
        var times = Times with { Phase = null, BusinessDay = 0, DstGap = null, DstRepeat = null };
        return Times switch
        {
            { Manual: true } => this with
            {
                Times = times with { Exclude = [], Calendar = null, NonBusinessDay = null, Start = null, End = null },
                Policy = new SchedulePolicy
                {
                    MaxConcurrency = Policy.MaxConcurrency,
                    Overlap = Policy.Overlap == Overlap.AllowAll ? Overlap.AllowAll : Overlap.Skip,
                },
            },
            { FixedDelay: not null } => this with
            {
                Times = times,
                Policy = new SchedulePolicy
                {
                    LateAfter = Policy.LateAfter,
                    MaxRuns = Policy.MaxRuns,
                    PauseAfterFailures = Policy.PauseAfterFailures,
                },
            },
            _ => this,
        };
    }

    internal static ScheduleRequest Of(V1.ScheduleSpec schedule, string etag = "")
    {
        var message = schedule.Clone();
        var request = new ScheduleRequest
        {
            Proto = message,
            Name = message.Name,
            Times = ScheduleTimes.Of(message.Times ?? new()),
            Job = JobRequest.Of(message.Job),
            Policy = SchedulePolicy.Of(message.Policy ?? new()),
            Etag = etag,
        };
        (message.Times, message.Job, message.Policy) = (null, null, null);
        return request;
    }

    /// <summary>Converts the definition for a request through <see cref="SchedClient.Invoker"/>.</summary>
    public V1.ScheduleSpec ToMessage()
    {
        var message = Proto.Clone();
        message.Times = Times.Proto.Clone();
        message.Job = Job.ToMessage(id: null);
        message.Policy = Policy.Proto.Clone();
        return message;
    }
}

/// <summary>The result of changing one schedule: a change or an error, never both.</summary>
public sealed record ScheduleResult : IItemResult
{
    /// <summary>The schedule's name.</summary>
    public required string Name { get; init; }

    /// <summary>The version of the definition after the call; empty if there is an error.</summary>
    public string Etag { get; init; } = "";

    /// <summary>True if the schedule had exactly this definition before.</summary>
    public bool IsUnchanged { get; init; }

    /// <summary>True if the schedule did not exist before.</summary>
    public bool IsCreated { get; init; }

    /// <summary>For a delete: true if it deleted a schedule; false if there was none, or it is superseded.</summary>
    public bool Existed { get; init; }

    /// <summary>
    /// True if nothing was changed, because the name already has this <see cref="ScheduleRequest.Version"/> or a higher
    /// one.
    /// </summary>
    public bool Superseded { get; init; }

    /// <summary>
    /// Identifies the change, for <see cref="ScheduleClient.UndoAsync"/>; empty if nothing was changed, and for a
    /// backfill.
    /// </summary>
    public string Change { get; init; } = "";

    /// <summary>
    /// In a dry run, up to ten upcoming occurrences. Empty after a real change, or if more than ten schedules were
    /// validated together.
    /// </summary>
    public IReadOnlyList<UpcomingOccurrence> Next { get; init; } = [];

    /// <summary>
    /// A human-readable description of when the schedule fires. Empty unless <see cref="Next"/> is set.
    /// </summary>
    public string Description { get; init; } = "";

    /// <summary>
    /// Why the schedule was not changed, such as <see cref="ErrorReasons.InvalidField"/> or
    /// <see cref="ErrorReasons.ScheduleNotFound"/>; null if there was no error.
    /// </summary>
    public SchedException? Error { get; init; }
}
