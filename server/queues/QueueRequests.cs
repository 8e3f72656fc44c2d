using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>Validates and authorizes queue policies in requests, and converts them for the engine.</summary>
internal static class QueueRequests
{
    public static ApiError? Validate(Replica node, Caller caller, string space, PutQueueRequest request) =>
        ValidateFields(request)
        ?? (caller.IsOwnOnly && !MayDeclare(node, caller, space, request)
            ? AuthErrors.PermissionDenied(caller.Principal, Role.Operate, space)
            : null);

    public static PutQueue ToCommand(string space, PutQueueRequest request)
    {
        var defaults = (request.Retry is null ? RunPolicy.Unset : PolicyMapper.PolicyOf(request.Retry)) with
        {
            RunTimeoutMs = PolicyMapper.RunTimeoutOf(request.RunTimeout),
        };
        return new PutQueue(space, request.Name, defaults)
        {
            Limits = PolicyMapper.LimitsOf(request.Limits),
            History = PolicyMapper.HistoryOf(request.Retention),
            AgingMs = request.Aging is null ? 0 : Times.CeilingMs(request.Aging),
            Ordering = (KeyOrdering)Math.Max(0, (int)request.Ordering - 1),
            Application = Principal.MarkOf(request.Set),
            ResetsDeclared = request.ResetDeclaredLimits,
        };
    }

    private static ApiError? ValidateFields(PutQueueRequest request) =>
        FieldValidator.Name("name", request.Name)
        | PolicyValidator.Retry("retry", request.Retry)
        | PolicyValidator.RunTimeout("run_timeout", request.RunTimeout)
        | PolicyValidator.QueueLimits("limits", request.Limits)
        | PolicyValidator.History("retention", request.Retention)
        | PolicyValidator.Aging("aging", request.Aging)
        | PolicyValidator.Known("ordering", request.Ordering)
        | (request is { Set.Length: > 0, Ordering: not Ordering.Unspecified }
            ? InvalidField("ordering", "it cannot be combined with set. An operator must set it.")
            : null)
        | (request.Set.Length == 0 ? null : FieldValidator.Name("set", request.Set))
        | (request is { Set.Length: > 0, ResetDeclaredLimits: true }
            ? InvalidField("reset_declared_limits", "it cannot be combined with set. Omit one of them.")
            : null);

    private static bool MayDeclare(Replica node, Caller caller, string space, PutQueueRequest request) =>
        caller.Principal.MayTakeFrom(space, request.Name)
        && caller.Owns(node.Host.Read(engine => engine.Schedules.OwnerOfSet(space, request.Set)));
}
