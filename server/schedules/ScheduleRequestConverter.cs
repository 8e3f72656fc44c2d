using System.Globalization;
using System.Text;
using Google.Protobuf;
using Sched.Calendar;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using Sched.Wire.Api;
using EngineRules = Sched.Engine.SchedulePolicy;
using EngineSpec = Sched.Engine.ScheduleSpec;
using Limits = Sched.Engine.Limits;
using SchedulePolicy = Sched.V1.SchedulePolicy;
using ScheduleSpec = Sched.V1.ScheduleSpec;

namespace Sched.Server.Schedules;

/// <summary>Validates schedules in requests and converts them for the engine.</summary>
internal sealed class ScheduleRequestConverter(
    long epochUnixMs, string ns, ZoneData zones, Caller caller,
    long minIntervalMs = Limits.DefaultMinScheduleIntervalMs, Func<string, BusinessCalendar?>? calendarOf = null,
    int featureLevel = FeatureLevels.Version1Rc3)
{
    public const string CreateOnlyEtag = "none";

    private const ulong InheritedAttemptsMark = 1UL << 63;

    private readonly JobRequestConverter _jobConverter = new(epochUnixMs, caller, ns, featureLevel);
    private readonly ScheduleTimesValidator _timesValidator =
        new(ns, zones, minIntervalMs, calendarOf ?? (static _ => null));

    /// <summary>The application build to store with the definitions; empty for none.</summary>
    public string AppBuildId { get; init; } = "";

    /// <summary>Finds the content hash of the stored schedule with a name.</summary>
    public Func<string, ulong?> FindStoredHash { get; init; } = static _ => null;

    /// <summary>The queue names, indexed by <see cref="NewJob.QueueIndex"/>.</summary>
    public string[] QueueNames => _jobConverter.QueueNames;

    public static string FormatEtag(long revision) => revision.ToString("x", CultureInfo.InvariantCulture);

    // '/' is reserved for backfills, which are stored as schedules named "SCHEDULE/backfill-ID". The engine allows
    // longer names than the API, which leaves room for such suffixes.
    public static ApiError? ValidateName(string field, string name) =>
        FieldValidator.ValidateText(field, name, FieldRanges.ScheduleSpec.NameLength)
        ?? (name.Contains('/', StringComparison.Ordinal) ? ApiErrors.InvalidField(field, "it contains a '/'.") : null);

    /// <summary>
    /// Validates one schedule. If there is no error, <paramref name="spec"/> is the schedule to propose.
    /// </summary>
    /// <param name="owner">See <see cref="ScheduleAuthorizer.ResolveOwnerForPutAsync"/>.</param>
    public ApiError? ValidateAndConvert(PutSchedule put, string field, out EngineSpec spec, long owner = 0)
    {
        spec = default;
        if (put.Schedule is not { } schedule)
        {
            return ApiErrors.InvalidField($"{field}.schedule", "it is missing.");
        }

        var versionError = PolicyValidator.ValidateVersion($"{field}.version", put.Version);
        field = $"{field}.schedule";
        if (!TryParseEtag(put.Etag, out var revision))
        {
            return ApiErrors.InvalidField("etag", "it is not valid. Read the schedule again and send its current "
                + "etag.");
        }

        var error = ValidateName($"{field}.name", schedule.Name)
            | versionError
            | (put.Resume && schedule.Paused ? ApiErrors.InvalidField($"{field}.paused", "it excludes resume.") : null)
            | FieldValidator.ValidateMap($"{field}.labels", schedule.Labels)
            | ScheduleSetRules.ValidateLabels($"{field}.labels", schedule)
            | FieldValidator.ValidateKey($"{field}.set", schedule.Set)
            | FieldValidator.ValidateText($"{field}.runbook", schedule.Runbook, FieldRanges.ScheduleSpec.RunbookLength)
            | ValidatePolicy($"{field}.policy", schedule.Policy)
            | ValidateUnusedOptions(field, schedule)
            | _timesValidator.Validate($"{field}.times", schedule)
            | ValidateAndConvertJob($"{field}.job", schedule.Job, schedule.Times?.TimeZone ?? "", owner, out spec);
        if (error is null)
        {
            var seedName = ScheduleTimesCompiler.GetQualifiedName(ns, schedule.Name);
            spec = spec with
            {
                Name = Encoding.UTF8.GetBytes(schedule.Name),
                Revision = revision,
                Version = put.Version,
                VersionOwner = caller.GetUniqueKeyOwner(ns),
                Rules = ToEngineRules(schedule.Policy) with
                {
                    FixedDelayMs = schedule.Times!.FixedDelay.Length > 0
                        ? new FixedDelaySpec(schedule.Times.FixedDelay).ParseMs()
                        : 0,
                    CalendarName = schedule.Times.Calendar.Length > 0 ? schedule.Times.Calendar : null,
                    MovesOccurrences = ScheduleTimesCompiler.ShiftsToBusinessDays(schedule.Times),
                    FireTimesHash = ComputeTimesHash(schedule.Times),
                },
                Definition = SerializeDefinition(schedule, seedName),
                IsPaused = schedule.Paused,
            };
            spec = WithContentHash(schedule, spec);

            // The hash omits the build, so that a deployment with the same declaration is not a change.
            spec = AppBuildId.Length == 0
                ? spec
                : spec with { Definition = SerializeDefinition(schedule, seedName, AppBuildId) };
        }

        return error;
    }

    /// <summary>Rejects the schedule that was last found valid if the cluster cannot reach its first run.</summary>
    public ApiError? ValidateFirstRun(string field)
    {
        var (firstMs, limitMs) = (_timesValidator.FirstFireUnixMs, epochUnixMs + Limits.MaxDueMs);
        return firstMs <= limitMs ? null : ApiErrors.ScheduleNeverFires(
            field, $"its first run is at {Times.FromUnixMs(firstMs).ToDateTimeOffset():u}, and this cluster's last due "
            + $"time is {Times.FromUnixMs(limitMs).ToDateTimeOffset():u}. Use an earlier time, or set manual for a "
            + "schedule that runs only when it is triggered.");
    }

    /// <summary>Returns the definition that a put would store, for a schedule that needs no name and no job.</summary>
    /// <exception cref="Grpc.Core.RpcException">The times or the policy are invalid.</exception>
    public ReadOnlyMemory<byte> ConvertForPreview(ScheduleSpec schedule)
    {
        ApiErrors.ThrowIf((schedule.Name.Length == 0 ? null : ValidateName("name", schedule.Name))
            | ValidatePolicy("policy", schedule.Policy)
            | ValidateUnusedOptions("schedule", schedule)
            | _timesValidator.Validate("times", schedule));
        ApiErrors.ThrowIf(AmbiguousRules.Validate("times", schedule.Times) | ValidateFirstRun("times"));
        return SerializeDefinition(schedule, ScheduleTimesCompiler.GetQualifiedName(ns, schedule.Name));
    }

    /// <summary>
    /// Creates a backfill: a schedule that runs another schedule's past occurrences with that schedule's current
    /// definition.
    /// </summary>
    /// <param name="nowMs">Later occurrences are left to the original schedule.</param>
    public EngineSpec CreateBackfillSpec(
        in JobRecord revision, string name, BackfillScheduleRequest request, long nowMs)
    {
        var (from, future) = (request.From, Times.ToTimestamp(epochUnixMs, nowMs + 1));
        var to = request.To < future ? request.To : future;
        var rules = new EngineRules
        {
            MaxConcurrent = Math.Max(1, request.MaxConcurrency),
            CalendarName = revision.ScheduleTemplate!.Policy.CalendarName,
            MovesOccurrences = revision.ScheduleTemplate.Policy.MovesOccurrences,
        };
        var original = ScheduleSpec.Parser.ParseFrom(revision.ScheduleTemplate.Definition.Span);
        if (original.Times is { FixedDelay.Length: > 0 } or { Manual: true })
        {
            throw ApiErrors.InvalidField(
                "name", "the schedule has no fixed times, so it has no past occurrences. Trigger it instead.")
                .ToException();
        }

        if (original.Times.Start is { } start && to <= start)
        {
            throw ApiErrors.InvalidField(
                "to", $"the schedule has no runs before its start at {start.ToDateTimeOffset():u}.").ToException();
        }

        original.Times.End = original.Times.End is { } end && end < to ? end : to;
        return new EngineSpec
        {
            Name = Encoding.UTF8.GetBytes(name),

            // Revision -1 means create-only, unless the backfill already exists with the same content hash. The hash
            // covers only the request, so a retry matches even if the original schedule has changed.
            Revision = -1,

            // Drop the start deadline, because a backfill's occurrences are all in the past and must wait for each
            // other.
            Job = new NewJob
            {
                ContentHash = ContentHash.HashBytes(
                    Encoding.UTF8.GetBytes($"{from} {request.To} {rules.MaxConcurrent}")),
                Spec = revision.Spec with { StartDeadlineMs = 0 },
            },
            Rules = rules,
            Definition = SerializeDefinition(original, original.Name),
            BackfillAfterMs = Times.ToMsRoundedUp(from) - epochUnixMs - 1,
        };
    }

    // Level 2 stores 12 attempts in a retry policy that omits them. Putting such a schedule again must not change it.
    private EngineSpec WithContentHash(ScheduleSpec schedule, EngineSpec spec)
    {
        var queue = _jobConverter.QueueNames[spec.Job.QueueIndex];
        var filled = spec with { Job = _jobConverter.WithDefaultAttempts(schedule.Job, spec.Job) };
        var hash = Hash(filled);
        (spec, hash) = featureLevel >= FeatureLevels.Version1Rc3 && JobRequestConverter.HasRetryPolicy(schedule.Job)
            && FindStoredHash(schedule.Name) != hash
                ? (spec, Hash(spec) ^ InheritedAttemptsMark)
                : (filled, hash);
        return spec with { Job = spec.Job with { ContentHash = hash } };

        ulong Hash(EngineSpec each) =>
            ContentHash.Compute(each with { Job = EncodedPayloads.ToComparable(each.Job) }, queue);
    }

    /// <summary>Parses a revision or change ID as formatted by <see cref="FormatEtag"/>.</summary>
    public static bool TryParseChangeId(string text, out long change) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out change)
        && change > 0;

    /// <summary>
    /// Parses an etag as the expected revision: 0 if it is empty, and -1 for <see cref="CreateOnlyEtag"/>.
    /// </summary>
    public static bool TryParseEtag(string etag, out long revision)
    {
        revision = etag == CreateOnlyEtag ? -1 : 0;
        return etag.Length == 0 || etag == CreateOnlyEtag || TryParseChangeId(etag, out revision);
    }

    private ApiError? ValidateAndConvertJob(string field, V1.JobSpec? job, string zone, long owner, out EngineSpec spec)
    {
        spec = default;
        if (job is { Id.Length: > 0 } or { WhenCase: not V1.JobSpec.WhenOneofCase.None } or { Unique: not null })
        {
            return ApiErrors.InvalidField(field, "each run has its own ID, due time and unique key. Omit them.");
        }

        if (ResumeRequests.ValidateTemplate(field, job, "a schedule's job") is { } reference)
        {
            return reference;
        }

        var ianaZone = zone == "UTC" ? "" : ZoneData.ToIanaName(zone);
        var error = _jobConverter.ValidateAndConvert(job, field, out var read, ianaZone, owner);
        spec = new EngineSpec { Job = read };
        return error;
    }

    // Serializes the definition without the job and the policy, which are stored separately.
    private static ReadOnlyMemory<byte> SerializeDefinition(ScheduleSpec schedule, string owner, string build = "")
    {
        var definition = new ScheduleSpec
        {
            Name = owner,
            Times = Normalize(schedule.Times),
            Labels = { schedule.Labels },
            Runbook = schedule.Runbook,
            Set = schedule.Set,
            Build = build,

            // Keep an external job's queue name, because it tells the calendar to make the runs due early.
            Job = schedule.Job?.Queue is { } queue && PingQueue.ScheduleOf(queue) is not null
                ? new V1.JobSpec { Queue = queue }
                : null,
        };
        return Serialize(definition);
    }

    /// <summary>Serializes deterministically, so that equal schedules produce the same bytes.</summary>
    public static byte[] Serialize(ScheduleSpec schedule)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true) { Deterministic = true })
        {
            schedule.WriteTo(output);
        }

        return bytes.ToArray();
    }

    private static long ComputeTimesHash(ScheduleTimes times) => ScheduleTimesCompiler.ShiftsToBusinessDays(times)
        ? (long)(ContentHash.HashBytes(Normalize(times).ToByteArray()) >> 1)
        : 0;

    /// <summary>
    /// Returns the times as they are stored: with UTC as the default, without a Windows name, with cron patterns in
    /// standard syntax, RRULEs in upper case, and whole milliseconds. Only this form is read by every release.
    /// </summary>
    public static ScheduleTimes Normalize(ScheduleTimes times)
    {
        var stored = times.Clone();
        stored.TimeZone = times.TimeZone.Length == 0 ? "UTC" : ZoneData.ToIanaName(times.TimeZone);
        stored.Cron.Clear();
        stored.Cron.Add(times.Cron.Select(CronSpec.Normalize));
        stored.Rrule.Clear();
        stored.Rrule.Add(times.Rrule.Select(RRuleSpec.Normalize));
        stored.At.Clear();
        stored.At.Add(times.At.Select(DateTimeParser.RoundUpToMs));
        return stored;
    }

    private static ApiError? ValidateUnusedOptions(string field, ScheduleSpec schedule) =>
        UnusedScheduleOptions.Find(schedule).Aggregate(
            (ApiError?)null,
            (errors, option) => errors | ApiErrors.InvalidField($"{field}.{option.Field}", option.Problem));

    private static ApiError? ValidatePolicy(string field, SchedulePolicy? policy)
    {
        if (policy is null)
        {
            return null;
        }

        return PolicyValidator.ValidateEnum($"{field}.overlap", policy.Overlap)
            | PolicyValidator.ValidateEnum($"{field}.misfire", policy.Misfire)
            | FieldRules.CheckRanges(policy).Aggregate(
                (ApiError?)null,
                (errors, each) => errors | ApiErrors.InvalidField($"{field}.{each.Field}", each.Problem));
    }

    // Converts a policy to the engine's form. Omitted fields get their defaults, so that omitting a value and
    // specifying its default give the same definition.
    private static EngineRules ToEngineRules(SchedulePolicy? policy) =>
        policy is null ? ToEngineRules(new SchedulePolicy()) : new()
        {
            Overlap = policy.Overlap == Overlap.Unspecified
                ? ScheduleOverlap.Skip
                : (ScheduleOverlap)(policy.Overlap - 1),
            MaxConcurrent = Math.Max(1, policy.MaxConcurrency),
            Misfire = policy.Misfire == Misfire.Unspecified
                ? ScheduleMisfire.Latest
                : (ScheduleMisfire)(policy.Misfire - 1),
            MisfireThresholdMs = policy.MisfireThreshold is null ? 0 : Times.ToMsRoundedUp(policy.MisfireThreshold),
            CatchUpWindowMs = policy.CatchupWindow is null ? 0 : Times.ToMsRoundedUp(policy.CatchupWindow),
            MaxMissed = policy.MaxMissed,
            CatchUpIntervalMs = policy.MissedInterval is null ? 0 : Times.ToMsRoundedUp(policy.MissedInterval),
            LateAfterMs = policy.LateAfter is null ? 0 : Times.ToMsRoundedUp(policy.LateAfter),
            JitterMs = policy.Jitter is null ? 0 : Times.ToMsRoundedUp(policy.Jitter),
            MaxRuns = policy.MaxRuns,
            PauseAfterFailures = policy.PauseAfterFailures,
            CatchesUpOnResume = policy.CatchUp,
        };

    /// <summary>Maps the engine's policy back to the API message.</summary>
    public static SchedulePolicy ToPolicyMessage(in EngineRules rules) => new()
    {
        Overlap = (Overlap)(rules.Overlap + 1),
        MaxConcurrency = rules.MaxConcurrent,
        Misfire = (Misfire)(rules.Misfire + 1),
        MisfireThreshold = rules.MisfireThresholdMs == 0 ? null : Times.ToDuration(rules.MisfireThresholdMs),
        CatchupWindow = rules.CatchUpWindowMs == 0 ? null : Times.ToDuration(rules.CatchUpWindowMs),
        MaxMissed = rules.MaxMissed,
        MissedInterval = rules.CatchUpIntervalMs == 0 ? null : Times.ToDuration(rules.CatchUpIntervalMs),
        LateAfter = rules.LateAfterMs == 0 ? null : Times.ToDuration(rules.LateAfterMs),
        Jitter = rules.JitterMs == 0 ? null : Times.ToDuration(rules.JitterMs),
        MaxRuns = rules.MaxRuns,
        PauseAfterFailures = rules.PauseAfterFailures,
        CatchUp = rules.CatchesUpOnResume,
    };
}
