using Grpc.Core;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;

namespace Sched.Server.Monitors;

/// <summary>
/// Implements <c>--auto-replace</c>: the leader replaces a member that has come back with an empty data directory. The
/// checks are those of <c>schedctl cluster replace</c>, so the other members must have a quorum without it.
/// </summary>
internal sealed partial class AutoReplaceMonitor(
    Replica node, PeerTable peers, MembershipChanger changes, ILoggerFactory loggers)
{
    private const string AuditCallerName = "auto-replace";
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly ILogger _logger = loggers.CreateLogger<AutoReplaceMonitor>();

    // The last failure of each node, numbered in order. Used only on the node's scheduler.
    private readonly Dictionary<string, (long Number, string Error)> _lastFailureByNode = [];
    private long _lastFailureSequence;

    public PeriodicTask CreatePeriodicTask() => new(
        CheckInterval,
        token => node is { Settings.AutoReplaceMembers: true, IsLeading: true }
            ? node.Scheduler.RunAsync(() => ReplaceNextMemberAsync(token))
            : Task.CompletedTask,
        _logger);

    /// <summary>Starts the next replacement, unless one is running. Call this on the scheduler.</summary>
    public async Task ReplaceNextMemberAsync(CancellationToken token)
    {
        // Take the node whose last failure is oldest, so that one that always fails cannot starve the others.
        var name = FindInterruptedAdditions().Concat(peers.GetMembersWithDataLoss())
            .MinBy(it => _lastFailureByNode.GetValueOrDefault(it).Number);
        if (changes.JoiningMemberName is not null || name is null)
        {
            return;
        }

        try
        {
            await changes.AddWaitingNodeAsync(name, replaces: name, AuditCallerName, token);
        }
        catch (RpcException e)
        {
            if (e.Status.Detail != _lastFailureByNode.GetValueOrDefault(name).Error)
            {
                Log.Postponed(_logger, name, e.Status.Detail);
            }

            _lastFailureByNode[name] = (++_lastFailureSequence, e.Status.Detail);
        }
        catch (Exception e) when (e is NotLeaderException or CommitUnknownException)
        {
            // The next leader continues.
        }
    }

    // Finds the nodes that an earlier leader admitted but did not add. A node that is merely waiting is never added.
    private IEnumerable<string> FindInterruptedAdditions() => changes.NodesWaitingToJoin
        .Where(static waiting => waiting.IsAdmitted)
        .Select(static waiting => waiting.Address.Name)
        .Except(peers.Members.Select(static member => member.Name));

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "Cannot replace {Name} yet, and will retry. {Why}")]
        public static partial void Postponed(ILogger logger, string name, string why);
    }
}
