using Google.Protobuf;
using Sched.V1;
using Limits = Sched.Engine.Limits;

namespace Sched.Server.Jobs;

/// <summary>Validates and converts the fields for saved state, steps, signals, suspensions and dependents.</summary>
internal static class ResumeRequests
{
    public static ApiError? ValidateJob(string field, JobSpec job) =>
        TargetNames.FromJob(job)?.Validate($"{field}.after")
        | (job.After is { } after && !Enum.IsDefined(after.OnFailure)
            ? ApiErrors.InvalidField($"{field}.after.on_failure", "use WAIT, CANCEL or RUN.")
            : null);

    /// <summary>Rejects the dependencies of a job that the cluster submits later.</summary>
    /// <param name="field">The job's path.</param>
    /// <param name="job">The job.</param>
    /// <param name="what">The kind of job, with an article: "a follow-up".</param>
    public static ApiError? ValidateTemplate(string field, JobSpec? job, string what) =>
        job?.After is null
            ? null
            : ApiErrors.InvalidField($"{field}.after", $"{what} cannot have dependencies. Omit it.");

    public static ApiError? ValidateSave(SaveStateRequest request) =>
        ValidateNumber(request.Number)
        | (request.State.Length > FieldRanges.SaveStateRequest.StateLength.Max
            ? ApiErrors.InvalidField(
                "state",
                $"{request.State.Length} bytes; the limit is {FieldRanges.SaveStateRequest.StateLength.Max}. Store "
                    + "the data elsewhere, and save a reference to it.")
            : null)
        | FieldValidator.ValidateKey("step", request.Step)
        | (request.Wait is { } wait ? ValidateSuspension(wait) : null);

    public static ApiError? ValidateSave(SaveStepRequest request) => ValidateNumber(request.Number)
        | (request.Step is { } step
            ? ValidateName("step.name", step.Name) | ToError("step.value", FieldRules.CheckValue(step.Value.Span))
            : null)
        | (request.Wait is { } wait ? ValidateSuspension(wait) : null)
        | (request.Sleep is null || Times.IsValid(request.Sleep) ? null : InvalidDuration("sleep"))
        | (request.Signal?.Timeout is { } limit && !Times.IsValid(limit) ? InvalidDuration("signal.timeout") : null)
        | (request is { Step: null, SuspensionCase: SaveStepRequest.SuspensionOneofCase.None }
            or { Step.State: StepState.StepStarted, SuspensionCase: SaveStepRequest.SuspensionOneofCase.None }
            or { Step.State: StepState.StepFinished, Wait: null, Signal: null }
            or { Step.State: StepState.StepWaiting, Sleep: null }
            ? null
            : ApiErrors.InvalidField(
                "step.state",
                "use STEP_WAITING with 'wait' or 'signal', STEP_FINISHED with 'sleep', and otherwise any state."));

    public static ApiError? ValidateSignal(SignalJobRequest request) => FieldValidator.ValidateId("id", request.Id)
        | ValidateName("name", request.Name)
        | ToError("value", FieldRules.CheckSignalValue(request.Value.Span));

    /// <summary>The length of a sleep or of a wait for a signal.</summary>
    /// <param name="duration">Null for no end.</param>
    public static long GetTimeoutMs(Google.Protobuf.WellKnownTypes.Duration? duration) => duration is null
        ? Engine.Suspension.Forever
        : Math.Clamp(Times.ToMsRoundedUp(duration), Limits.MinSuspensionMs, Engine.Suspension.Forever);

    public static long GetTimeoutMs(Suspension wait) =>
        wait.Timeout is { } timeout ? Times.ToMsOrMinusOne(timeout) : Limits.DefaultSuspensionMs;

    public static DependencyFailure GetFailurePolicy(Dependencies after) =>
        after.OnFailure == DependencyFailure.Unspecified ? DependencyFailure.Wait : after.OnFailure;

    /// <summary>Serializes a job's dependencies so that equivalent requests have the same content hash.</summary>
    public static byte[] Encode(Dependencies? after) =>
        after is null ? [] : new Dependencies(after) { OnFailure = GetFailurePolicy(after) }.ToByteArray();

    private static ApiError? ValidateNumber(long number) => number < 1
        ? ApiErrors.InvalidField("number", "it must be 1 for a lease's first save, and higher for each later save.")
        : null;

    private static ApiError? ValidateName(string field, string name) => name.Length == 0
        ? ApiErrors.InvalidField(field, "it is missing.")
        : FieldValidator.ValidateKey(field, name);

    private static ApiError? ToError(string field, string? why) =>
        why is null ? null : ApiErrors.InvalidField(field, why);

    private static ApiError InvalidDuration(string field) => ApiErrors.InvalidField(field, "invalid duration.");

    private static ApiError? ValidateSuspension(Suspension wait) =>
        new TargetNames(wait.Jobs, wait.Batches).Validate("wait")
        | (GetTimeoutMs(wait) is < Limits.MinSuspensionMs or > Limits.MaxSuspensionMs
            ? ApiErrors.InvalidField("wait.timeout", "it must be between 1 s and 30 days.")
            : null);
}
