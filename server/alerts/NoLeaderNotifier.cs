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
    Replica node, NodeStatus status, LeaderRouter route, NotificationSender sender, NotificationChannels channels,
    ILoggerFactory loggers) : IMonitor
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan NotifyDelay = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan DiskFullNotifyDelay = TimeSpan.FromSeconds(30);

    // How long to keep retrying the notification that the outage is over.
    private static readonly TimeSpan RecoveryNoticeRetryWindow = TimeSpan.FromDays(1);

    private readonly DashboardSettingsStore _dashboardSettings = new(node);

    // The current outage is saved in a file, so that the recovery notification is still sent after a restart.
    private readonly AuxiliaryFile _outageFile =
        new(node.Settings.DataDirectory, AuxiliaryFile.OutageFileName, loggers.CreateLogger<AuxiliaryFile>());

    private PeriodicTask? _checkTask;
    private LeaderlessPeriod? _leaderlessPeriod;

    // False while the file is out of date, which it is for as long as the disk is full.
    private bool _isOutageSaved = true;

    public void Start()
    {
        _leaderlessPeriod = _outageFile.Read<LeaderlessPeriod>();
        _checkTask = new PeriodicTask(CheckInterval, CheckLeaderAsync, loggers.CreateLogger<NoLeaderNotifier>());
        _checkTask.Start();
    }

    public async ValueTask DisposeAsync()
    {
        await (_checkTask?.DisposeAsync() ?? ValueTask.CompletedTask);

        // A node restarts as soon as its full disk has space again, so this is the first chance to save that outage.
        SaveOutage();
    }

    private void SaveOutage() =>
        _isOutageSaved = _isOutageSaved || _leaderlessPeriod is null || _outageFile.TryWrite(_leaderlessPeriod);

    private async Task CheckLeaderAsync(CancellationToken token)
    {
        var (now, leaderlessFor) = (node.Time.GetUtcNow(), node.Runtime.TimeWithoutLeader);
        if (status.IsWaitingToJoin || !node.Host.Read(static engine => engine.IsBootstrapped))
        {
            return;
        }

        var error = route.CreateNoLeaderError();
        if (route.ServingLeaderName is null
            && leaderlessFor >= (error.Reason == ErrorReason.DiskFull ? DiskFullNotifyDelay : NotifyDelay))
        {
            // The ID uses the last leader's term, so it is the same on all nodes.
            _leaderlessPeriod = _leaderlessPeriod is { OverAt: null } ? _leaderlessPeriod : new LeaderlessPeriod(
                $"{node.Host.Read(static engine => engine.ClusterId):N}-silent-{node.Runtime.CurrentClusterTime?.Term}",
                now - leaderlessFor, []);
            await NotifyChannelsAsync(_leaderlessPeriod, error, isResolved: false, token);
        }
        else if (_leaderlessPeriod is { } last && route.ServingLeaderName is not null)
        {
            last.OverAt ??= now;
            last.Told.IntersectWith(channels.AllChannels.Select(static channel => channel.Name));
            await NotifyChannelsAsync(last, error, isResolved: true, token);
            if (last.Told.Count == 0 || now - last.OverAt > RecoveryNoticeRetryWindow)
            {
                _leaderlessPeriod = null;
                _outageFile.Delete();
            }
        }

        SaveOutage();
    }

    private async Task NotifyChannelsAsync(
        LeaderlessPeriod leaderlessPeriod, ApiError why, bool isResolved, CancellationToken token)
    {
        var alert = NodeAlertCatalog.AddGuidance(new Alert
        {
            Kind = NodeAlerts.NoLeader,
            Object = node.Settings.Name,
            Message = isResolved
                ? "The cluster had no leader."
                : $"Node '{node.Settings.Name}' cannot reach a leader. If no node can, jobs are neither started nor "
                    + $"accepted. {why.Message}",
            Since = leaderlessPeriod.Since.ToTimestamp(),
        });
        var now = node.Time.GetUtcNow().ToTimestamp();
        var notice = new AlertNotification { Alert = alert, IsResolved = isResolved, At = now };
        var message = NotificationMessage.Create(node.Settings.ClusterName, _dashboardSettings.DashboardUrl, notice);
        var id = $"{leaderlessPeriod.Id}{(isResolved ? "-over" : "")}";
        NotificationChannel[] recipients = [.. channels.AllChannels.Where(channel =>
            NotificationChannels.IsSubscribed(channel, alert, hasLabels: false)
            && channel.ToCase != NotificationChannel.ToOneofCase.Queue && !sender.Failures.IsBackingOff(channel)
            && leaderlessPeriod.Told.Contains(channel.Name) == isResolved)];
        if (recipients.Length == 0)
        {
            return;
        }

        var results = await Task.WhenAll(recipients.Select(channel => sender.SendAsync(channel, id, message, token)));
        foreach (var (channel, _) in recipients.Zip(results)
            .Where(static sent => sent.Second.Status != DeliveryStatus.RetryLater))
        {
            _ = isResolved ? leaderlessPeriod.Told.Remove(channel.Name) : leaderlessPeriod.Told.Add(channel.Name);
        }

        _isOutageSaved = false;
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
