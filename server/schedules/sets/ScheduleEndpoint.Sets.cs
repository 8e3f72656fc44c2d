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
    private const long SettledSetPollDelayMs = 120_000;
    private const long UnsettledSetPollDelayMs = 10_000;

    // The sets that a build is applying. Without this lock, an older build that has just lost a set could write after
    // the newer build, and an abandoned request could register a process again after it has stopped.
    private readonly RequestLocks _scheduleSetLocks = new();

    public override Task<ApplyScheduleSetResponse> ApplyScheduleSet(
        ApplyScheduleSetRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            request.Namespace = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ScheduleSetRules.Validate(request);
            var rejectedQueues = await ApplyQueueOrderingsAsync(request, context);
            var response = request.Build.Length == 0 || request.ValidateOnly
                ? await ApplyDeclarationsAsync(
                    request, ReadAppliedDeclarations(request, context), isRetry: false, context)
                : await ClaimAndApplySetAsync(request, context);
            response.RejectedQueues.Add(rejectedQueues);
            if (request.Build.Length > 0)
            {
                response.NextRequestDelay =
                    Times.ToDuration(response.Settled ? SettledSetPollDelayMs : UnsettledSetPollDelayMs);
            }

            return response;
        });

    /// <summary>
    /// Turns on the declared orderings. This depends neither on the set's owner nor on <c>settled</c>: an older build
    /// also submits jobs, and a queue that had unfinished jobs may be empty now.
    /// </summary>
    private async Task<List<RejectedQueue>> ApplyQueueOrderingsAsync(
        ApplyScheduleSetRequest request, ServerCallContext context)
    {
        var rejected = new List<RejectedQueue>();
        var ordered = request.Queues.Where(static queue => queue.Ordering != Ordering.Unspecified).ToList();
        if (request.Stopping || ordered.Count == 0)
        {
            return rejected;
        }

        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var declarations = CreateQueueDeclarations(request, context);
        foreach (var queue in ordered)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            var error = await declarations.ApplyOrderingAsync(queue.Name, queue.Ordering, context.CancellationToken);
            if (error is not null)
            {
                rejected.Add(new RejectedQueue { Name = queue.Name, Error = error.ToItemError() });
            }
        }

        return rejected;
    }

    private async Task<ApplyScheduleSetResponse> ClaimAndApplySetAsync(
        ApplyScheduleSetRequest request, ServerCallContext context)
    {
        ThrowIf(await _authorizer.AuthorizeSetClaimAsync(
            Caller.FromContext(context), request.Namespace, request.Set, context.CancellationToken));
        if (!request.Stopping && !await ClaimSetAsync(request, [], context))
        {
            return new ApplyScheduleSetResponse();
        }

        if (!request.Stopping && request.Settled
            && ReadAppliedDeclarations(request, context).IsLastAppliedBuild(request.Build))
        {
            return new ApplyScheduleSetResponse { IsOwner = true, Settled = true };
        }

        // A stop is recorded even if its caller has left.
        var token = request.Stopping ? CancellationToken.None : context.CancellationToken;
        return await _scheduleSetLocks.RunLockedAsync(
            Caller.FromContext(context), request.Namespace, request.Set, ApplyAsync, token);

        async Task<ApplyScheduleSetResponse> ApplyAsync()
        {
            if (!request.Stopping)
            {
                return await ApplySetUnderLockAsync(request, context);
            }

            await ClaimSetAsync(request, [], context);
            return new ApplyScheduleSetResponse();
        }
    }

    private async Task<ApplyScheduleSetResponse> ApplySetUnderLockAsync(
        ApplyScheduleSetRequest request, ServerCallContext context)
    {
        var applied = ReadAppliedDeclarations(request, context);
        var isLastBuild = applied.IsLastAppliedBuild(request.Build);

        // A newer build may have taken the set while this request waited. The claim also erases the ID of the previous
        // build, which must apply its declarations again after a rollback even if this request is abandoned halfway.
        if (!await ClaimSetAsync(request, isLastBuild ? [] : applied.ComputeHashesAfterApply([], build: ""), context))
        {
            return new ApplyScheduleSetResponse();
        }

        var response = await ApplyDeclarationsAsync(request, applied, request.WasOwner && isLastBuild, context);
        var accepted = request.Schedules.Where((_, i) => response.Schedules[i].Error is null);
        var rejected = request.Schedules.Where((_, i) => response.Schedules[i].Error is not null);

        // Retries skip the undeclared schedules, so the build is recorded only once they are paused.
        var hasPausedUndeclared = !request.Partial && !response.Schedules.Skip(request.Schedules.Count)
            .Any(static undeclared => ScheduleSetRules.IsRetryableError(undeclared.Error));
        var hashes = applied.WithoutDeclarations(rejected)
            .ComputeHashesAfterApply(accepted, isLastBuild || hasPausedUndeclared ? request.Build : "");
        if (!hashes.SequenceEqual(applied.Hashes))
        {
            await ClaimSetAsync(request, hashes, context);
        }

        return response;
    }

    /// <summary>Records that the process runs or stops, and returns whether its build owns the set.</summary>
    /// <param name="hashes">The new <see cref="AppliedDeclarations.Hashes"/>; empty keeps the stored hashes.</param>
    private async Task<bool> ClaimSetAsync(ApplyScheduleSetRequest request, long[] hashes, ServerCallContext context)
    {
        // A process that abandoned its request may have reported its stop since. A stop is recorded even if abandoned.
        if (!request.Stopping)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
        }

        var (ns, caller) = (request.Namespace, Caller.FromContext(context));
        var applied = await node.ProposeAsync(
            caller, new ClaimScheduleSet(ns, request.Set, request.Build)
            {
                Owner = caller.GetUniqueKeyOwner(ns),
                Process = request.Process,
                IsStopping = request.Stopping,
                State = hashes,
            });
        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(applied.Result.Code, request.Set, queue: ""));
        return applied.Result.ReturnValue == 1;
    }

    // A dry run claims nothing, so its caller may be another application, which must not learn about the set.
    private AppliedDeclarations ReadAppliedDeclarations(ApplyScheduleSetRequest request, ServerCallContext context)
    {
        var (ns, caller) = (request.Namespace, Caller.FromContext(context));
        return new AppliedDeclarations(caller.IsLimitedToOwnJobs && !_authorizer.OwnsSet(caller, ns, request.Set)
            ? []
            : node.Host.Read(engine => engine.Schedules.GetSetState(ns, request.Set)));
    }

    /// <param name="isRetry">Whether to leave alone the schedules that the build has already applied or paused.</param>
    private async Task<ApplyScheduleSetResponse> ApplyDeclarationsAsync(
        ApplyScheduleSetRequest request, AppliedDeclarations applied, bool isRetry, ServerCallContext context)
    {
        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var response = new ApplyScheduleSetResponse { IsOwner = true, Settled = true };
        var declarations = CreateQueueDeclarations(request, context);
        foreach (var queue in request.Queues)
        {
            context.CancellationToken.ThrowIfCancellationRequested();
            if (await declarations.ApplyLimitsAsync(queue, request.Set, isFile: request.Build.Length == 0)
                is not { } error)
            {
                continue;
            }

            // A retry does not change that the queue is missing, or that someone else has set its limits.
            var isNotOwned = error.Reason is ErrorReason.PermissionDenied or ErrorReason.QueueNotFound;
            response.Settled &= isNotOwned || !ScheduleSetRules.IsRetryableError(error.ToItemError());
            if (!isNotOwned || queue.Limits?.CalculateSize() > 0)
            {
                response.RejectedQueues.Add(new RejectedQueue { Name = queue.Name, Error = error.ToItemError() });
            }
        }

        var namesInSet = isRetry || request.Partial || request.Set.Length == 0
            ? []
            : await _authorizer.ListVisibleNamesAsync(
                Caller.FromContext(context), request.Namespace, request.Set, context.CancellationToken);
        response.PreviousSize = namesInSet.Count;
        response.Schedules.Add(await PutDeclaredSchedulesAsync(request, applied, isRetry, context));
        var mayPrune = response.Schedules.All(static schedule => schedule.Error is null);
        IEnumerable<string> candidates = request.Partial ? request.Prune : namesInSet;
        response.Schedules.Add(await PauseOrPruneUndeclaredAsync(request, candidates, mayPrune, context));
        response.Settled &=
            !response.Schedules.Any(static schedule => ScheduleSetRules.IsRetryableError(schedule.Error));
        return response;
    }

    private QueueDeclarations CreateQueueDeclarations(ApplyScheduleSetRequest request, ServerCallContext context) =>
        new(node, Caller.FromContext(context), request.Namespace, request.ValidateOnly);
}
