using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Answers;
using Sched.Server.Group;
using Sched.Server.Machine;
using Sched.V1;
using static Sched.Server.Answers.Faults;

namespace Sched.Server.Troubles;

/// <summary>Answers which troubles one namespace and the nodes have.</summary>
internal sealed partial class TroubleEndpoint(NodeContext node) : TroubleService.TroubleServiceBase
{
    public override Task<GetTroublesResponse> GetTroubles(GetTroublesRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = Requested.Namespace(request.Namespace);
            var epochUnixMs = await node.EpochUnixMsAsync(context.CancellationToken);
            var text = new TroubleText(new RelativeTimes(epochUnixMs, node.Shell.NowMs));
            var open = node.Host.Read(engine => engine.TryGetNamespace(space, out _) ? engine.Troubles : null);
            ThrowIf(open is null ? Faults.Of(ResultCode.NamespaceNotFound, space) : null);

            // Others must not learn the names of all tokens.
            var isAdministrator = Caller.Of(context).Holder.May(Right.Admin, "");
            bool IsShown(TroubleKey key) =>
                key.Namespace == space || (isAdministrator && key.Name == NodeTroubles.TokenEnds);
            return new GetTroublesResponse
            {
                Troubles =
                {
                    ListOfNodes().Concat(open!.Where(trouble => IsShown(trouble.Key)).Select(text.Of))
                        .OrderByDescending(static trouble => trouble.Severity)
                        .ThenBy(static trouble => trouble.Since.ToDateTimeOffset()),
                },
            };
        });

    public override Task<QuietTroubleResponse> QuietTrouble(QuietTroubleRequest request, ServerCallContext context) =>
        node.Scheduler.RunAsync(async () =>
        {
            var space = Requested.Namespace(request.Namespace);
            var quiet = new QuietTrouble(new TroubleKey(space, request.Name, request.Object), !request.Undo);
            var applied = await node.Shell.ProposeAsync(Caller.Of(context).Text, quiet);
            ThrowIf(Faults.Of(applied.Result.Code, $"{request.Name} {request.Object}".TrimEnd()));
            return new QuietTroubleResponse();
        });

    public override async Task<ClearTroubleResponse> ClearTrouble(
        ClearTroubleRequest request, ServerCallContext context)
    {
        if (request.Node == node.Settings.Name)
        {
            node.Troubles.End(request.Trouble);
            return new ClearTroubleResponse();
        }

        var link = node.Peers.Find(request.Node) ?? throw MemberNotFound(request.Node).ToException();
        return await new PeerService.PeerServiceClient(link.Invoker).ClearTroubleAsync(
            request, cancellationToken: context.CancellationToken);
    }

    // Each node knows its own troubles, and reports them to the others.
    private IEnumerable<V1.Trouble> ListOfNodes() => ListOwn().Concat(
        node.Peers.Others.Where(static link => link.IsReachable).SelectMany(
            static link => link.Report?.Troubles ?? []));

    // The node raises NO_LEADER only after some seconds. An answer from an old state has it at once: without it, the
    // caller would take the old state for the present one, and say that all is well.
    private List<V1.Trouble> ListOwn()
    {
        List<V1.Trouble> own = [.. node.Troubles.All];
        if (OldState.IsEnough && !own.Exists(static trouble => trouble.Name == NodeTroubles.NoLeader))
        {
            own.Add(NodeHelp.Help(new V1.Trouble
            {
                Name = NodeTroubles.NoLeader,
                Object = node.Settings.Name,
                Text = node.NoLeader().Message,
                Since = (node.Time.GetUtcNow() - node.Shell.SilentFor).ToTimestamp(),
            }));
        }

        return own;
    }
}
