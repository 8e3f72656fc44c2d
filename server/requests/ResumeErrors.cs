using Grpc.Core;
using Sched.Engine;
using Sched.V1;

namespace Sched.Server.Requests;

/// <summary>The errors of saves, signals, suspensions, dependents and groups of children.</summary>
internal static class ResumeErrors
{
    /// <summary>Returns null for a code of another feature.</summary>
    /// <param name="code">The engine's result code.</param>
    /// <param name="what">The ID or name of the target or group that the code is about.</param>
    public static ApiError? FromResultCode(ResultCode code, string what) => code switch
    {
        ResultCode.TargetNotFound => new(
            StatusCode.NotFound, ErrorReason.JobNotFound,
            $"Cannot wait for job '{what}': it does not exist in this namespace, its retention has expired, or you may "
                + "not read its result. Submit it first, with the same token name.",
            ("id", what)),
        ResultCode.BatchOpen => new(
            StatusCode.FailedPrecondition, ErrorReason.InvalidState,
            $"Cannot wait for batch '{what}', because it is open. Close it first.", ("batch", what)),
        ResultCode.WaitCycle => Cycle(
            "The job could wait for itself. A job with 'after' cannot join a batch that it or another job waits for, "
                + "or take the unique key of an awaited job. No job can replace its dependency, or wait behind a "
                + "job that waits for its batch. Use another batch or key."),
        ResultCode.SingleAttempt => new(
            StatusCode.FailedPrecondition, ErrorReason.InvalidState,
            "A job with only one attempt cannot save state, run steps or children, or suspend, because it never starts "
                + "again. Submit it with AT_LEAST_ONCE delivery and max_attempts of at least 2."),
        ResultCode.TooManySuspensions => LimitReached(
            "suspensions",
            $"The job has reached the limit of {Limits.MaxSuspensionsPerJob:N0} suspensions. Sleep or wait less "
                + "often, or continue in a new job."),
        ResultCode.GroupNotFound => GroupNotFinished(what),
        ResultCode.ChildrenChanged => ChildrenChanged(what),
        ResultCode.FamilyTooLarge => FamilyTooLarge(what, "children", "a limit. Submit fewer children."),
        ResultCode.TooManyWaitReferences => TooManyWaitReferences(Limits.MaxWaitReferences),
        ResultCode.StepsTooLarge => StepsTooLarge(
            "steps",
            $"A job can have {Limits.MaxStepsPerJob:N0} steps, and their values 4 MiB together. Store large data "
                + "elsewhere and return a reference, or use a cursor or children. Then requeue the job."),
        ResultCode.AlreadySignalled => SignalTooLate(
            what, "signalled", $"Job '{what}' has already received this signal with another value, which counts."),
        ResultCode.SignalTimedOut => SignalTooLate(
            what, "timed_out", $"Job '{what}' has gone on without this signal, because its wait timed out."),
        ResultCode.TooManySignals => new(
            StatusCode.FailedPrecondition, ErrorReason.TooManySignals,
            $"Job '{what}' cannot keep this signal. A job can have {Limits.MaxEarlySignalsPerJob} signals that "
                + "it has not waited for yet, and all its signals 4 MiB together. Send fewer or smaller signals.",
            ("limit", "signals")),
        _ => null,
    };

    public static ApiError SignalAfterEnd(string id) => SignalTooLate(
        id, "finished", $"Job '{id}' has finished or was cancelled, and has not taken this signal in the last hour.");

    public static ApiError StepsTooLargeForLevel() => StepsTooLarge(
        "saved_state",
        $"Until the upgrade is finalized, the names and values of a job's steps share {Limits.MaxSavedStateBytes} "
            + "bytes. Run 'schedctl cluster finalize', and requeue the job.");

    public static ApiError TooManyWaitReferences(long maxInCluster) => LimitReached(
        "wait_references",
        $"Too many jobs are awaited or are children: the limit is {maxInCluster:N0} references per cluster, and a "
            + "namespace can use half of what the others leave. Wait for a batch instead of its jobs, retry when some "
            + "jobs have finished, or delete dead jobs.");

    public static ApiError GroupNotFinished(string group) => ApiErrors.InvalidField(
        "name", $"the job has no finished group '{group}'. Call RunChildren until it returns CHILDREN_FINISHED.");

    public static ApiError ChildrenChanged(string group) => new(
        StatusCode.FailedPrecondition, ErrorReason.ChildrenChanged,
        $"An earlier attempt has submitted the group '{group}' with other items, or in another order. Deploy a build "
            + "that passes the same items, such as the previous build: the job then continues, and no child runs "
            + "again. If the list came from a query, let the build pass this job's existing children, which "
            + "'schedctl job list --parent' shows, or cancel the job and submit its remaining work as a new job.",
        ("group", group));

    /// <param name="group">The group's name.</param>
    /// <param name="limit">The limit's name.</param>
    /// <param name="details">The limit's description, followed by the fix.</param>
    public static ApiError FamilyTooLarge(string group, string limit, string details) => new(
        StatusCode.FailedPrecondition, ErrorReason.FamilyTooLarge,
        $"With the children of '{group}', this job and its family alone would exceed {details}",
        ("group", group), ("limit", limit));

    public static ApiError LeaseLost(FencingToken token) =>
        ApiErrors.FromResultCode(ResultCode.LeaseLost, $"{token.Value}")!;

    public static ApiError DependencyRejected(string id) => new(
        StatusCode.NotFound, ErrorReason.JobNotFound,
        $"Cannot wait for job '{id}', because it was rejected earlier in this request. Fix that job first.",
        ("id", id));

    public static ApiError SuspensionCycle() => Cycle(
        "The job would wait for itself. It cannot wait for its own ID, its own batch, an ancestor, a job with the same "
            + "key in its ordered queue, or anything that contains or waits for one of those. Wait for other jobs, or "
            + "give them another key or queue.");

    public static ApiError StaleSave(long number) => ApiErrors.InvalidField(
        "number", $"the lease already has a save with the number {number} or a higher one. Use a higher number.");

    public static ApiError Cycle(string message) =>
        new(StatusCode.FailedPrecondition, ErrorReason.DependencyCycle, message);

    private static ApiError StepsTooLarge(string limit, string message) =>
        new(StatusCode.FailedPrecondition, ErrorReason.StepsTooLarge, message, ("limit", limit));

    private static ApiError SignalTooLate(string id, string cause, string message) =>
        new(StatusCode.FailedPrecondition, ErrorReason.SignalTooLate, message, ("id", id), ("cause", cause));

    private static ApiError LimitReached(string limit, string message) =>
        new(StatusCode.ResourceExhausted, ErrorReason.LimitReached, message, ("limit", limit));
}
