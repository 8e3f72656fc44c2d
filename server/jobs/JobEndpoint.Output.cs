using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <content>The RPC that reads job output.</content>
internal sealed partial class JobEndpoint
{
    public override Task<GetOutputResponse> GetOutput(GetOutputRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateId("id", request.Id)
                ?? (request.Offset < 0 ? InvalidField("offset", "it must not be negative.") : null));
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var lease = await _jobLookup.FindLeaseAsync(
                ns, request.Id, new FencingToken(request.FencingToken), context)
                ?? throw ApiErrors.FromResultCode(ResultCode.JobNotFound, request.Id)!.ToException();
            return lease.Token.IsNone
                ? new GetOutputResponse { Offset = request.Offset }
                : await outputs.ReadAsync(lease.Token.Value, request.Offset, context.CancellationToken);
        });
}
