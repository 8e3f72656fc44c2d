using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>The RPCs that address jobs by unique key.</summary>
internal sealed partial class JobEndpoint
{
    public override Task<SubmitJobResponse> SetJob(SetJobRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.Name("key", request.Key)
                | PolicyValidator.Version("version", request.Version)
                | (request.Job is null ? InvalidField("job", "it is missing.") : null)
                | (request.Job?.Unique is null ? null : InvalidField("job.unique", "the request sets it. Omit it.")));
            var job = request.Job!.Clone();
            job.Unique = new UniqueKey
            {
                Key = request.Key,
                OnConflict = V1.UniqueConflict.Latest,
                Version = request.Version,
            };
            var submit = new SubmitJobRequest { Namespace = request.Namespace, Job = job };
            return SubmitOneAsync(submit, Caller.Of(context), context.CancellationToken);
        });

    public override Task<CancelByKeyResponse> CancelByKey(CancelByKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() => CancelByKeyAsync(request, Caller.Of(context), context.CancellationToken));

    private async Task<CancelByKeyResponse> CancelByKeyAsync(
        CancelByKeyRequest request, Caller caller, CancellationToken token)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        ThrowIf(FieldValidator.Name("key", request.Key) | PolicyValidator.Version("version", request.Version));
        var cancel = new CancelByKey(space, Encoding.UTF8.GetBytes(request.Key))
        {
            Version = request.Version,
            Owner = caller.KeyOwnerIn(space),
            Restrictions = caller.RestrictionsIn(space),
        };
        ThrowIf(await _lookup.RejectionOfAsync(cancel, token));
        var result = (await node.Runtime.ProposeAsync(caller.Text, cancel)).Result;
        ThrowIf(node.ErrorsOf(space).Of(result.Code, request.Key, queue: ""));
        var response = new CancelByKeyResponse { Superseded = result.Code == ResultCode.Superseded };
        foreach (var item in result.Items)
        {
            var job = await node.Readers.ReadJobAsync(item.Seq);
            response.Jobs.Add(ResultOf(job.FormatId(), in item).Cancelled);
        }

        return response;
    }
}
