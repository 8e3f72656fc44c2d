using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using NamespaceLimits = Sched.Engine.NamespaceLimits;

namespace Sched.Server.Requests;

/// <summary>
/// Maps one request's engine rejections to errors that name the missing object or the exceeded namespace limit.
/// </summary>
internal sealed class NamespaceErrors(string space, Func<NamespaceLimits> readLimits)
{
    // The namespace's limits, cached because one request can have a thousand rejected jobs.
    private NamespaceLimits? _limits;

    private NamespaceLimits MayHave => _limits ??= readLimits();

    /// <param name="code">The engine's result code.</param>
    /// <param name="what">The ID or name that the request refers to.</param>
    /// <param name="queue">The queue specified in the request.</param>
    public ApiError? Of(ResultCode code, string what, string queue) => code switch
    {
        ResultCode.NamespaceNotFound => ApiErrors.Of(code, space),
        ResultCode.QueueNotFound => ApiErrors.Of(code, queue),
        ResultCode.QueueQuota => Quota(
            "queues", "queues (a deleted queue counts until its jobs are purged, at least an hour)", MayHave.Queues),
        ResultCode.ScheduleQuota => Quota("schedules", "schedules and schedule sets", MayHave.Schedules),
        ResultCode.JobQuota => Quota("jobs", "jobs (unfinished, or batch follow-ups)", MayHave.Jobs),
        ResultCode.PayloadQuota => Quota(
            "bytes", "bytes of unfinished jobs, batch follow-ups, schedules and key versions", MayHave.PayloadBytes),
        ResultCode.SubmitQuota => Quota("submits", "submitted jobs per second", MayHave.SubmitsPerSecond),
        ResultCode.VersionQuota => Quota(
            "jobs",
            $"versions of keys and schedules (each expires after a day; a job quota allows {Limits.VersionsPerJob} "
                + "per job)",
            MayHave.Versions),
        _ => ApiErrors.Of(code, what),
    };

    private ApiError Quota(string limit, string what, long number) => new(
        StatusCode.ResourceExhausted, ErrorReason.QuotaExceeded,
        $"Namespace '{space}' has reached its limit of {number:N0} {what}. To raise it, run: schedctl "
        + $"namespace put {space} --max-{limit} NUMBER.",
        ("limit", limit), ("namespace", space));
}
