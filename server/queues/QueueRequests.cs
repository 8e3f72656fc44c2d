using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>Validates and authorizes queue policies in requests, and converts them for the engine.</summary>
internal static class QueueRequests
{
    public static ApiError? Validate(Replica node, Caller caller, string ns, PutQueueRequest request) =>
        ValidateFields(request)
        ?? (caller.IsLimitedToOwnJobs && !MayDeclare(node, caller, ns, request)
            ? AuthErrors.PermissionDenied(caller.Principal, Role.Operate, ns)
            : null);

    public static PutQueue ToCommand(string ns, PutQueueRequest request)
    {
        var defaults = (request.Retry is null ? RunPolicy.Unset : PolicyMapper.ToRunPolicy(request.Retry)) with
        {
            RunTimeoutMs = PolicyMapper.ToRunTimeoutMs(request.RunTimeout),
        };
        return new PutQueue(ns, request.Name, defaults)
        {
            Limits = PolicyMapper.ToQueueLimits(request.Limits),
            History = PolicyMapper.ToRetentionPolicy(request.Retention),
            AgingMs = request.Aging is null ? 0 : Times.ToMsRoundedUp(request.Aging),
            Ordering = (KeyOrdering)Math.Max(0, (int)request.Ordering - 1),
            Application = Principal.ComputeOwnerId(request.Set),
            ResetsDeclared = request.ResetDeclaredLimits,
        };
    }

    private static ApiError? ValidateFields(PutQueueRequest request) =>
        FieldValidator.ValidateName("name", request.Name)
        | PolicyValidator.ValidateRetry("retry", request.Retry)
        | PolicyValidator.ValidateRunTimeout("run_timeout", request.RunTimeout)
        | PolicyValidator.ValidateQueueLimits("limits", request.Limits)
        | PolicyValidator.ValidateRetention("retention", request.Retention)
        | PolicyValidator.ValidateAging("aging", request.Aging)
        | PolicyValidator.ValidateEnum("ordering", request.Ordering)
        | (request is { Set.Length: > 0, Ordering: not Ordering.Unspecified }
            ? InvalidField("ordering", "it cannot be combined with set. An operator must set it.")
            : null)
        | (request.Set.Length == 0 ? null : FieldValidator.ValidateName("set", request.Set))
        | (request is { Set.Length: > 0, ResetDeclaredLimits: true }
            ? InvalidField("reset_declared_limits", "it cannot be combined with set. Omit one of them.")
            : null);

    private static bool MayDeclare(Replica node, Caller caller, string ns, PutQueueRequest request) =>
        caller.Principal.CanLeaseFromQueue(ns, request.Name)
        && caller.IsOwner(node.Host.Read(engine => engine.Schedules.GetSetOwnerId(ns, request.Set)));
}
