using System.Buffers;
using System.Text;
using Google.Protobuf.Collections;
using Sched.Engine;
using Sched.Wire.Api;
using Sched.Wire.Format;
using WireSpec = Sched.V1.JobSpec;

namespace Sched.Server.Jobs;

/// <summary>Validates submitted jobs and converts them for the engine.</summary>
/// <param name="epochUnixMs">The cluster's epoch, in Unix milliseconds.</param>
/// <param name="caller">The submitter.</param>
/// <param name="ns">The jobs' namespace.</param>
internal sealed class JobRequestConverter(
    long epochUnixMs, Caller caller, string ns, int featureLevel = FeatureLevels.Version1Rc3)
{
    private readonly List<string> _queueNames = [];
    private readonly Dictionary<string, int> _queueIndexByName = new(StringComparer.Ordinal);

    /// <summary>The names of the queues to which <see cref="NewJob.QueueIndex"/> refers.</summary>
    public string[] QueueNames => [.. _queueNames];

    /// <summary>The numeric ID of the submitter's token name, which is stored with each job as its owner.</summary>
    public long OwnerId { get; init; } = caller.Principal.OwnerId;

    /// <summary>See <see cref="ContentHash.MixInOwner"/>.</summary>
    public long ContentHashOwnerId { get; init; } = caller.GetUniqueKeyOwner(ns);

    /// <summary>Validates one job. If there is no error, <paramref name="spec"/> is the job to propose.</summary>
    /// <param name="timeZone">See <see cref="JobBody.TimeZone"/>.</param>
    /// <param name="owner">Overrides <see cref="OwnerId"/>.</param>
    /// <param name="lineage">Set for a child.</param>
    public ApiError? ValidateAndConvert(
        WireSpec? job, string field, out NewJob spec, string timeZone = "", long? owner = null,
        JobLineage? lineage = null)
    {
        spec = default;
        if (job is null)
        {
            return ApiErrors.InvalidField(field, "it is missing.");
        }

        var queue = RequestDefaults.QueueOrDefault(job.Queue);

        // To avoid building field paths for valid jobs, validate without a path first, and repeat with the path only on
        // failure.
        var error = ValidateJob(job, "") is null ? AuthorizeShellCommands(job) : ValidateJob(job, field);
        if (error is not null)
        {
            return error;
        }

        if ((CheckPayloadBytesAtLevel(GetTotalPayloadBytes(job), featureLevel)
            ?? CheckEncodingAtLevel(HasEncodedPayload(job), featureLevel)) is { } notEnabled)
        {
            return notEnabled;
        }

        if ((FindTooDistantDueField(job.OnSuccess, "on_success") ?? FindTooDistantDueField(job.OnDead, "on_dead"))
            is { } lateField)
        {
            return ApiErrors.InvalidField(
                $"{field}.{lateField}", "it is too far in the future. The limit is 33 years after cluster creation.");
        }

        spec = ToNewJob(job, queue, timeZone, owner ?? OwnerId, lineage);
        var nonPayloadBytes =
            spec.Spec.OnSuccess.Length + spec.Spec.OnDead.Length - (GetTotalPayloadBytes(job) - job.Payload.Length);
        return nonPayloadBytes > Limits.MaxFollowUpMetadataBytes
            ? ApiErrors.InvalidField(
                job.OnSuccess is null ? $"{field}.on_dead" : $"{field}.on_success",
                $"the follow-up jobs have {nonPayloadBytes} bytes excluding payloads; the limit is "
                    + $"{Limits.MaxFollowUpMetadataBytes}.")
            : null;
    }

    /// <summary>
    /// The job's full ID. In a batch it is prefixed with the batch name, so it only needs to be unique within the
    /// batch.
    /// </summary>
    public static string GetFullJobId(WireSpec job) =>
        job.Batch.Length == 0 || job.Id.Length == 0 ? job.Id : $"{job.Batch}/{job.Id}";

    /// <summary>
    /// The job as feature level 2 stores it, with 12 attempts in each retry policy that omits them. Hashes cover this
    /// form, so that a submission is still a duplicate after the upgrade.
    /// </summary>
    public NewJob WithDefaultAttempts(WireSpec job, in NewJob converted) => !HasRetryPolicy(job)
        ? converted
        : converted with
        {
            Spec = converted.Spec with
            {
                Policy = PolicyMapper.ToRunPolicy(job),
                OnSuccess = EncodeFollowUpTemplate(job.OnSuccess, inheritsAttempts: false),
                OnDead = EncodeFollowUpTemplate(job.OnDead, inheritsAttempts: false),
            },
        };

    /// <summary>Rejects payloads that the nodes of an earlier release would not accept.</summary>
    public static ApiError? CheckPayloadBytesAtLevel(int bytes, int featureLevel) =>
        bytes > Limits.MaxLevel2PayloadBytes && featureLevel < FeatureLevels.Version1Rc3
            ? ApiErrors.FeatureNotEnabled(
                $"A payload of {bytes} bytes needs feature level {FeatureLevels.Version1Rc3}; until then the limit is "
                    + $"{Limits.MaxLevel2PayloadBytes}.",
                FeatureLevels.Version1Rc3)
            : null;

    /// <summary>Rejects an encoded value while a node of an earlier release could give it to any worker.</summary>
    public static ApiError? CheckEncodingAtLevel(bool isEncoded, int featureLevel) =>
        isEncoded && featureLevel < FeatureLevels.Version1Rc3
            ? ApiErrors.FeatureNotEnabled(
                $"A payload codec needs feature level {FeatureLevels.Version1Rc3}.", FeatureLevels.Version1Rc3)
            : null;

    /// <summary>Whether the job or any of its follow-ups has an encoded payload.</summary>
    public static bool HasEncodedPayload(WireSpec? job) => job is not null
        && (EncodedValue.IsEncoded(job.Payload.Span)
            || HasEncodedPayload(job.OnSuccess) || HasEncodedPayload(job.OnDead));

    /// <summary>Whether the job or any of its follow-ups has a retry policy.</summary>
    public static bool HasRetryPolicy(WireSpec? job) =>
        job is not null && (job.Retry is not null || HasRetryPolicy(job.OnSuccess) || HasRetryPolicy(job.OnDead));

    private static ApiError? ValidateJob(WireSpec job, string field) => ValidateTotalSize(job, field)
        ?? (ValidateFields(job, field)
            | ValidateFollowUpFields(JoinFieldPath(field, "on_success"), job.OnSuccess)
            | ValidateFollowUpFields(JoinFieldPath(field, "on_dead"), job.OnDead))
        ?? FieldValidator.ValidateFollowUpHeaders(field, job);

    private static string JoinFieldPath(string field, string followUp) =>
        field.Length == 0 ? "" : $"{field}.{followUp}";

    // The limits on a job together with all its follow-ups.
    private static ApiError? ValidateTotalSize(WireSpec job, string field) => Nesting.IsTooDeep(job)
        ? ApiErrors.NestingTooDeep()
        : ValidateFollowUpCount(field, job) ?? (GetTotalPayloadBytes(job) is var bytes
            && bytes > FieldRanges.JobSpec.PayloadLength.Max
            ? ApiErrors.PayloadTooLarge($"{field}.payload", bytes)
            : null);

    private static ApiError? ValidateFields(WireSpec job, string field)
    {
        return FieldValidator.ValidateNewJobId($"{field}.id", GetFullJobId(job))
            | (job.Batch.Length > 0 && job.Id.Length == 0
                ? ApiErrors.InvalidField(
                    $"{field}.id", "a job in a batch requires an ID, so that a restarted application "
                    + "does not add it twice.")
                : null)
            | FieldValidator.ValidateName($"{field}.type", job.Type)
            | FieldValidator.ValidateName($"{field}.queue", RequestDefaults.QueueOrDefault(job.Queue))
            | FieldValidator.ValidateKey($"{field}.key", job.Key)
            | FieldValidator.ValidateKey($"{field}.content_type", job.ContentType)
            | FieldValidator.ValidateMap($"{field}.headers", job.Headers)
            | (job.Headers.ContainsKey(JobBody.DroppedPayloadHeader)
                ? ApiErrors.InvalidField(
                    $"{field}.headers", $"the header '{JobBody.DroppedPayloadHeader}' is reserved. Rename it.")
                : null)
            | FieldValidator.ValidateMap($"{field}.labels", job.Labels)
            | FieldValidator.ValidateText($"{field}.runbook", job.Runbook, FieldRanges.JobSpec.RunbookLength)
            | FieldValidator.ValidateRange($"{field}.priority", job.Priority, FieldRanges.JobSpec.Priority)
            | ValidateDue(job, field)
            | ResumeRequests.ValidateJob(field, job)
            | PolicyValidator.ValidateJobPolicy(field, job);
    }

    /// <summary>Validates the follow-up of a job or batch. Returns null if it is valid.</summary>
    public static ApiError? ValidateFollowUp(string field, WireSpec? job) => job is null ? null
        : ValidateTotalSize(job, field) ?? ValidateFollowUpFields(field, job)
            ?? FieldValidator.ValidateFollowUpHeaders(field, job);

    // Stops at the first invalid follow-up, because an error takes much longer to build than a valid job to check.
    private static ApiError? ValidateFollowUpFields(string field, WireSpec? job) => job is null ? null
        : job.Id.Length > 0
            ? ApiErrors.InvalidField($"{field}.id", "it must be empty: the cluster assigns the job's ID.")
        : job.Batch.Length > 0
            ? ApiErrors.InvalidField($"{field}.batch", "it must be empty: it joins its predecessor's batch.")
        : job.Unique is { Version: not 0 }
            ? ApiErrors.InvalidField($"{field}.unique.version", "a follow-up cannot have a version. Omit it.")
        : ResumeRequests.ValidateTemplate(field, job, "a follow-up")
            ?? ValidateFields(job, field)
            ?? ValidateFollowUpFields(JoinFieldPath(field, "on_success"), job.OnSuccess)
            ?? ValidateFollowUpFields(JoinFieldPath(field, "on_dead"), job.OnDead);

    /// <summary>Limits the follow-ups, which take far more memory and time than their size in a request.</summary>
    public static ApiError? ValidateFollowUpCount(string field, WireSpec job)
    {
        var count = CountFollowUps(job);
        return count <= Nesting.MaxTotalFollowUps ? null : ApiErrors.InvalidField(
            job.OnSuccess is null ? $"{field}.on_dead" : $"{field}.on_success",
            $"the job has {count} follow-ups; the limit is {Nesting.MaxTotalFollowUps}. Let a job submit the rest.");
    }

    /// <summary>The number of a job's direct and indirect follow-ups.</summary>
    public static int CountFollowUps(WireSpec job) =>
        (job.OnSuccess is { } next ? 1 + CountFollowUps(next) : 0)
        + (job.OnDead is { } dead ? 1 + CountFollowUps(dead) : 0);

    /// <summary>The total payload size of a job and all its follow-ups, in bytes.</summary>
    public static int GetTotalPayloadBytes(WireSpec? job) =>
        job is null ? 0 : job.Payload.Length + GetTotalPayloadBytes(job.OnSuccess) + GetTotalPayloadBytes(job.OnDead);

    // Returns the field path of a follow-up whose due time is too far ahead, or null. This is checked at submission
    // because the engine would reject the follow-up only after its predecessor finishes.
    private string? FindTooDistantDueField(WireSpec? next, string field)
    {
        if (next is null)
        {
            return null;
        }

        return GetDueOrDelayMs(next) > Limits.MaxDueMs
            ? $"{field}.{(next.WhenCase == WireSpec.WhenOneofCase.Due ? "due" : "delay")}"
            : FindTooDistantDueField(next.OnSuccess, $"{field}.on_success")
                ?? FindTooDistantDueField(next.OnDead, $"{field}.on_dead");
    }

    private ApiError? AuthorizeShellCommands(WireSpec job) => caller.CheckCommandRole(
        HasShellCommand(job), ns);

    /// <summary>Whether the job or any of its follow-ups is a command.</summary>
    public static bool HasShellCommand(WireSpec? job) => job is not null
        && (ShellJobDetector.HasCommand(job.Type, job.ContentType)
            || HasShellCommand(job.OnSuccess) || HasShellCommand(job.OnDead));

    private static ApiError? ValidateDue(WireSpec job, string field) => job.WhenCase switch
    {
        WireSpec.WhenOneofCase.Due when !Times.IsValid(job.Due) =>
            ApiErrors.InvalidField($"{field}.due", "it is not a valid timestamp."),
        WireSpec.WhenOneofCase.Delay when !Times.IsValid(job.Delay) =>
            ApiErrors.InvalidField($"{field}.delay", "it is not a valid duration."),
        _ => null,
    };

    private NewJob ToNewJob(WireSpec job, string queue, string timeZone, long owner, JobLineage? lineage)
    {
        var body = new ArrayBufferWriter<byte>(72 + job.Payload.Length);
        var spec = new NewJob
        {
            Id = Encoding.UTF8.GetBytes(GetFullJobId(job)),
            BatchName = Encoding.UTF8.GetBytes(job.Batch),
            QueueIndex = GetOrAddQueueIndex(queue),
            DueMs = GetDueOrDelayMs(job),
            DueIsDelay = job.WhenCase != WireSpec.WhenOneofCase.Due,
            Spec = ToEngineSpec(job, body, featureLevel >= FeatureLevels.Version1Rc3, timeZone, lineage),
        };
        var hash = job.Batch.Length == 0
            ? ComputeContentHash(job, in spec, queue)
            : ContentHash.ComputeForBatchJob(job.Type, queue);
        JobBody.WriteOwner(body, owner);
        return spec with { ContentHash = hash, Spec = spec.Spec with { Body = body.WrittenMemory } };
    }

    private ulong ComputeContentHash(WireSpec job, in NewJob converted, string queue)
    {
        var hashed = WithDefaultAttempts(job, in converted);
        hashed = HasEncodedPayload(job) ? EncodedPayloads.ToComparable(in hashed) : hashed;
        return ContentHash.MixInOwner(
            ContentHashOwnerId,
            ContentHash.CreateJobHasher(in hashed, queue)(
                hashed.DueMs, hashed.Spec.Key.Span, JobBody.WithoutTraceContext(hashed.Spec.Body).Span));
    }

    private Engine.JobSpec ToEngineSpec(
        WireSpec job, ArrayBufferWriter<byte> body, bool inheritsAttempts, string timeZone = "",
        JobLineage? lineage = null)
    {
        new JobBody(job.Type, job.ContentType, SortByKey(job.Headers), SortByKey(job.Labels), job.Payload.Memory)
        {
            Runbook = job.Runbook,
            TimeZone = timeZone,
            Lineage = lineage,
        }.Write(body);
        return new Engine.JobSpec
        {
            Priority = job.HasPriority ? (byte)job.Priority : Limits.DefaultPriority,
            Policy = PolicyMapper.ToRunPolicy(job, inheritsAttempts),
            Key = Encoding.UTF8.GetBytes(job.Key),
            StartDeadlineMs = job.StartDeadline is null ? 0 : Times.ToMsRoundedUp(job.StartDeadline),
            Unique = job.Unique is null ? null : PolicyMapper.ToUniqueRule(job.Unique, caller.GetUniqueKeyOwner(ns)),
            OnSuccess = EncodeFollowUpTemplate(job.OnSuccess, inheritsAttempts),
            OnDead = EncodeFollowUpTemplate(job.OnDead, inheritsAttempts),
            After = ResumeRequests.Encode(job.After),
            Body = body.WrittenMemory,
        };
    }

    private ReadOnlyMemory<byte> EncodeFollowUpTemplate(WireSpec? next, bool inheritsAttempts)
    {
        if (next is null)
        {
            return default;
        }

        var (template, isDelay) = (new ArrayBufferWriter<byte>(), next.WhenCase != WireSpec.WhenOneofCase.Due);
        var dueMs = GetDueOrDelayMs(next) + (isDelay ? 0 : epochUnixMs);
        new FollowUpTemplate(next.Queue, dueMs, isDelay, ToEngineSpec(next, new(), inheritsAttempts)).Write(template);
        return template.WrittenMemory;
    }

    // Times in the past and negative delays mean now.
    private long GetDueOrDelayMs(WireSpec job) => job.WhenCase switch
    {
        WireSpec.WhenOneofCase.Due => Math.Max(0, Times.ToMsRoundedUp(job.Due) - epochUnixMs),
        WireSpec.WhenOneofCase.Delay => Math.Max(0, Times.ToMsRoundedUp(job.Delay)),
        _ => 0,
    };

    private int GetOrAddQueueIndex(string queue)
    {
        if (!_queueIndexByName.TryGetValue(queue, out var position))
        {
            position = _queueNames.Count;
            _queueIndexByName.Add(queue, position);
            _queueNames.Add(queue);
        }

        return position;
    }

    // Sorts map entries by key, so that equal requests serialize to the same bytes whatever order their entries arrived
    // in.
    private static KeyValuePair<string, string>[] SortByKey(MapField<string, string> map) =>
        map.Count == 0 ? [] : [.. map.OrderBy(pair => pair.Key, StringComparer.Ordinal)];
}
