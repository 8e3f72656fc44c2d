using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>The RPC that sends a signal. A signal that would change nothing is answered without a log entry.</summary>
internal sealed partial class JobEndpoint
{
    private static readonly byte[] DefaultSignalValue = [.. "true"u8];

    public override Task<SignalJobResponse> SignalJob(SignalJobRequest request, ServerCallContext context)
    {
        var (ns, caller) = (RequestDefaults.NamespaceOrDefault(request.Namespace), Caller.FromContext(context));
        ThrowIf(ResumeRequests.ValidateSignal(request));
        return node.Scheduler.RunAsync(async () =>
        {
            await node.ReadBarrierAsync(caller, context.CancellationToken);
            if (node.FeatureLevel < FeatureLevels.Version1Rc3)
            {
                throw new FeatureNotEnabledException(FeatureLevels.Version1Rc3, node.FeatureLevel);
            }

            var (job, _, _) = await _jobLookup.FindJobWithStateAsync(ns, request.Id, caller)
                ?? throw CreateJobNotFoundException(request.Id);
            var value = request.Value.IsEmpty ? DefaultSignalValue : request.Value.Memory;
            var signal = new SendSignal(ns, job.Seq, request.Name, value)
            {
                Restrictions = caller.GetRestrictions(ns, node.LastJobSeq),
            };
            var (code, awaited) = node.Host.Read(
                engine => (engine.SavedStates.CheckSignal(signal), engine.SavedStates.FindAwaitedSignal(job.Seq)));
            if (code == ResultCode.Done)
            {
                ThrowIf(awaited == request.Name ? null : node.GetNewWorkRejection(ns));
                code = (await node.ProposeAsync(caller, signal)).Result.Code;
            }

            ThrowIf(code == ResultCode.AlreadyFinished
                ? ResumeErrors.SignalAfterEnd(request.Id)
                : node.CreateNamespaceErrors(ns).FromResultCode(code, request.Id, queue: ""));
            return new SignalJobResponse { Duplicate = code == ResultCode.Duplicate };
        });
    }
}
