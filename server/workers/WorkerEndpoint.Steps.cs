using System.Text.Json;
using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.V1;
using Sched.Wire.Api;
using Limits = Sched.Engine.Limits;

namespace Sched.Server.Workers;

/// <summary>The RPCs with which a handler saves and reads its steps, sleeps and waits for signals.</summary>
internal sealed partial class WorkerEndpoint
{
    private readonly StepGate _stepGate = new(node);

    public override Task<SaveStepResponse> SaveStep(SaveStepRequest request, ServerCallContext context)
    {
        var (lease, caller) = (LeaseHandle.Parse(request.Lease), Caller.FromContext(context));
        ApiErrors.ThrowIf(ResumeRequests.ValidateSave(request));
        return node.Scheduler.RunAsync(async () =>
        {
            if (request.Wait is not null || !HasStepRecords)
            {
                await node.ReadBarrierAsync(caller, context.CancellationToken);
            }

            ApiErrors.ThrowIf(node.AuthorizeSession(lease.Session, caller.Principal));
            var (ns, hasRecords) = (GetNamespace(lease), HasStepRecords);
            var (result, hasEndedLease) = hasRecords && request.Step is null && !_stepGate.TryPass(ns, lease.JobSeq)
                ? (await DeferAsync(lease, caller), true)
                : await SaveAsync(
                    hasRecords ? ToStepSave(request, lease) : ToStateSave(request, lease), request.Wait, lease, caller,
                    context.CancellationToken);
            return new SaveStepResponse
            {
                Suspended = hasEndedLease,
                Cancelling = result.ReturnValue == 1,
                ShortOfSpace = _stepGate.IsDiskShort(ns),
                Step = request.Signal is null || hasEndedLease
                    ? null
                    : await ReadWithLeaseAsync(lease, reader => reader.ReadSignalStepAsync(request.Step!.Name)),
            };
        });
    }

    public override Task<ListStepsResponse> ListSteps(ListStepsRequest request, ServerCallContext context)
    {
        var lease = LeaseHandle.Parse(request.Lease);
        ApiErrors.ThrowIf(
            FieldValidator.ValidateRange("first_index", request.FirstIndex, FieldRanges.ListStepsRequest.FirstIndex));
        return node.Scheduler.RunAsync(async () =>
        {
            await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
            ApiErrors.ThrowIf(node.AuthorizeSession(lease.Session, Caller.FromContext(context).Principal));
            var page = await ReadWithLeaseAsync(lease, reader => reader.ListAsync(request.FirstIndex));
            page.ShortOfSpace = _stepGate.IsDiskShort(GetNamespace(lease));
            return page;
        });
    }

    private bool HasStepRecords => node.FeatureLevel >= FeatureLevels.Version1Rc3;

    // The records are kept only while the job can run again, which may end during the read.
    private async Task<T> ReadWithLeaseAsync<T>(LeaseHandle lease, Func<StepReader, Task<T>> read)
    {
        var value = await read(new StepReader(node, FindRow()));
        FindRow();
        return value;

        SavedStateView FindRow() => node.Host.Read(engine => lease.FindRun(engine) is null
            ? throw ResumeErrors.LeaseLost(lease.Token).ToException()
            : engine.SavedStates.Find(lease.JobSeq) ?? new SavedStateView(lease.JobSeq, 0));
    }

    private static Engine.SaveStep ToStepSave(SaveStepRequest request, LeaseHandle lease) => new(
        ToLeaseRef(lease), request.Number, request.Step?.Name ?? "",
        request.Signal is null ? (StepStatus)(request.Step?.State ?? default) : StepStatus.AwaitsSignal,
        request.Signal is null ? request.Step?.Value.Memory ?? default : default)
    {
        Suspension = request.SuspensionCase is SaveStepRequest.SuspensionOneofCase.Sleep
            or SaveStepRequest.SuspensionOneofCase.Signal
            ? new Engine.Suspension([], ResumeRequests.GetTimeoutMs(request.Sleep ?? request.Signal?.Timeout))
            : null,
    };

    // Below feature level 3, a job's steps are in its raw state.
    private Engine.SaveState ToStateSave(SaveStepRequest request, LeaseHandle lease)
    {
        if (request.Sleep is not null || request.Signal is not null
            || (request.Step is { Value: var value } && EncodedValue.IsEncoded(value.Span)))
        {
            throw new FeatureNotEnabledException(FeatureLevels.Version1Rc3, node.FeatureLevel);
        }

        var (row, step) = (node.Host.Read(engine => engine.SavedStates.Find(lease.JobSeq)), request.Step);
        var steps = StateSteps.Parse(row?.State ?? default) ?? [];
        try
        {
            var state = step is null && row is { HasState: true } ? row.State : StateSteps.Write(steps, step);
            ApiErrors.ThrowIf(state.Length > Limits.MaxSavedStateBytes ? ResumeErrors.StepsTooLargeForLevel() : null);
            return new Engine.SaveState(ToLeaseRef(lease), request.Number, state, step?.Name ?? row?.Step ?? "")
            {
                WithoutProgress = step is null || (step.State != StepState.StepFinished
                    && step.Value == (steps.Find(each => each.Name == step.Name) ?? new Step()).Value),
            };
        }
        catch (JsonException)
        {
            throw ApiErrors.InvalidField("step.value", "it must be JSON until the upgrade is finalized.").ToException();
        }
    }
}
