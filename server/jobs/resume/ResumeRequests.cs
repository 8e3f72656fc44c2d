using Google.Protobuf;
using Sched.V1;
using Limits = Sched.Engine.Limits;

namespace Sched.Server.Jobs;

/// <summary>Validates and converts the fields for saved state, suspensions, dependents and children.</summary>
internal static class ResumeRequests
{
    /// <summary>Whether a job refers to others, so that it needs a <see cref="TargetResolver"/>.</summary>
    public static bool RefersToOtherJobs(JobSpec job) => job.After is not null || job.ParentLease.Length > 0;

    public static ApiError? ValidateJob(string field, JobSpec job) =>
        TargetNames.FromJob(job)?.Validate($"{field}.after")
        | (job.After is { } after && !Enum.IsDefined(after.OnFailure)
            ? ApiErrors.InvalidField($"{field}.after.on_failure", "use WAIT, CANCEL or RUN.")
            : null)
        | (job.ParentLease.Length == 0 ? null : ValidateChild(field, job));

    /// <summary>Rejects the references in a job that the cluster submits later.</summary>
    /// <param name="field">The job's path.</param>
    /// <param name="job">The job.</param>
    /// <param name="what">The kind of job, with an article: "a follow-up".</param>
    public static ApiError? ValidateTemplate(string field, JobSpec? job, string what) =>
        job is { After: not null } ? ApiErrors.InvalidField($"{field}.after", $"{what} cannot have parents. Omit it.")
        : job is { ParentLease.Length: > 0 }
            ? ApiErrors.InvalidField($"{field}.parent_lease", $"{what} cannot be a child. Omit it.")
        : null;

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

    public static ParentFailure GetFailurePolicy(Dependencies after) =>
        after.OnFailure == ParentFailure.Unspecified ? ParentFailure.Wait : after.OnFailure;

    /// <summary>Serializes a job's parents so that equivalent requests have the same content hash.</summary>
    public static byte[] Encode(Dependencies? after) =>
        after is null ? [] : new Dependencies(after) { OnFailure = GetFailurePolicy(after) }.ToByteArray();

    private static ApiError? ValidateSuspension(Suspension wait) =>
        new TargetNames(wait.Jobs, wait.Batches).Validate("wait")
        | (GetTimeoutMs(wait) is < Limits.MinSuspensionMs or > Limits.MaxSuspensionMs
            ? ApiErrors.InvalidField("wait.timeout", "it must be between 1 s and 30 days.")
            : null);

    private static ApiError? ValidateChild(string field, JobSpec job) =>
        (LeaseHandle.TryParse(job.ParentLease, out _)
            ? null
            : ApiErrors.InvalidField($"{field}.parent_lease", "pass the 'lease' of the running parent job."))
        | (job.Id.Length > 0
            ? null
            : ApiErrors.InvalidField($"{field}.id", "a child requires a name, so that it is submitted only once."))
        | (job.Batch.Length == 0
            ? null
            : ApiErrors.InvalidField($"{field}.batch", "a child cannot join a batch. Omit it, or omit parent_lease."))
        | (job.Unique?.OnConflict == V1.UniqueConflict.ReturnExisting
            ? ApiErrors.InvalidField(
                $"{field}.unique.on_conflict",
                "a child cannot use RETURN_EXISTING, because the next attempt could submit it again. Use REJECT, "
                    + "REPLACE or LATEST, or omit parent_lease.")
            : null);
}
