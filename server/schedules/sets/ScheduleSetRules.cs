using Grpc.Core;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Schedules;

/// <summary>The rules of ApplyScheduleSet that depend only on the request and on one existing schedule.</summary>
internal static class ScheduleSetRules
{
    /// <summary>In a label filter, this key selects by the schedule's set. It is not stored as a label.</summary>
    public const string SetLabelFilterKey = "sched/set";

    // Another application's schedule is invisible, so a conflict with it is reported as SCHEDULE_NOT_FOUND.
    private static readonly ErrorReason[] RetryableErrorReasons =
    [
        ErrorReason.CalendarNotFound, ErrorReason.QueueNotFound, ErrorReason.OwnedByOtherSet,
        ErrorReason.ScheduleNotFound,
    ];

    /// <exception cref="RpcException">The request as a whole is invalid or too large.</exception>
    public static void Validate(ApplyScheduleSetRequest request)
    {
        RequestDefaults.ValidateSubmitSize(request.CalculateSize());
        (string Field, int Count)[] lists =
            [("schedules", request.Schedules.Count), ("queues", request.Queues.Count), ("prune", request.Prune.Count)];
        foreach (var (field, count) in lists.Where(static list => list.Count > 0))
        {
            RequestDefaults.ValidateItemCount(field, count);
        }

        var isBuild = request.Build.Length > 0;
        var hasSet = request.Set.Length > 0 || isBuild || request.Queues.Count > 0 || request.Prune.Count > 0;
        var duplicateName = request.Schedules.CountBy(static schedule => schedule.Name)
            .FirstOrDefault(static name => name.Value > 1).Key;
        ThrowIf((hasSet ? FieldValidator.ValidateName("set", request.Set) : null)
            | (isBuild ? FieldValidator.ValidateName("build", request.Build) : null)
            | (duplicateName is null ? null : InvalidField("schedules", $"'{duplicateName}' is listed twice."))
            | (isBuild && request.Prune.Count > 0
                ? InvalidField("build", "it cannot be combined with prune. Omit one.")
                : null)
            | (request.Stopping && (!isBuild || request.ValidateOnly)
                ? InvalidField("stopping", "it requires build, and cannot be combined with validate_only.")
                : null));
    }

    /// <summary>Rejects a label that would look like membership of a set.</summary>
    public static ApiError? ValidateLabels(string field, ScheduleSpec schedule) =>
        schedule.Labels.ContainsKey(SetLabelFilterKey)
            ? InvalidField(field, $"the key '{SetLabelFilterKey}' is reserved. Use the field 'set'.")
            : null;

    /// <summary>Whether a schedule matches every entry of a label filter.</summary>
    public static bool MatchesLabels(ScheduleSpec schedule, IEnumerable<KeyValuePair<string, string>> filter) =>
        filter.All(label => label.Key == SetLabelFilterKey
            ? schedule.Set == label.Value
            : schedule.Labels.TryGetValue(label.Key, out var value) && value == label.Value);

    /// <summary>Returns why a declaration must not replace an existing schedule; null if it may.</summary>
    public static ApiError? FindConflict(ApplyScheduleSetRequest request, ScheduleSpec declared, StoredSchedule? stored)
    {
        var isFile = request.Build.Length == 0;
        if (stored is null)
        {
            return null;
        }

        // A set never pauses a schedule, so the file would be reported as applied while the schedule keeps running.
        if (isFile && declared.Paused && stored.State == ScheduleState.Active)
        {
            return new ApiError(
                StatusCode.FailedPrecondition, ErrorReason.InvalidState,
                $"Schedule '{declared.Name}' is active, and 'paused' applies only to a new schedule. Remove 'paused', "
                + $"or pause it first: schedctl schedule pause {ShellCommand.Quote(declared.Name)} "
                + $"--namespace {ShellCommand.Quote(request.Namespace)}");
        }

        if (request.TakeOver || stored.Set == request.Set || (!isFile && stored.Set.Length == 0))
        {
            return null;
        }

        var owner = stored.Set.Length > 0 ? $"belongs to set '{stored.Set}'" : "exists and belongs to no set";
        var alternative = isFile ? ", or add --take-over to replace it" : "";
        return new ApiError(
            StatusCode.FailedPrecondition, ErrorReason.OwnedByOtherSet,
            $"Schedule '{declared.Name}' {owner}. Choose another name{alternative}.");
    }

    /// <summary>
    /// Returns the put for a declaration. Its etag detects a concurrent change, which could be a move to another set.
    /// </summary>
    public static PutSchedule ToPutSchedule(
        ApplyScheduleSetRequest request, ScheduleSpec declared, StoredSchedule? stored) =>
        new()
        {
            Schedule = new ScheduleSpec(declared) { Set = request.Set },

            // Without a set, the schedule may be an application's. An etag would make this put an edit, after which the
            // application could read the file's payload.
            Etag = request.TakeOver ? ""
                : stored is null ? ScheduleRequestConverter.CreateOnlyEtag
                : request.Set.Length == 0 ? ""
                : stored.Etag,
        };

    /// <summary>Whether the same declaration may be accepted later. False if there is no error.</summary>
    public static bool IsRetryableError(ItemError? error) => error is not null
        && ((StatusCode)error.Code is StatusCode.Aborted or StatusCode.ResourceExhausted or StatusCode.Unavailable
            || RetryableErrorReasons.Select(GetReasonName).Contains(error.Reason));

    public static ApplyOutcome ToApplyOutcome(ScheduleResult put) => put.Changed switch
    {
        { Created: true } => ApplyOutcome.Created,
        { Unchanged: true } => ApplyOutcome.Unchanged,
        _ => ApplyOutcome.Updated,
    };

    /// <summary>Records one step of a schedule, which has the given outcome unless the step was rejected.</summary>
    public static void RecordStepResult(AppliedSchedule result, ScheduleResult step, ApplyOutcome outcome)
    {
        result.Outcome = step.Error is null ? outcome : ApplyOutcome.Rejected;
        result.Error = step.Error;
        result.Change = step.Changed is { Change.Length: > 0 } changed ? changed.Change : result.Change;
    }
}
