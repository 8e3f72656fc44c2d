using Grpc.Core;
using Sched.Engine;
using Sched.Server.Queues;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Schedules;

/// <summary>
/// Implements ApplyScheduleSet: decides whether a request applies, and applies its queues. The engine knows which build
/// owns a set, and everything else is done with the commands of the other RPCs, under the same authorization.
/// </summary>
internal sealed partial class ScheduleEndpoint
{
    // The owner of a set renews its claim well within Limits.AppBuildClaimTimeoutMs. Other builds return sooner, so
    // that they take over soon after the owner stops.
    private const long SettledDelayMs = 120_000;
    private const long UnsettledDelayMs = 10_000;

    // The sets that a build is applying. Without this lock, an older build that has just lost a set could write after
    // the newer build. Used only on the node's scheduler.
    private readonly Dictionary<(string Space, string Set), TaskCompletionSource> _setLocks = [];

    public override Task<ApplyScheduleSetResponse> ApplyScheduleSet(
        ApplyScheduleSetRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            request.Namespace = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ScheduleSetRules.Validate(request);
            var response = request.Build.Length == 0 || request.ValidateOnly
                ? await ApplyDeclarationsAsync(request, ReadApplied(request), context)
                : await ApplyAsBuildAsync(request, context);
            if (request.Build.Length > 0)
            {
                response.NextRequestDelay = Times.ToDuration(response.Settled ? SettledDelayMs : UnsettledDelayMs);
            }

            return response;
        });

    private async Task<ApplyScheduleSetResponse> ApplyAsBuildAsync(
        ApplyScheduleSetRequest request, ServerCallContext context)
    {
        if (!await ClaimSetAsync(request, [], context) || request.Stopping)
        {
            return new ApplyScheduleSetResponse();
        }

        if (request.Settled && ReadApplied(request).IsLastBuild(request.Build))
        {
            return new ApplyScheduleSetResponse { IsOwner = true, Settled = true };
        }

        var key = (request.Namespace, request.Set);
        var released = new TaskCompletionSource();
        while (!_setLocks.TryAdd(key, released))
        {
            await _setLocks[key].Task;
        }

        try
        {
            // A newer build may have taken the set while this request waited.
            context.CancellationToken.ThrowIfCancellationRequested();
            if (!await ClaimSetAsync(request, [], context))
            {
                return new ApplyScheduleSetResponse();
            }

            var applied = ReadApplied(request);
            var response = await ApplyDeclarationsAsync(request, applied, context);
            var accepted = request.Schedules.Where((_, i) => response.Schedules[i].Error is null);
            var hashes = applied.HashesWith(accepted, request.Build);
            if (!hashes.SequenceEqual(applied.Hashes))
            {
                await ClaimSetAsync(request, hashes, context);
            }

            return response;
        }
        finally
        {
            _setLocks.Remove(key);
            released.SetResult();
        }
    }

    /// <summary>Records that the process runs or stops, and returns whether its build owns the set.</summary>
    /// <param name="hashes">The new <see cref="AppliedDeclarations.Hashes"/>; empty keeps the stored hashes.</param>
    private async Task<bool> ClaimSetAsync(ApplyScheduleSetRequest request, long[] hashes, ServerCallContext context)
    {
        var (ns, caller) = (request.Namespace, Caller.FromContext(context));
        ThrowIf(await _authorizer.AuthorizeSetClaimAsync(caller, ns, request.Set, context.CancellationToken));
        var applied = await node.Runtime.ProposeAsync(
            caller.DisplayName, new ClaimScheduleSet(ns, request.Set, request.Build)
            {
                Owner = caller.GetUniqueKeyOwner(ns),
                Process = request.Process,
                IsStopping = request.Stopping,
                State = hashes,
            });
        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(applied.Result.Code, request.Set, queue: ""));
        return applied.Result.ReturnValue == 1;
    }

    private AppliedDeclarations ReadApplied(ApplyScheduleSetRequest request) =>
        new(node.Host.Read(engine => engine.Schedules.GetSetState(request.Namespace, request.Set)));

    private async Task<ApplyScheduleSetResponse> ApplyDeclarationsAsync(
        ApplyScheduleSetRequest request, AppliedDeclarations applied, ServerCallContext context)
    {
        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var response = new ApplyScheduleSetResponse { IsOwner = true, Settled = true };
        foreach (var queue in request.Queues)
        {
            if (await DeclareQueueAsync(request, queue, Caller.FromContext(context)) is not { } error)
            {
                continue;
            }

            // A retry does not change that the queue is missing, or that someone else has set its limits.
            var isPermanent = error.Reason is ErrorReason.PermissionDenied or ErrorReason.QueueNotFound;
            response.Settled &= isPermanent;
            if (!isPermanent || queue.Limits?.CalculateSize() > 0)
            {
                response.RejectedQueues.Add(new RejectedQueue { Name = queue.Name, Error = error.ToItemError() });
            }
        }

        var members = await ListMembersAsync(request, Caller.FromContext(context));
        response.PreviousSize = members.Count;
        response.Schedules.Add(await PutDeclaredAsync(request, applied, context));
        var mayPrune = response.Schedules.All(static schedule => schedule.Error is null);
        IEnumerable<string> candidates = request.Partial ? request.Prune : members;
        response.Schedules.Add(await ChangeUndeclaredAsync(request, candidates, mayPrune, context));
        response.Settled &= response.Schedules.All(static schedule => schedule.Error is null);
        return response;
    }

    private async Task<ApiError?> DeclareQueueAsync(ApplyScheduleSetRequest request, DeclaredQueue queue, Caller caller)
    {
        var ns = request.Namespace;
        var put = new PutQueueRequest { Name = queue.Name, Limits = queue.Limits, Set = request.Set };
        var error = QueueRequests.Validate(node, caller, ns, put);
        if (error is not null || request.ValidateOnly)
        {
            return error;
        }

        var applied = await node.Runtime.ProposeAsync(caller.DisplayName, QueueRequests.ToCommand(ns, put));
        return node.CreateNamespaceErrors(ns).FromResultCode(applied.Result.Code, queue.Name, queue.Name);
    }
}
