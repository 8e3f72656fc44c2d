using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;

namespace Sched.Server.Queues;

/// <summary>Validates queue policies in requests, and converts them for the engine.</summary>
internal static class QueueRequests
{
    public static PutQueue ToPutQueueCommand(string ns, PutQueueRequest request)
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
            Ordering = ToKeyOrdering(request.Ordering),
            MaxHandlerPauseMs = request.MaxHandlerPause is null ? 0 : Times.ToMsRoundedUp(request.MaxHandlerPause),
            ResetsDeclared = request.ResetDeclaredLimits,
        };
    }

    public static KeyOrdering ToKeyOrdering(Ordering ordering) => (KeyOrdering)Math.Max(0, (int)ordering - 1);

    public static ApiError? Validate(PutQueueRequest request) =>
        FieldValidator.ValidateName("name", request.Name)
        | PolicyValidator.ValidateRetry("retry", request.Retry)
        | PolicyValidator.ValidateRunTimeout("run_timeout", request.RunTimeout)
        | PolicyValidator.ValidateQueueLimits("limits", request.Limits)
        | PolicyValidator.ValidateRetention("retention", request.Retention)
        | FieldValidator.ValidateRange("aging", request.Aging, FieldRanges.PutQueueRequest.Aging)
        | FieldValidator.ValidateRange(
            "max_handler_pause", request.MaxHandlerPause, FieldRanges.PutQueueRequest.MaxHandlerPause)
        | PolicyValidator.ValidateEnum("ordering", request.Ordering)
        | (request.Reset.All(static name => name is "" or "*" || QueuePatch.ResettablePaths.Contains(name))
            ? null
            : ApiErrors.InvalidField("reset", $"it can only name {string.Join(", ", QueuePatch.ResettablePaths)}."));
}
