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
                await node.ReadBarrierAsync(caller, context.CancellationToken);
            }

            ApiErrors.ThrowIf(node.AuthorizeSession(lease.Session, caller.Principal));
            var save = new Engine.SaveState(ToLeaseRef(lease), request.Number, request.State.Memory, request.Step)
            {
                WithoutProgress = request.WithoutProgress,
            };
            var result = _stepGate.IsMemoryShort(lease.JobSeq) && HasStepRecords
                ? await DeferAsync(lease, caller)
                : (await SaveAsync(save, request.Wait, lease, caller, context.CancellationToken)).Result;
            return new SaveStateResponse
            {
                Cancelling = result.ReturnValue == 1,
                Duplicate = result.Code == ResultCode.Duplicate,
                WaitsForCapacity = result.Code == ResultCode.WaitsForCapacity,
            };
        });
    }

    public override Task<ListAwaitedResponse> ListAwaited(ListAwaitedRequest request, ServerCallContext context)
    {
        var lease = LeaseHandle.Parse(request.Lease);
        return node.Scheduler.RunAsync(async () =>
        {
            await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
            ApiErrors.ThrowIf(node.AuthorizeSession(lease.Session, Caller.FromContext(context).Principal));
            return await new WaitReader(node).ListAwaitedAsync(lease)
                ?? throw ResumeErrors.LeaseLost(lease.Token).ToException();
        });
    }

    private static LeaseRef ToLeaseRef(LeaseHandle lease) => new(0, lease.JobSeq, lease.Token);

    // A closed session has no namespace. The engine then reports a lost lease or a repeated suspension.
    private string GetNamespace(LeaseHandle lease) =>
        node.GetSessionQueues(lease.Session) is [var first, ..] ? first.Space : "";

    private async Task<(Result Result, bool HasEndedLease)> SaveAsync(
        SaveCommand save, V1.Suspension? wait, LeaseHandle lease, Caller caller, CancellationToken token)
    {
        var ns = GetNamespace(lease);
        var resolver = new TargetResolver(node, ns, caller);
        var names = wait is null ? null : new TargetNames(wait.Jobs, wait.Batches);
        if (names is not null)
        {
            await resolver.LookUpAsync(ns.Length == 0 ? [] : [names]);
            var targets = resolver.GetTargets(names);
            if (node.Host.Read(lease.FindRun) is not null
                && await new WaitCycleDetector(node, lease.JobSeq).FindAsync(targets, caller.Seat, token) is not null)
            {
                throw ResumeErrors.SuspensionCycle().ToException();
            }

            save = save with { Suspension = new Engine.Suspension(targets, ResumeRequests.GetTimeoutMs(wait!)) };
        }

        save = save with { ResumeLimits = node.ResumeLimiter.Limits };
        var result = await caller.Seat.WaitWithoutSeatAsync(node.Runtime.Workers.SaveStateAsync(lease.Session, save));
        var code = result.Code == ResultCode.Duplicate && names is null ? CheckDuplicate(save) : result.Code;
        ApiErrors.ThrowIf(code switch
        {
            ResultCode.InvalidState => ResumeErrors.StaleSave(save.Number),
            ResultCode.WaitCycle => ResumeErrors.SuspensionCycle(),
            _ => await resolver.ExplainAsync(code, names),
        });
        await ThrowIfRejectedAsync(code, lease, caller, ns);
        return (result, save.EndsLease(code));
    }

    private async Task<Result> DeferAsync(LeaseHandle lease, Caller caller)
    {
        var result = await caller.Seat.WaitWithoutSeatAsync(
            node.Runtime.Workers.DeferAsync(lease.Session, ToLeaseRef(lease)));
        await ThrowIfRejectedAsync(result.Code, lease, caller, GetNamespace(lease));
        return result;
    }

    private async Task ThrowIfRejectedAsync(ResultCode code, LeaseHandle lease, Caller caller, string ns)
    {
        await ThrowIfFailedAsync(
            caller.Seat,
            code is ResultCode.LeaseLost or ResultCode.LeaseNotOwned ? ResultCode.LeaseLost : ResultCode.Done,
            $"{lease.Token.Value}");
        ApiErrors.ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(code, "lease", queue: ""));
    }

    // The engine also reports a lower number as a duplicate, but the worker must not take such a save as stored.
    private ResultCode CheckDuplicate(SaveCommand save) =>
        node.Host.Read(engine => engine.SavedStates.Find(save.Lease.Seq)) is { } last
        && last.SaveToken == save.Lease.Token
            ? last.SaveNumber == save.Number ? ResultCode.Duplicate : ResultCode.InvalidState
            : ResultCode.LeaseLost;
}
