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
            ThrowIf(FieldValidator.ValidateName("key", request.Key)
                | PolicyValidator.ValidateVersion("version", request.Version)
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
            return SubmitOneAsync(submit, Caller.FromContext(context), context.CancellationToken);
        });

    public override Task<CancelByKeyResponse> CancelByKey(CancelByKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(
            () => CancelByKeyAsync(request, Caller.FromContext(context), context.CancellationToken));

    private async Task<CancelByKeyResponse> CancelByKeyAsync(
        CancelByKeyRequest request, Caller caller, CancellationToken token)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        ThrowIf(FieldValidator.ValidateName("key", request.Key)
            | PolicyValidator.ValidateVersion("version", request.Version));
        var cancel = new CancelByKey(ns, Encoding.UTF8.GetBytes(request.Key))
        {
            Version = request.Version,
            Owner = caller.GetUniqueKeyOwner(ns),
            Restrictions = caller.GetRestrictions(ns),
        };
        ThrowIf(await _jobLookup.GetCancelRejectionAsync(cancel, token));
        var result = (await node.Runtime.ProposeAsync(caller.DisplayName, cancel)).Result;
        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(result.Code, request.Key, queue: ""));
        var response = new CancelByKeyResponse { Superseded = result.Code == ResultCode.Superseded };
        foreach (var item in result.Items)
        {
            var job = await node.RecordReader.ReadJobAsync(item.RunSeq);
            response.Jobs.Add(ToJobResult(job.FormatId(), in item).Cancelled);
        }

        return response;
    }
}
