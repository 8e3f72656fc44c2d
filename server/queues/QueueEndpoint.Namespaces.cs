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
            ThrowIf(FieldValidator.ValidateNamespace("name", request.Name)
                | FieldValidator.ValidateRange(
                    "min_schedule_interval", request.MinScheduleInterval,
                    FieldRanges.PutNamespaceRequest.MinScheduleInterval)
                | PolicyValidator.ValidateNamespaceLimits("limits", request.Limits));
            var put = new PutNamespace(request.Name, request.HasCreateQueues ? request.CreateQueues : null)
            {
                ScheduleIntervalMs = request.MinScheduleInterval is { } span ? Times.ToMsRoundedUp(span) : 0,
                Limits = PolicyMapper.ToNamespaceLimits(request.Limits),
            };
            var applied = await node.ProposeAsync(Caller.FromContext(context), put);
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, request.Name));
            return new PutNamespaceResponse { Revision = applied.LogIndex };
        });

    public override Task<ListNamespacesResponse> ListNamespaces(
        ListNamespacesRequest request, ServerCallContext context) => node.Scheduler.RunAsync(async () =>
        {
            var index = await node.Runtime.ReadBarrierAsync(context.CancellationToken);
            var epoch = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var principal = Caller.FromContext(context).Principal;
            var names = node.Host.Read(static engine => engine.Namespaces.Names)
                .Where(name => string.CompareOrdinal(name, request.PageToken) > 0 && principal.CanSeeNamespace(name))
                .Take(NamespacesPerPage + 1)
                .ToArray();
            var response = new ListNamespacesResponse
            {
                Revision = index,
                NextPageToken = names.Length > NamespacesPerPage ? names[NamespacesPerPage - 1] : "",
            };
            var alerts = node.Host.Read(static engine => engine.Cluster.FiringAlerts)
                .Where(static alert => !alert.IsSilenced)
                .CountBy(static alert => alert.Key.Namespace)
                .ToDictionary();
            var abandoned = node.Runtime.Workers.CountAbandonedSessions();
            var level = node.Host.Read(static engine => engine.FeatureLevel);
            foreach (var name in names.Take(NamespacesPerPage))
            {
                // Read one namespace per lock acquisition, because summing its failed jobs can scan a million queues.
                if (node.Host.Read(engine => engine.Namespaces.Find(name)) is { } view)
                {
                    var message = ToNamespaceMessage(view, alerts.GetValueOrDefault(name), epoch);
                    var number = node.Host.Read(
                        engine => engine.Namespaces.TryGetNumber(name, out var found) ? found : 0);
                    message.Workers = Math.Max(0, message.Workers - abandoned.GetValueOrDefault(number));
                    message.KeyOverrides = node.Host.Read(engine => engine.Keys.CountOverrides(name));
                    if (level < FeatureLevels.Version1)
                    {
                        // A client that sends the limits back must not set a quota that needs a higher level.
                        message.Limits.KeyOverrides = 0;
                    }

                    response.Namespaces.Add(message);
                }

                await node.Scheduler.YieldAsync();
            }

            return response;
        });

    public override Task<Deletion> DeleteQueue(DeleteQueueRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.ValidateName("name", request.Name));
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            return DeleteQueueOrNamespaceAsync(ns, request.Name, request.Force, request.ValidateOnly, context);
        });

    public override Task<Deletion> DeleteNamespace(DeleteNamespaceRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(() =>
        {
            ThrowIf(FieldValidator.ValidateNamespace("name", request.Name)
                ?? (request.Name == JobEngine.DefaultNamespace
                    ? InvalidField("name", "the namespace 'default' cannot be deleted.")
                    : null));
            return DeleteQueueOrNamespaceAsync(request.Name, "", request.Force, request.ValidateOnly, context);
        });

    private async Task<Deletion> DeleteQueueOrNamespaceAsync(
        string ns, string queue, bool isForced, bool validateOnly, ServerCallContext context)
    {
        var delete = new CascadingDelete(node, ns, queue, Caller.FromContext(context));
        await node.Runtime.ReadBarrierAsync(context.CancellationToken);
        var notFound = GetReasonName(queue.Length > 0 ? ErrorReason.QueueNotFound : ErrorReason.NamespaceNotFound);
        try
        {
            var deletion = validateOnly
                ? await delete.CheckDeletableAsync(isForced)
                : await delete.DeleteAsync(isForced);
            deletion.Existed = true;
            return deletion;
        }
        catch (RpcException error) when (ErrorTrailer.Read(error)?.Reason == notFound)
        {
            // Any step can find that an earlier or concurrent request has completed the deletion.
            if (isForced && !validateOnly)
            {
                await delete.CancelUndoableJobsAsync();
            }

            return new Deletion { IsDone = true };
        }
    }

    private static Namespace ToNamespaceMessage(NamespaceView view, int alerts, long epochUnixMs) => new()
    {
        Name = view.Name,
        Queues = view.QueueCount,
        KeptQueues = view.DeletedQueueCount,
        Schedules = view.ScheduleCount,
        Jobs = view.LiveJobCount,
        Bytes = view.UsedQuotaBytes,
        Failed = view.FailedCount,
        Dead = view.DeadCount,
        Unknown = view.UnknownOutcomeCount,
        Workers = view.SessionCount,
        Limits = PolicyMapper.ToMessage(view.Limits),
        Alerts = alerts,
        Scheduled = view.ScheduledCount,
        Ready = view.ReadyCount,
        Leased = view.LeasedCount,
        LastSuccess = StatsMapper.ToOptionalTimestamp(epochUnixMs, view.Stats.LastSucceededMs),
        Total = StatsMapper.ToMessage(view.Stats.AllTime),
        Recent = StatsMapper.ToMessage(view.Stats.LastTwoHours),
    };
}
