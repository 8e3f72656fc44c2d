using Grpc.Core;
using Sched.Engine;
using Sched.Server.Queues;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Workers;

/// <summary>The RPCs that list and drain workers.</summary>
internal sealed partial class WorkerEndpoint
{
    private readonly WorkerPageReader _workerPageReader = new(node);

    public override Task<ListWorkersResponse> ListWorkers(ListWorkersRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.ValidateRange(
                    "jobs_per_worker", request.JobsPerWorker, FieldRanges.ListWorkersRequest.JobsPerWorker)
                ?? FieldValidator.ValidateKey("contains", request.Contains));
            var after =
                (uint)Math.Min(RequestDefaults.ParsePageToken(request.PageToken).PrimaryPosition, uint.MaxValue);
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var (ns, queue) = QueueIdResolver.Resolve(
                node, RequestDefaults.NamespaceOrDefault(request.Namespace), request.Queue);
            var page = await _workerPageReader.ReadPageAsync(ns, queue, request, after, epoch);
            page.Revision = index;
            return page;
        });

    public override Task<DrainWorkerResponse> DrainWorker(DrainWorkerRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var (ns, _) = QueueIdResolver.Resolve(node, RequestDefaults.NamespaceOrDefault(request.Namespace), "");
            var sessions = node.Host.Read(static engine => engine.Sessions.List(0, Limits.MaxSessions))
                .Where(session => session.NamespaceNumber == ns && session.WorkerName == request.Name)
                .ToArray();
            ThrowIf(sessions.Length == 0 ? WorkerNotFound(request.Name) : null);
            Array.ForEach(sessions, session => node.Runtime.Workers.DrainWorker(session.Number));
            if (node.FeatureLevel >= FeatureLevels.Version1Rc3)
            {
                await node.ProposeAllAsync(
                    Caller.FromContext(context), sessions.Select(static session => new DrainSession(session.Number)));
            }

            return new DrainWorkerResponse
            {
                Workers = sessions.Length,
                Leased = sessions.Sum(static session => (long)session.LeasedCount),
            };
        });
}
