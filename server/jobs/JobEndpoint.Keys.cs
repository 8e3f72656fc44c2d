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
        node.Scheduler.RunAsync(async () =>
        {
            var cancellation = new UniqueKeyCancellation { UniqueKey = request.UniqueKey, Version = request.Version };
            ThrowIf(Validate(cancellation, fieldPrefix: ""));
            var (response, error) = (await CancelKeysAsync(request.Namespace, [cancellation], context))[0];
            ThrowIf(error);
            return response!;
        });

    public override Task<CancelByUniqueKeysResponse> CancelByUniqueKeys(
        CancelByUniqueKeysRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            RequestDefaults.ValidateItemCount("cancellations", request.Cancellations.Count);
            ApiError?[] errors = [.. request.Cancellations.Select((each, i) => Validate(each, $"cancellations[{i}]."))];
            var results = new Queue<KeyResult>(await CancelKeysAsync(
                request.Namespace, [.. request.Cancellations.Where((_, i) => errors[i] is null)], context));
            var response = new CancelByUniqueKeysResponse();
            foreach (var result in errors.Select(error => error is null ? results.Dequeue() : new(null, error)))
            {
                response.Results.Add(result.Error is { } error
                    ? new UniqueKeyCancellationResult { Error = error.ToItemError() }
                    : new UniqueKeyCancellationResult { Cancelled = result.Response });
            }

            return response;
        });

    public override Task<Job> GetJobByUniqueKey(GetJobByUniqueKeyRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateName("unique_key", request.UniqueKey));
            var index = await node.ReadBarrierAsync(Caller.FromContext(context), context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var job = await _jobLookup.FindJobByUniqueKeyAsync(
                ns, request.UniqueKey, request.IncludeFinished, epoch, context)
                ?? throw UniqueKeyNotHeld(request.UniqueKey).ToException();
            job.Revision = index;
            await WaitForFollowUpAsync(job, context);
            return job;
        });

    private static ApiError? Validate(UniqueKeyCancellation cancellation, string fieldPrefix) =>
        FieldValidator.ValidateName($"{fieldPrefix}unique_key", cancellation.UniqueKey)
        | PolicyValidator.ValidateVersion($"{fieldPrefix}version", cancellation.Version);

    // The cancellations must be valid. Each is its own command, and they usually share a log entry.
    private async Task<KeyResult[]> CancelKeysAsync(
        string requestedNamespace, UniqueKeyCancellation[] items, ServerCallContext context)
    {
        var (ns, caller) = (RequestDefaults.NamespaceOrDefault(requestedNamespace), Caller.FromContext(context));
        var cancels = Array.ConvertAll(items, each => new CancelByKey(ns, Encoding.UTF8.GetBytes(each.UniqueKey))
        {
            Version = each.Version,
            Owner = caller.GetUniqueKeyOwner(ns),
            Restrictions = caller.GetRestrictions(ns),
        });
        await node.ReadBarrierAsync(caller, context.CancellationToken);
        var (records, idsBySeq) = (ChangedRecords.ForNamespace(node, ns), new Dictionary<long, string>());
        var checks = await ChangedRecords.ReadEachAsync(
            cancels, some => records.ReadKeyHoldersAsync(Array.ConvertAll(some, static cancel => cancel.Key)),
            (cancel, holder) =>
            {
                idsBySeq[holder.Seq] = holder.Seq > 0 ? holder.FormatId() : "";
                return holder.Seq > 0 ? null : FindVersionRejection(cancel);
            },
            context.CancellationToken);
        var results = Array.ConvertAll(checks, static check => new KeyResult(null, check.Error ?? check.Value));
        int[] open = [.. Enumerable.Range(0, results.Length).Where(i => results[i].Error is null)];
        var applied = await node.ProposeAllAsync(caller, open.Select(i => cancels[i]));
        var errors = node.CreateNamespaceErrors(ns);
        foreach (var (i, result) in open.Zip(applied.Select(static each => each.Result)))
        {
            results[i] = errors.FromResultCode(result.Code, items[i].UniqueKey, queue: "") is { } error
                ? new KeyResult(null, error)
                : new KeyResult(await ToResponseAsync(result, idsBySeq), null);
        }

        return results;
    }

    // While the cluster rejects new work, it also rejects a cancellation that would only add a version.
    private ApiError? FindVersionRejection(CancelByKey cancel) =>
        cancel.Version == 0 || node.GetNewWorkRejection(cancel.Namespace) is not { } rejection
        || node.Host.Read(engine => engine.Namespaces.HasKeyVersion(cancel.Namespace, cancel.Key.Span, cancel.Owner))
            ? null
            : rejection;

    private async ValueTask<CancelByUniqueKeyResponse> ToResponseAsync(Result result, Dictionary<long, string> idsBySeq)
    {
        var response = new CancelByUniqueKeyResponse { Superseded = result.Code == ResultCode.Superseded };
        foreach (var item in result.Items)
        {
            var id = idsBySeq.GetValueOrDefault(item.RunSeq)
                ?? (await node.RecordReader.ReadJobAsync(item.RunSeq)).FormatId();
            response.Jobs.Add(ToJobResult(id, in item).Cancelled);
        }

        return response;
    }

    private readonly record struct KeyResult(CancelByUniqueKeyResponse? Response, ApiError? Error);
}
