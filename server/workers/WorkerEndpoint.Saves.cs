using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;

namespace Sched.Server.Workers;

/// <summary>The RPCs with which a handler saves its state, waits for other jobs and reads their outcomes.</summary>
internal sealed partial class WorkerEndpoint
{
    public override Task<SaveStateResponse> SaveState(SaveStateRequest request, ServerCallContext context)
    {
        var (lease, caller) = (LeaseHandle.Parse(request.Lease), Caller.FromContext(context));
        ApiErrors.ThrowIf(ResumeRequests.ValidateSave(request));
        return node.Scheduler.RunAsync(async () =>
        {
            if (request.Wait is not null)
            {
                await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            }

            ApiErrors.ThrowIf(node.AuthorizeSession(lease.Session, caller.Principal));
            return await SaveAuthorizedStateAsync(request, lease, caller, context.CancellationToken);
        });
    }

    public override Task<ListAwaitedResponse> ListAwaited(ListAwaitedRequest request, ServerCallContext context)
    {
        var lease = LeaseHandle.Parse(request.Lease);
        return node.Scheduler.RunAsync(async () =>
        {
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            ApiErrors.ThrowIf(node.AuthorizeSession(lease.Session, Caller.FromContext(context).Principal));
            return await new WaitReader(node).ListAwaitedAsync(lease)
                ?? throw ResumeErrors.LeaseLost(lease.Token).ToException();
        });
    }

    private async Task<SaveStateResponse> SaveAuthorizedStateAsync(
        SaveStateRequest request, LeaseHandle lease, Caller caller, CancellationToken token)
    {
        // A closed session has no namespace. The engine then reports a lost lease or a repeated suspension.
        var ns = node.GetSessionQueues(lease.Session) is [var first, ..] ? first.Space : "";
        var resolver = new TargetResolver(node, ns, caller);
        var save = new Engine.SaveState(
            new LeaseRef(0, lease.JobSeq, lease.Token), request.Number, request.State.Memory, request.Step)
        {
            WithoutProgress = request.WithoutProgress,
            ResumeLimits = node.ResumeLimiter.Limits,
        };
        var names = request.Wait is null ? null : new TargetNames(request.Wait.Jobs, request.Wait.Batches);
        if (names is not null)
        {
            await resolver.LookUpAsync(ns.Length == 0 ? [] : [names]);
            var targets = resolver.GetTargets(names);
            if (node.Host.Read(lease.FindRun) is not null
                && await new WaitCycleDetector(node, lease.JobSeq).FindAsync(targets, caller.Seat, token) is not null)
            {
                throw ResumeErrors.SuspensionCycle().ToException();
            }

            save = save with
            {
                Suspension = new Engine.Suspension(targets, ResumeRequests.GetTimeoutMs(request.Wait!)),
            };
        }

        var result = await caller.Seat.WaitWithoutSeatAsync(node.Runtime.Workers.SaveStateAsync(lease.Session, save));
        var code = result.Code == ResultCode.Duplicate && names is null ? CheckDuplicate(save) : result.Code;
        await ThrowIfFailedAsync(
            caller.Seat,
            code is ResultCode.LeaseLost or ResultCode.LeaseNotOwned ? ResultCode.LeaseLost : ResultCode.Done,
            $"{lease.Token.Value}");
        ApiErrors.ThrowIf(code switch
        {
            ResultCode.InvalidState => ResumeErrors.StaleSave(request.Number),
            ResultCode.WaitCycle => ResumeErrors.SuspensionCycle(),
            _ => await resolver.ExplainAsync(code, names)
                ?? node.CreateNamespaceErrors(ns).FromResultCode(code, "lease", queue: ""),
        });
        return new SaveStateResponse
        {
            Cancelling = result.ReturnValue == 1,
            Duplicate = code == ResultCode.Duplicate,
            WaitsForCapacity = code == ResultCode.WaitsForCapacity,
        };
    }

    // The engine also reports a lower number as a duplicate, but the worker must not take such a save as stored.
    private ResultCode CheckDuplicate(Engine.SaveState save) =>
        node.Host.Read(engine => engine.SavedStates.Find(save.Lease.Seq)) is { } last
        && last.SaveToken == save.Lease.Token
            ? last.SaveNumber == save.Number ? ResultCode.Duplicate : ResultCode.InvalidState
            : ResultCode.LeaseLost;
}
