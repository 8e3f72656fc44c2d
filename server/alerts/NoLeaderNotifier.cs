using Google.Protobuf.WellKnownTypes;
using Sched.Server.Auth;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Platform;
using Sched.V1;

namespace Sched.Server.Alerts;

/// <summary>
/// Sends notifications directly when the cluster has no leader and so cannot commit them to the log. Each node notifies
/// the channels after five minutes without a leader (sooner if full disks are the cause), and again on recovery. All
/// nodes use the same notification IDs, so that receivers can deduplicate.
/// </summary>
internal sealed class NoLeaderNotifier(
    Replica node, NodeStatus status, LeaderRoute route, NotificationSender sender, NotificationChannels targets,
    ILoggerFactory loggers) : IMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FullTimeout = TimeSpan.FromSeconds(30);

    // How long to keep retrying the notification that the outage is over.
    private static readonly TimeSpan Kept = TimeSpan.FromDays(1);

    private readonly DashboardSettingsStore _page = new(node);

    // The current outage is saved in a file, so that the recovery notification is still sent after a restart.
    private readonly AuxiliaryFile _file =
        new(node.Settings.DataDirectory, AuxiliaryFile.Outage, loggers.CreateLogger<AuxiliaryFile>());

    private PeriodicTask? _loop;
    private LeaderlessPeriod? _leaderlessPeriod;

    // False while the file is out of date, which it is for as long as the disk is full.
    private bool _isSaved = true;

    public void Start()
    {
        _leaderlessPeriod = _file.Read<LeaderlessPeriod>();
        _loop = new PeriodicTask(Interval, LookAsync, loggers.CreateLogger<NoLeaderNotifier>());
        _loop.Start();
    }

    public async ValueTask DisposeAsync()
    {
        await (_loop?.DisposeAsync() ?? ValueTask.CompletedTask);

        // A node restarts as soon as its full disk has space again, so this is the first chance to save that outage.
        Save();
    }

    private void Save() => _isSaved = _isSaved || _leaderlessPeriod is null || _file.Write(_leaderlessPeriod);

    private async Task LookAsync(CancellationToken token)
    {
        var (now, silentFor) = (node.Time.GetUtcNow(), node.Runtime.TimeWithoutLeader);
        if (status.IsWaitingToJoin || !node.Host.Read(static engine => engine.IsBootstrapped))
        {
            return;
        }

        var error = route.NoLeader();
        if (route.ServingLeader is null && silentFor >= (error.Reason == ErrorReason.DiskFull ? FullTimeout : Timeout))
        {
            // The ID uses the last leader's term, so it is the same on all nodes.
            _leaderlessPeriod = _leaderlessPeriod is { OverAt: null } ? _leaderlessPeriod : new LeaderlessPeriod(
                $"{node.Host.Read(static engine => engine.ClusterId):N}-silent-{node.Runtime.Time?.Term}",
                now - silentFor, []);
            await NotifyAsync(_leaderlessPeriod, error, isOver: false, token);
        }
        else if (_leaderlessPeriod is { } last && route.ServingLeader is not null)
        {
            last.OverAt ??= now;
            last.Told.IntersectWith(targets.All.Select(static target => target.Name));
            await NotifyAsync(last, error, isOver: true, token);
            if (last.Told.Count == 0 || now - last.OverAt > Kept)
            {
                _leaderlessPeriod = null;
                _file.Delete();
            }
        }

        Save();
    }

    private async Task NotifyAsync(
        LeaderlessPeriod leaderlessPeriod, ApiError why, bool isOver, CancellationToken token)
    {
        var alert = NodeAlertCatalog.Help(new Alert
        {
            Kind = NodeAlerts.NoLeader,
            Object = node.Settings.Name,
            Message = isOver
                ? "The cluster had no leader."
                : $"Node '{node.Settings.Name}' cannot reach a leader. If no node can, jobs are neither started nor "
                    + $"accepted. {why.Message}",
            Since = leaderlessPeriod.Since.ToTimestamp(),
        });
        var now = node.Time.GetUtcNow().ToTimestamp();
        var notice = new AlertNotification { Alert = alert, IsResolved = isOver, At = now };
        var message = NotificationMessage.Of(node.Settings.Cluster, _page.Address, notice);
        var id = $"{leaderlessPeriod.Id}{(isOver ? "-over" : "")}";
        NotificationChannel[] wanted = [.. targets.All.Where(target =>
            NotificationChannels.Wants(target, alert, hasLabels: false)
            && target.ToCase != NotificationChannel.ToOneofCase.Queue
            && leaderlessPeriod.Told.Contains(target.Name) == isOver)];
        if (wanted.Length == 0)
        {
            return;
        }

        var faults = await Task.WhenAll(wanted.Select(target => sender.SendAsync(target, id, message, token)));
        foreach (var (target, error) in wanted.Zip(faults).Where(static sent => sent.Second is null))
        {
            _ = isOver ? leaderlessPeriod.Told.Remove(target.Name) : leaderlessPeriod.Told.Add(target.Name);
        }

        _isSaved = false;
    }

    /// <summary>A period without a leader.</summary>
    /// <param name="Id">The notification ID, which is the same on all nodes.</param>
    /// <param name="Since">When the period started.</param>
    /// <param name="Told">The channels that were notified of the outage but not yet of its resolution.</param>
    internal sealed record LeaderlessPeriod(string Id, DateTimeOffset Since, HashSet<string> Told)
    {
        public DateTimeOffset? OverAt { get; set; }
    }
}
