using Grpc.Core;
using Sched.Engine;
using Sched.Server.Jobs;
using Sched.V1;
using Sched.Wire.Api;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Queues;

/// <summary>The RPCs for namespaces and for deleting queues.</summary>
internal sealed partial class QueueEndpoint
{
    private const int NamespacesPerPage = 1_000;

    public override Task<PutNamespaceResponse> PutNamespace(PutNamespaceRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            ThrowIf(FieldValidator.Namespace("name", request.Name)
                | PolicyValidator.ScheduleInterval("min_schedule_interval", request.MinScheduleInterval)
                | PolicyValidator.NamespaceLimits("limits", request.Limits));
            var put = new PutNamespace(request.Name, request.HasCreateQueues ? request.CreateQueues : null)
            {
                ScheduleIntervalMs = request.MinScheduleInterval is { } span ? Times.CeilingMs(span) : 0,
                Limits = PolicyMapper.NamespaceLimitsOf(request.Limits),
            };
            var applied = await node.Runtime.ProposeAsync(Caller.Of(context).Text, put);
            ThrowIf(ApiErrors.Of(applied.Result.Code, request.Name));
            return new PutNamespaceResponse { Revision = applied.Index };
        });

    public override Task<ListNamespacesResponse> ListNamespaces(
        ListNamespacesRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            var index = await node.Runtime.BarrierAsync(context.CancellationToken);
            var epoch = await node.EpochUnixMsAsync(context.CancellationToken);
            var principal = Caller.Of(context).Principal;
            var names = node.Host.Read(static engine => engine.Namespaces.Names)
                .Where(name => string.CompareOrdinal(name, request.PageToken) > 0 && principal.Knows(name))
                .Take(NamespacesPerPage + 1)
                .ToArray();
            var response = new ListNamespacesResponse
            {
                Revision = index,
                NextPageToken = names.Length > NamespacesPerPage ? names[NamespacesPerPage - 1] : "",
            };
            var alerts = node.Host.Read(static engine => engine.Cluster.Alerts)
                .Where(static alert => !alert.IsSilenced)
                .CountBy(static alert => alert.Key.Namespace)
                .ToDictionary();
            var abandoned = node.Runtime.CountAbandoned();
            foreach (var name in names.Take(NamespacesPerPage))
            {
                // Read one namespace per lock acquisition, because summing its failed jobs can scan a million queues.
                if (node.Host.Read(engine => engine.Namespaces.Find(name)) is { } view)
                {
                    var message = MessageOf(view, alerts.GetValueOrDefault(name), epoch);
                    var number = node.Host.Read(engine => engine.Namespaces.TryGet(name, out var found) ? found : 0);
                    message.Workers = Math.Max(0, message.Workers - abandoned.GetValueOrDefault(number));
                    response.Namespaces.Add(message);
                }

                await Task.Yield();
            }

            return response;
        });

    public override Task<Deletion> DeleteQueue(DeleteQueueRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.Name("name", request.Name));
            var space = RequestDefaults.Namespace(request.Namespace);
            return DeleteAsync(space, request.Name, request.Force, request.ValidateOnly, context);
        });

    public override Task<Deletion> DeleteNamespace(DeleteNamespaceRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.Namespace("name", request.Name)
                ?? (request.Name == JobEngine.DefaultNamespace
                    ? InvalidField("name", "the namespace 'default' cannot be deleted.")
                    : null));
            return DeleteAsync(request.Name, "", request.Force, request.ValidateOnly, context);
        });

    private async Task<Deletion> DeleteAsync(
        string space, string queue, bool isForced, bool isCheck, ServerCallContext context)
    {
        var delete = new CascadingDelete(node, space, queue, Caller.Of(context));
        await node.Runtime.BarrierAsync(context.CancellationToken);
        var notFound = NameOf(queue.Length > 0 ? ErrorReason.QueueNotFound : ErrorReason.NamespaceNotFound);
        try
        {
            var deletion = isCheck ? await delete.CheckAsync(isForced) : await delete.DeleteAsync(isForced);
            deletion.Existed = true;
            return deletion;
        }
        catch (RpcException error) when (ErrorTrailer.Read(error)?.Reason == notFound)
        {
            // Any step can find that an earlier or concurrent request has completed the deletion.
            return new Deletion { IsDone = true };
        }
    }

    private static Namespace MessageOf(NamespaceView view, int alerts, long epochUnixMs) => new()
    {
        Name = view.Name,
        Queues = view.Queues,
        KeptQueues = view.KeptQueues,
        Schedules = view.Schedules,
        Jobs = view.LiveJobs,
        Bytes = view.PayloadBytes,
        Failed = view.Failed,
        Dead = view.Dead,
        Unknown = view.Unknown,
        Workers = view.Sessions,
        Limits = PolicyMapper.ToMessage(view.Limits),
        Alerts = alerts,
        Scheduled = view.Scheduled,
        Ready = view.Ready,
        Leased = view.Leased,
        LastSuccess = StatsMapper.TimeOf(epochUnixMs, view.Stats.SucceededMs),
        Total = StatsMapper.Of(view.Stats.Total),
        Recent = StatsMapper.Of(view.Stats.Recent),
    };
}
