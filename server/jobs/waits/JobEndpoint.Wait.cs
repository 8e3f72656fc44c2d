using Google.Protobuf;
using Grpc.Core;
using Sched.Engine;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Jobs;

/// <summary>The long polls and watch streams. Each read is authorized like a request that does not wait.</summary>
internal sealed partial class JobEndpoint
{
    private readonly ChangeNotifier _notifier = new(node);

    public override Task WatchJob(
        WatchJobRequest request, IServerStreamWriter<Job> responseStream, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            ThrowIf(FieldValidator.Id("id", request.Id));
            var loop = new WaitLoop(node, WaitScope.TokenOf(context));
            var seq = await FindSeqAsync(loop, space, request.Id);
            using var run = _notifier.SubscribeToRun(seq);
            await loop.StreamAsync(
                run,
                async () =>
                {
                    var lease = node.Host.Read(engine => engine.Runs.FindStarted(seq)?.Token ?? FencingToken.None);
                    _notifier.FollowProgress(run, lease);
                    var job = await ReadJobAsync(space, request.Id, context) ?? throw NoSuchJob(request.Id);
                    (job.Spec.Payload, job.Spec.OnSuccess, job.Spec.OnDead) = (ByteString.Empty, null, null);
                    return job;
                },
                static job => (job.State, job.Attempts, job.FencingToken, job.Cancelling, job.Prefetched, job.DueAt,
                    job.Spec.Queue, job.Progress),
                responseStream);
        });

    public override Task WatchBatch(
        WatchBatchRequest request, IServerStreamWriter<Batch> responseStream, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            var loop = new WaitLoop(node, WaitScope.TokenOf(context));
            using var batch = await SubscribeToBatchAsync(loop, space, request.Name, context);
            await loop.StreamAsync(
                batch, () => ReadBatchAsync(space, request.Name, context), static message => message, responseStream);
        });

    private async Task<Job> WaitForJobAsync(GetJobRequest request, ServerCallContext context)
    {
        var (space, id) = (RequestDefaults.Namespace(request.Namespace), request.Id);
        ThrowIf(FieldValidator.Id("id", id));
        var (loop, wait) = (new WaitLoop(node, WaitScope.TokenOf(context)), WaitScope.DurationOf(request.Wait));
        if (request.WaitForSubmit)
        {
            // Another owner's job reads as missing, so the wait for it times out like the wait for an unused ID.
            using var submit = _notifier.SubscribeToSubmit(id);
            await loop.UntilAsync(
                submit.NextChangeAsync, () => ReadJobAsync(space, id, context), static job => job is not null, wait);
        }

        using var run = _notifier.SubscribeToRun(await FindSeqAsync(loop, space, id));
        return await loop.UntilAsync<Job>(
            run.NextFinishAsync, async () => await ReadJobAsync(space, id, context) ?? throw NoSuchJob(id),
            WaitLoop.IsFinal, wait);
    }

    private async Task<Batch> WaitForBatchAsync(GetBatchRequest request, ServerCallContext context)
    {
        var space = RequestDefaults.Namespace(request.Namespace);
        var (loop, wait) = (new WaitLoop(node, WaitScope.TokenOf(context)), WaitScope.DurationOf(request.Wait));
        using var batch = await SubscribeToBatchAsync(loop, space, request.Name, context);
        return await loop.UntilAsync<Batch>(
            batch.NextFinishAsync, () => ReadBatchAsync(space, request.Name, context), WaitLoop.IsFinal, wait);
    }

    private async Task<long> FindSeqAsync(WaitLoop loop, string space, string id)
    {
        await loop.SyncAsync();
        return (await _lookup.FindRecordAsync(space, id)).Seq is > 0 and var seq ? seq : throw NoSuchJob(id);
    }

    private async Task<Subscription> SubscribeToBatchAsync(
        WaitLoop loop, string space, string name, ServerCallContext context)
    {
        await loop.SyncAsync();
        return _notifier.SubscribeToBatch((await FindBatchAsync(space, name, Caller.Of(context), isRead: true)).Number);
    }

    private async Task<Job?> ReadJobAsync(string space, string id, ServerCallContext context)
    {
        var (index, epoch) = (node.Host.AppliedIndex, await node.EpochUnixMsAsync(context.CancellationToken));
        var job = await _lookup.FindAsync(space, id, epoch, context);
        job?.Revision = index;
        return job;
    }

    private async Task<Batch> ReadBatchAsync(string space, string name, ServerCallContext context)
    {
        var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
        return MessageOf(await FindBatchAsync(space, name, Caller.Of(context), isRead: true), space, epoch);
    }

    private static RpcException NoSuchJob(string id) => ApiErrors.Of(ResultCode.JobNotFound, id)!.ToException();
}
