using System.Text;
using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>The RPCs that address jobs by unique key.</summary>
internal sealed partial class JobEndpoint
{
    public override Task<SubmitJobResponse> SetJobByUniqueKey(
        SetJobByUniqueKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.ValidateName("unique_key", request.UniqueKey)
                | PolicyValidator.ValidateVersion("version", request.Version)
                | (request.Job is null ? InvalidField("job", "it is missing.") : null)
                | (request.Job?.Unique is null ? null : InvalidField("job.unique", "the request sets it. Omit it.")));
            var job = request.Job!.Clone();
            job.Unique = new UniqueKey
            {
                Key = request.UniqueKey,
                OnConflict = V1.UniqueConflict.Latest,
                Version = request.Version,
            };
            var submit = new SubmitJobRequest { Namespace = request.Namespace, Job = job };
            return SubmitOneAsync(submit, Caller.FromContext(context), context.CancellationToken);
        });

    public override Task<CancelByUniqueKeyResponse> CancelByUniqueKey(
        CancelByUniqueKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(
            () => CancelByUniqueKeyAsync(request, Caller.FromContext(context), context.CancellationToken));

    public override Task<Job> GetJobByUniqueKey(GetJobByUniqueKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateName("unique_key", request.UniqueKey));
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var job = await _jobLookup.FindJobByUniqueKeyAsync(ns, request.UniqueKey, epoch, context)
                ?? throw UniqueKeyNotHeld(request.UniqueKey).ToException();
            job.Revision = index;
            return job;
        });

    private async Task<CancelByUniqueKeyResponse> CancelByUniqueKeyAsync(
        CancelByUniqueKeyRequest request, Caller caller, CancellationToken token)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        ThrowIf(FieldValidator.ValidateName("unique_key", request.UniqueKey)
            | PolicyValidator.ValidateVersion("version", request.Version));
        var cancel = new CancelByKey(ns, Encoding.UTF8.GetBytes(request.UniqueKey))
        {
            Version = request.Version,
            Owner = caller.GetUniqueKeyOwner(ns),
            Restrictions = caller.GetRestrictions(ns),
        };
        ThrowIf(await _jobLookup.GetCancelRejectionAsync(cancel, token));
        var result = (await node.ProposeAsync(caller, cancel)).Result;
        ThrowIf(node.CreateNamespaceErrors(ns).FromResultCode(result.Code, request.UniqueKey, queue: ""));
        var response = new CancelByUniqueKeyResponse { Superseded = result.Code == ResultCode.Superseded };
        foreach (var item in result.Items)
        {
            var job = await node.RecordReader.ReadJobAsync(item.RunSeq);
            response.Jobs.Add(ToJobResult(job.FormatId(), in item).Cancelled);
        }

        return response;
    }
}
