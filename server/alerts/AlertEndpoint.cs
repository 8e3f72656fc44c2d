using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.V1;
using static Sched.Server.Requests.ApiErrors;

namespace Sched.Server.Alerts;

/// <summary>Serves the alerts of a namespace and of the nodes.</summary>
internal sealed partial class AlertEndpoint(Replica node, NodeAlerts alerts, PeerTable peers, LeaderRoute route)
    : AlertService.AlertServiceBase
{
    public override Task<ListAlertsResponse> ListAlerts(ListAlertsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            var epochUnixMs = await node.EpochUnixMsAsync(context.CancellationToken);
            var text = new AlertFormatter(new RelativeTimes(epochUnixMs, node.Runtime.NowMs));
            var open = node.Host.Read(engine => engine.Namespaces.TryGet(space, out _) ? engine.Cluster.Alerts : null);
            ThrowIf(open is null ? ApiErrors.Of(ResultCode.NamespaceNotFound, space) : null);

            // Token expiry alerts reveal API token names, so only administrators see them.
            var principal = Caller.Of(context).Principal;
            var isAdministrator = principal.May(Role.Admin, "");

            // A node without a leader does not learn of revocations.
            var isTrusted = !StaleRead.IsAllowed || route.StateAge < ClusterHealth.TokensTrustedFor
                || principal.Token.Id == 0;
            bool IsShown(AlertKey key) =>
                isTrusted && (key.Namespace == space || (isAdministrator && key.Name == NodeAlerts.TokenExpiring));
            return new ListAlertsResponse
            {
                Alerts =
                {
                    ListOfNodes().Concat(open!.Where(alert => IsShown(alert.Key)).Select(text.Of))
                        .OrderByDescending(static alert => alert.Severity)
                        .ThenBy(static alert => alert.Since.ToDateTimeOffset()),
                },
            };
        });

    public override Task<SilenceAlertResponse> SilenceAlert(SilenceAlertRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = RequestDefaults.Namespace(request.Namespace);
            var quiet = new SilenceAlert(new AlertKey(space, request.Kind, request.Object), !request.Undo);
            var applied = await node.Runtime.ProposeAsync(Caller.Of(context).Text, quiet);
            ThrowIf(ApiErrors.Of(applied.Result.Code, $"{request.Kind} {request.Object}".TrimEnd()));
            return new SilenceAlertResponse();
        });

    public override async Task<ClearAlertResponse> ClearAlert(
        ClearAlertRequest request, ServerCallContext context)
    {
        if (request.Node == node.Settings.Name)
        {
            alerts.End(request.Alert);
            return new ClearAlertResponse();
        }

        var link = peers.Find(request.Node) ?? throw MemberNotFound(request.Node).ToException();
        return await new PeerService.PeerServiceClient(link.Invoker).ClearAlertAsync(
            request, cancellationToken: context.CancellationToken);
    }

    // Lists the node alerts of this node and of all reachable peers, which include their alerts in their status
    // reports.
    private IEnumerable<V1.Alert> ListOfNodes() => ListOwn().Concat(
        peers.Others.Where(static link => link.IsReachable).SelectMany(
            static link => link.Report?.Alerts ?? []));

    // Lists this node's alerts. NO_LEADER normally fires only after a few seconds, but is added immediately for a stale
    // read so that the caller does not report a leaderless cluster as healthy.
    private List<V1.Alert> ListOwn()
    {
        List<V1.Alert> own = [.. alerts.All];
        if (StaleRead.IsAllowed && !own.Exists(static alert => alert.Kind == NodeAlerts.NoLeader))
        {
            own.Add(NodeAlertCatalog.Help(new V1.Alert
            {
                Kind = NodeAlerts.NoLeader,
                Object = node.Settings.Name,
                Message = route.NoLeader().Message,
                Since = (node.Time.GetUtcNow() - node.Runtime.TimeWithoutLeader).ToTimestamp(),
            }));
        }

        return own;
    }
}
