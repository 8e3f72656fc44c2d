using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server.Auth;
using Sched.Server.Membership;
using Sched.Server.Platform;
using Sched.V1;

namespace Sched.Server.Alerts;

/// <summary>
/// Sends the cluster's pending notifications. Runs only on the leader. A notification is removed only after its channel
/// accepts it, so a new leader may resend the last one with the same ID.
/// </summary>
internal sealed partial class NotificationDispatcher(
    Replica node, NotificationSender sender, NotificationChannels channels, ILoggerFactory loggers)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinRetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(5);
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

    private async Task DeliverToChannelAsync(NotificationChannel channel, CancellationToken token)
    {
        var state = _stateByChannel.GetValueOrDefault(channel.Name)
            ?? (_stateByChannel[channel.Name] = new ChannelState(node.Time));
        if (channel.NeedsReconfiguration || state.IsSending
            || node.Time.GetElapsedTime(state.LastAttemptTimestamp) < state.NextAttemptDelay)
        {
            return;
        }

        state.IsSending = true;
        try
        {
            await DeliverToChannelAsync(channel, state, token);
        }
        finally
        {
            state.IsSending = false;
        }
    }

    private async Task DeliverToChannelAsync(
        NotificationChannel channel, ChannelState channelState, CancellationToken token)
    {
        if (channel.ToCase == NotificationChannel.ToOneofCase.Heartbeat)
        {
            (channelState.LastAttemptTimestamp, channelState.NextAttemptDelay) =
                (node.Time.GetTimestamp(), HeartbeatInterval);
            await sender.SendAsync(channel, "", new NotificationMessage("", "", ""), token);
            return;
        }

        var batch = channelState.RateLimiter.SelectNextBatch(
            node.Host.Read(static engine => engine.Cluster.PendingNotifications)
                .Where(notification => notification.ChannelName == channel.Name));
        if (batch.Length == 0)
        {
            return;
        }

        var message = CreateMessage(batch);
        channelState.LastAttemptTimestamp = node.Time.GetTimestamp();
        if (await sender.SendAsync(channel, CreateMessageId(batch), message, token) is { } error)
        {
            channelState.NextAttemptDelay = channelState.NextAttemptDelay == TimeSpan.Zero
                ? MinRetryDelay
                : channelState.NextAttemptDelay * 2 < MaxRetryDelay ? channelState.NextAttemptDelay * 2 : MaxRetryDelay;
            Log.Rejected(_logger, channel.Name, error);
            return;
        }

        channelState.NextAttemptDelay = TimeSpan.Zero;
        channelState.RateLimiter.RecordSend(batch);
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

        public long LastAttemptTimestamp { get; set; }

        /// <summary>How long to wait after the last delivery attempt before making the next one.</summary>
        public TimeSpan NextAttemptDelay { get; set; }

        public NotificationRateLimiter RateLimiter { get; } = new(time);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "Failed to deliver an alert notification to '{Target}': {Fault}")]
        public static partial void Rejected(ILogger logger, string target, string fault);
    }
}
