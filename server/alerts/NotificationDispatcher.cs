using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Auth;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Platform;
using Sched.V1;

namespace Sched.Server.Alerts;

/// <summary>
/// Sends the cluster's pending notifications. Runs only on the leader. A notification is removed only after its channel
/// accepts or rejects it, so a new leader may resend the last one with the same ID.
/// </summary>
internal sealed partial class NotificationDispatcher(
    Replica node, NotificationSender sender, NotificationChannels channels, ILoggerFactory loggers)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ProposalTimeout = TimeSpan.FromSeconds(30);

    // Notifications older than this are dropped.
    private const long MaxNotificationAgeMs = 24 * 3_600_000L;

    private readonly DashboardSettingsStore _dashboardSettings = new(node);
    private readonly ILogger _logger = loggers.CreateLogger<NotificationDispatcher>();
    private readonly Dictionary<string, ChannelState> _stateByChannel = new(StringComparer.Ordinal);

    public PeriodicTask CreatePeriodicTask() => new(PollInterval, DispatchPendingAsync, _logger);

    private async Task DispatchPendingAsync(CancellationToken token)
    {
        if (!node.IsLeading || node.Runtime.IsClusterPaused || !node.Host.Read(static engine => engine.IsBootstrapped))
        {
            node.Status.Alerts.Resolve(NodeAlerts.ChannelFailing);
            return;
        }

        try
        {
            var (notices, nowMs) =
                node.Host.Read(static engine => (engine.Cluster.PendingNotifications, engine.Clock.NowMs));
            var targets = channels.AllChannels.ToDictionary(static channel => channel.Name);
            await AckNotificationsAsync([.. notices.Where(notification =>
                !targets.ContainsKey(notification.ChannelName)
                || nowMs - notification.CreatedAtMs > MaxNotificationAgeMs)]);
            foreach (var removed in _stateByChannel.Keys.Except(targets.Keys).ToArray())
            {
                _stateByChannel.Remove(removed);
            }

            sender.Failures.Retain(targets.Keys);
            ReportBrokenChannels(targets.Values);

            // Wait at most one interval, so that a slow channel does not block the other channels.
            var serving = Task.WhenAll(targets.Values.Select(channel => DeliverToChannelAsync(channel, token)));
            if (await Task.WhenAny(serving, Task.Delay(PollInterval, token)) == serving)
            {
                await serving;
            }
        }
        catch (Exception e) when (e is NotLeaderException or CommitUnknownException)
        {
            // The next leader sends the remaining notifications.
        }
    }

    // Every caller sees node alerts, and a receiver's error can quote another namespace's alert, so it is left out.
    private void ReportBrokenChannels(IEnumerable<NotificationChannel> targets)
    {
        var names = string.Join(", ", targets.Where(sender.Failures.IsBroken).Select(static each => $"'{each.Name}'"));
        node.Status.Alerts.RaiseOrResolve(
            NodeAlerts.ChannelFailing, names.Length == 0 ? null : $"Notifications to {names} are not being delivered.");
    }

    private async Task DeliverToChannelAsync(NotificationChannel channel, CancellationToken token)
    {
        var state = _stateByChannel.GetValueOrDefault(channel.Name)
            ?? (_stateByChannel[channel.Name] = new ChannelState(node.Time));
        if (channel.NeedsReconfiguration || state.IsSending)
        {
            return;
        }

        state.IsSending = true;
        try
        {
            await (channel.ToCase == NotificationChannel.ToOneofCase.Heartbeat
                ? SendHeartbeatAsync(channel, state, token)
                : SendNextBatchAsync(channel, state, token));
        }
        finally
        {
            state.IsSending = false;
        }
    }

    private async Task SendHeartbeatAsync(NotificationChannel channel, ChannelState state, CancellationToken token)
    {
        if (state.HeartbeatTimestamp is not { } last || node.Time.GetElapsedTime(last) >= HeartbeatInterval)
        {
            state.HeartbeatTimestamp = node.Time.GetTimestamp();
            await sender.SendAsync(channel, "", new NotificationMessage("", "", ""), token);
        }
    }

    private async Task SendNextBatchAsync(NotificationChannel channel, ChannelState state, CancellationToken token)
    {
        var batch = sender.Failures.IsBackingOff(channel) ? [] : state.RateLimiter.SelectNextBatch(
            node.Host.Read(static engine => engine.Cluster.PendingNotifications)
                .Where(notification => notification.ChannelName == channel.Name));
        if (batch.Length == 0)
        {
            return;
        }

        var delivery = await sender.SendAsync(channel, CreateMessageId(batch), CreateMessage(batch), token);
        switch (delivery.Status)
        {
            case DeliveryStatus.RetryLater:
                Log.Failed(_logger, channel.Name, delivery.Error);
                return;
            case DeliveryStatus.Rejected:
                Log.Rejected(_logger, channel.Name, delivery.Error);
                break;
            case DeliveryStatus.Delivered:
                state.RateLimiter.RecordSend(batch);
                break;
        }

        await AckNotificationsAsync(batch);
    }

    private NotificationMessage CreateMessage(Notification[] batch)
    {
        AlertNotification[] notices =
            [.. batch.Select(static notification => AlertNotification.Parser.ParseFrom(notification.Body.Span))];
        return notices is [var one]
            ? NotificationMessage.Create(node.Settings.ClusterName, _dashboardSettings.DashboardUrl, one)
            : NotificationMessage.CreateSummary(node.Settings.ClusterName, _dashboardSettings.DashboardUrl, notices);
    }

    // Returns the message ID, which receivers use for deduplication. A summary's ID differs from the IDs of the
    // notifications in it.
    private string CreateMessageId(Notification[] batch) =>
        $"{node.Host.Read(static engine => engine.ClusterId):N}-{batch[^1].Number}"
        + (batch.Length > 1 ? $"-{batch.Length}" : "");

    private async Task AckNotificationsAsync(Notification[] notices)
    {
        if (notices.Length > 0)
        {
            var ack = new AckNotifications([.. notices.Select(static notification => notification.Number)]);
            await node.Scheduler.RunAsync(() => node.Runtime.ProposeAsync(EntryHeader.LeaderCallerName, ack))
                .WaitAsync(ProposalTimeout);
        }
    }

    /// <summary>The delivery state of one channel.</summary>
    private sealed class ChannelState(TimeProvider time)
    {
        public bool IsSending { get; set; }

        public long? HeartbeatTimestamp { get; set; }

        public NotificationRateLimiter RateLimiter { get; } = new(time);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "Failed to deliver an alert notification to '{Target}': {Fault}")]
        public static partial void Failed(ILogger logger, string target, string fault);

        [LoggerMessage(2, LogLevel.Error, "'{Target}' rejected an alert notification, which is dropped: {Fault}")]
        public static partial void Rejected(ILogger logger, string target, string fault);
    }
}
