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
    Replica node, PeerTable peers, MemberChanges changes, ILoggerFactory loggers)
{
    private const string Caller = "auto-replace";
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly ILogger _logger = loggers.CreateLogger<AutoReplaceMonitor>();
    private string? _lastError;

    public PeriodicTask NewLoop() => new(
        Interval,
        token => node is { Settings.AutoReplace: true, IsLeading: true }
            ? node.Scheduler.RunAsync(() => CheckAsync(token))
            : Task.CompletedTask,
        _logger);

    private async Task CheckAsync(CancellationToken token)
    {
        if (changes.Adding is not null || (FindUnfinished() ?? peers.Empty().FirstOrDefault()) is not { } name)
        {
            return;
        }

        try
        {
            await changes.AddWaitingAsync(name, replaces: name, Caller, token);
        }
        catch (RpcException e)
        {
            if (e.Status.Detail != _lastError)
            {
                _lastError = e.Status.Detail;
                Log.Postponed(_logger, name, e.Status.Detail);
            }
        }
        catch (Exception e) when (e is NotLeaderException or CommitUnknownException)
        {
            // The next leader continues.
        }
    }

    // Finds a node that an earlier leader admitted but did not add. A node that is merely waiting is never added.
    private string? FindUnfinished() => changes.Waiting
        .Where(static waiting => waiting.IsAdmitted)
        .Select(static waiting => waiting.Address.Name)
        .Except(peers.Members.Select(static member => member.Name))
        .FirstOrDefault();

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "Cannot replace {Name} yet, and will retry. {Why}")]
        public static partial void Postponed(ILogger logger, string name, string why);
    }
}
