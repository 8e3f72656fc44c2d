using Google.Protobuf;
using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>The long polls and watch streams. Each read is authorized like a request that does not wait.</summary>
internal sealed partial class JobEndpoint
{
    // A follow-up can stay pending for long, for example behind a spike, and its predecessor must remain readable.
    private static readonly TimeSpan MaxFollowUpWait = TimeSpan.FromSeconds(2);

    private readonly ChangeNotifier _changeNotifier = new(node);

    public override Task WatchJob(
        WatchJobRequest request, IServerStreamWriter<Job> responseStream, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateId("id", request.Id));
            var loop = new WaitLoop(node, context);
            var seq = await FindJobSeqAsync(loop, ns, request.Id);
            using var run = _changeNotifier.SubscribeToRun(seq);
            await loop.StreamUpdatesAsync(
                run,
                async () =>
                {
                    var lease =
                        node.Host.Read(engine => engine.Runs.FindStartedRun(seq)?.LeaseToken ?? FencingToken.None);
                    _changeNotifier.TrackLeaseProgress(run, lease);
                    var job = await ReadJobAsync(ns, request.Id, context)
                        ?? throw CreateJobNotFoundException(request.Id);
                    (job.Spec.Payload, job.Spec.OnSuccess, job.Spec.OnDead) = (ByteString.Empty, null, null);
                    job.SavedState = ByteString.Empty;
                    job.Signals.Clear();
                    foreach (var step in job.Steps)
                    {
                        step.Value = ByteString.Empty;
                    }

                    return job;
                },
                static job => (job.State, job.Attempts, job.FencingToken, job.Cancelling, job.Prefetched, job.DueAt,
                    job.Spec.Queue, job.Progress, job.Step),
                responseStream);
        });

    public override Task WatchBatch(
        WatchBatchRequest request, IServerStreamWriter<Batch> responseStream, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var loop = new WaitLoop(node, context);
            using var batch = await SubscribeToBatchAsync(loop, ns, request.Name, context);
            await loop.StreamUpdatesAsync(
                batch, () => ReadBatchAsync(ns, request.Name, context), static message => message, responseStream);
        });

    private async Task<Job> WaitForJobAsync(GetJobRequest request, ServerCallContext context)
    {
        var (ns, id) = (RequestDefaults.NamespaceOrDefault(request.Namespace), request.Id);
        ThrowIf(FieldValidator.ValidateId("id", id));
        var (loop, wait) = (new WaitLoop(node, context), WaitScope.ParseWaitDuration(request.Wait));
        if (request.WaitForSubmit)
        {
            // Another owner's job reads as missing, so the wait for it times out like the wait for an unused ID.
            using var submit = _changeNotifier.SubscribeToSubmit(id);
            await loop.ReadUntilAsync(
                submit.WaitForChangeAsync, () => ReadJobAsync(ns, id, context), static job => job is not null, wait);
        }

        using var run = _changeNotifier.SubscribeToRun(await FindJobSeqAsync(loop, ns, id));
        return await loop.ReadUntilAsync<Job>(
            run.WaitForFinishAsync,
            async () => await ReadJobAsync(ns, id, context) ?? throw CreateJobNotFoundException(id),
            WaitLoop.IsInFinalState, wait);
    }

    private async Task<Batch> WaitForBatchAsync(GetBatchRequest request, ServerCallContext context)
    {
        var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
        var (loop, wait) = (new WaitLoop(node, context), WaitScope.ParseWaitDuration(request.Wait));
        using var batch = await SubscribeToBatchAsync(loop, ns, request.Name, context);
        return await loop.ReadUntilAsync<Batch>(
            batch.WaitForFinishAsync, () => ReadBatchAsync(ns, request.Name, context), WaitLoop.IsInFinalState, wait);
    }

    private async Task<long> FindJobSeqAsync(WaitLoop loop, string ns, string id)
    {
        await loop.EnsureFreshReadAsync();
        return (await _jobLookup.FindRecordAsync(ns, id)).Seq is > 0 and var seq
            ? seq
            : throw CreateJobNotFoundException(id);
    }

    private async Task<Subscription> SubscribeToBatchAsync(
        WaitLoop loop, string ns, string name, ServerCallContext context)
    {
        await loop.EnsureFreshReadAsync();
        return _changeNotifier.SubscribeToBatch(
            (await GetAuthorizedBatchAsync(ns, name, Caller.FromContext(context), isRead: true)).Number);
    }

    private async Task<Job?> ReadJobAsync(string ns, string id, ServerCallContext context)
    {
        var (index, epoch) = (node.Host.AppliedIndex, await node.GetEpochUnixMsAsync(context.CancellationToken));
        var job = await _jobLookup.FindJobAsync(ns, id, epoch, context);
        job?.Revision = index;
        await WaitForFollowUpAsync(job, context);
        return job;
    }

    // A finished job names its follow-up, which a later log entry submits. The caller may use that ID at once.
    private async Task WaitForFollowUpAsync(Job? job, ServerCallContext context)
    {
        if (job is not { FollowedBy.Length: > 0 } || !node.IsLeading)
        {
            return;
        }

        var seq = (await _jobLookup.FindRecordAsync(job.Namespace, job.Spec.Id)).Seq;
        if (IsPending())
        {
            using var submit = _changeNotifier.SubscribeToSubmit(job.FollowedBy);
            await new WaitLoop(node, context).ReadUntilAsync(
                submit.WaitForChangeAsync, () => Task.FromResult(IsPending()), static isPending => !isPending,
                MaxFollowUpWait);
        }

        bool IsPending() => node.Host.Read(engine => engine.History.HasPendingFollowUp(seq));
    }

    private async Task<Batch> ReadBatchAsync(string ns, string name, ServerCallContext context)
    {
        var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
        return ToMessage(await GetAuthorizedBatchAsync(ns, name, Caller.FromContext(context), isRead: true), ns, epoch);
    }

    private static RpcException CreateJobNotFoundException(string id) =>
        ApiErrors.FromResultCode(ResultCode.JobNotFound, id)!.ToException();
}
