using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>Validates and converts the fields that the requests to pause a queue or a key share.</summary>
internal static class PauseRequests
{
    public static ApiError? Validate(string note, Timestamp? until, Duration? duration, V1.PauseSource source) =>
        FieldValidator.ValidateText("note", note, FieldRanges.PauseQueueRequest.NoteLength)
        | FieldValidator.ValidateTime("until", until)
        | FieldValidator.ValidateRange("duration", duration, FieldRanges.PauseQueueRequest.Duration)
        | PolicyValidator.ValidateEnum("source", source)
        | (source == V1.PauseSource.Handler
            ? InvalidField("source", "only a rate-limited ack starts a handler's pause. Use OPERATOR or APPLICATION.")
            : null);

    /// <summary>Returns the source whose pause the request changes.</summary>
    /// <exception cref="Grpc.Core.RpcException">The caller may not change that pause.</exception>
    public static Engine.PauseSource AuthorizeSource(V1.PauseSource source, Caller caller, string ns)
    {
        if (caller.HasOperateRole(ns))
        {
            return source == V1.PauseSource.Unspecified ? Engine.PauseSource.Operator : (Engine.PauseSource)source;
        }

        return source is V1.PauseSource.Unspecified or V1.PauseSource.Application
            ? Engine.PauseSource.Application
            : throw AuthErrors.PermissionDenied(caller.Principal, Role.Operate, ns).ToException();
    }

    /// <summary>Returns the end of a validated pause in cluster time; 0 if it has passed.</summary>
    /// <exception cref="Grpc.Core.RpcException">The end is too far in the future.</exception>
    public static async Task<long> GetEndMsAsync(
        Replica node, Timestamp? until, Duration? duration, CancellationToken token)
    {
        if (until is null && duration is null)
        {
            return PauseMapper.NoEndMs;
        }

        // A new leader has the cluster time only after the barrier.
        await node.Runtime.ReadBarrierAsync(token);
        var epoch = await node.GetEpochUnixMsAsync(token);
        var startMs = node.Runtime.DelayStartMs;
        var endMs = until is null ? startMs + Times.ToMsRoundedUp(duration!) : Times.ToMsRoundedUp(until) - epoch;
        ThrowIf(endMs - startMs <= Limits.MaxPauseMs
            ? null
            : InvalidField("until", $"it is {until}, more than 366 days from now. Omit it for an indefinite pause."));

        // The start may follow a single node's fast clock, so only cluster time shows that the end has passed.
        return endMs > node.Runtime.NowMs ? endMs : 0;
    }
}
