using Google.Protobuf;
using Sched.V1;
using Limits = Sched.Engine.Limits;

namespace Sched.Server.Jobs;

/// <summary>Validates and converts the fields for saved state, suspensions and dependents.</summary>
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
        (request.Number < 1
            ? ApiErrors.InvalidField("number", "it must be 1 for a lease's first save, and higher for each later save.")
            : null)
        | (request.State.Length > FieldRanges.SaveStateRequest.StateLength.Max
            ? ApiErrors.InvalidField(
                "state",
                $"{request.State.Length} bytes; the limit is {FieldRanges.SaveStateRequest.StateLength.Max}. Store "
                    + "the data elsewhere, and save a reference to it.")
            : null)
        | FieldValidator.ValidateKey("step", request.Step)
        | (request.Wait is { } wait ? ValidateSuspension(wait) : null);

    public static long GetTimeoutMs(Suspension wait) =>
        wait.Timeout is { } timeout ? Times.ToMsOrMinusOne(timeout) : Limits.DefaultSuspensionMs;

    public static DependencyFailure GetFailurePolicy(Dependencies after) =>
        after.OnFailure == DependencyFailure.Unspecified ? DependencyFailure.Wait : after.OnFailure;

    /// <summary>Serializes a job's dependencies so that equivalent requests have the same content hash.</summary>
    public static byte[] Encode(Dependencies? after) =>
        after is null ? [] : new Dependencies(after) { OnFailure = GetFailurePolicy(after) }.ToByteArray();

    private static ApiError? ValidateSuspension(Suspension wait) =>
        new TargetNames(wait.Jobs, wait.Batches).Validate("wait")
        | (GetTimeoutMs(wait) is < Limits.MinSuspensionMs or > Limits.MaxSuspensionMs
            ? ApiErrors.InvalidField("wait.timeout", "it must be between 1 s and 30 days.")
            : null);
}
