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
internal sealed partial class AlertEndpoint(Replica node, NodeAlerts alerts, PeerTable peers, LeaderRouter route)
    : AlertService.AlertServiceBase
{
    public override Task<ListAlertsResponse> ListAlerts(ListAlertsRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            var epochUnixMs = await node.GetEpochUnixMsAsync(context.CancellationToken);
            var text = new AlertFormatter(new RelativeTimes(epochUnixMs, node.Runtime.NowMs));
            var open = node.Host.Read(
                engine => engine.Namespaces.TryGetNumber(ns, out _) ? engine.Cluster.FiringAlerts : null);
            ThrowIf(open is null ? ApiErrors.FromResultCode(ResultCode.NamespaceNotFound, ns) : null);

            // Token expiry alerts reveal API token names, so only administrators see them.
            var principal = Caller.FromContext(context).Principal;
            var isAdministrator = principal.HasRole(Role.Admin, "");

            // A node without a leader does not learn of revocations.
            var isTrusted = !StaleRead.IsAllowed || route.TimeWithoutLeader < ClusterHealth.TokensTrustedFor
                || principal.Token.Id == 0;
            bool IsShown(AlertKey key) =>
                isTrusted && (key.Namespace == ns || (isAdministrator && key.Kind == NodeAlerts.TokenExpiring));
            return new ListAlertsResponse
            {
                Alerts =
                {
                    ListNodeAlerts().Concat(open!.Where(alert => IsShown(alert.Key)).Select(text.Format))
                        .OrderByDescending(static alert => alert.Severity)
                        .ThenBy(static alert => alert.Since.ToDateTimeOffset()),
                },
            };
        });

    public override Task<SilenceAlertResponse> SilenceAlert(SilenceAlertRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var ns = RequestDefaults.NamespaceOrDefault(request.Namespace);
            ThrowIf(FieldValidator.ValidateKey("kind", request.Kind)
                | FieldValidator.ValidateKey("object", request.Object));
            var command = new SilenceAlert(new AlertKey(ns, request.Kind, request.Object), !request.Undo);
            var applied = await node.ProposeAsync(Caller.FromContext(context), command);
            ThrowIf(ApiErrors.FromResultCode(applied.Result.Code, $"{request.Kind} {request.Object}".TrimEnd()));
            return new SilenceAlertResponse();
        });

    public override async Task<ClearAlertResponse> ClearAlert(
        ClearAlertRequest request, ServerCallContext context)
    {
        if (request.Node == node.Settings.Name)
        {
            alerts.Clear(request.Alert);
            return new ClearAlertResponse();
        }

        var link = peers.FindLink(request.Node) ?? throw MemberNotFound(request.Node).ToException();
        return await new PeerService.PeerServiceClient(link.Invoker).ClearAlertAsync(
            request, cancellationToken: context.CancellationToken);
    }

    // Lists the node alerts of this node and of all reachable peers, which include their alerts in their status
    // reports.
    private IEnumerable<V1.Alert> ListNodeAlerts() => ListLocalNodeAlerts().Concat(
        peers.PeerLinks.Where(static link => link.IsReachable).SelectMany(
            static link => link.LastReport?.Alerts ?? []));

    // Lists this node's alerts. NO_LEADER normally fires only after a few seconds, but is added immediately for a stale
    // read so that the caller does not report a leaderless cluster as healthy.
    private List<V1.Alert> ListLocalNodeAlerts()
    {
        List<V1.Alert> own = [.. alerts.FiringAlerts];
        if (StaleRead.IsAllowed && !own.Exists(static alert => alert.Kind == NodeAlerts.NoLeader))
        {
            own.Add(NodeAlertCatalog.AddGuidance(new V1.Alert
            {
                Kind = NodeAlerts.NoLeader,
                Object = node.Settings.Name,
                Message = route.CreateNoLeaderError().Message,
                Since = (node.Time.GetUtcNow() - node.Runtime.TimeWithoutLeader).ToTimestamp(),
            }));
        }

        return own;
    }
}
