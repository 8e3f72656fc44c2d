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
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan HeartbeatPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ProposalTimeout = TimeSpan.FromSeconds(30);

    // Notifications older than this are dropped.
    private const long KeptMs = 24 * 3_600_000L;

    private readonly DashboardSettingsStore _page = new(node);
    private readonly ILogger _logger = loggers.CreateLogger<NotificationDispatcher>();
    private readonly Dictionary<string, ChannelState> _ways = new(StringComparer.Ordinal);

    public PeriodicTask NewLoop() => new(Interval, LookAsync, _logger);

    private async Task LookAsync(CancellationToken token)
    {
        if (!node.IsLeading || node.Runtime.IsPaused || !node.Host.Read(static engine => engine.IsBootstrapped))
        {
            return;
        }

        try
        {
            var (notices, nowMs) = node.Host.Read(static engine => (engine.Cluster.Notifications, engine.Clock.NowMs));
            var targets = channels.All.ToDictionary(static target => target.Name);
            await DropAsync([.. notices.Where(notification =>
                !targets.ContainsKey(notification.Target) || nowMs - notification.AtMs > KeptMs)]);
            foreach (var gone in _ways.Keys.Except(targets.Keys).ToArray())
            {
                _ways.Remove(gone);
            }

            // Wait at most one interval, so that a slow channel does not block the other channels.
            var serving = Task.WhenAll(targets.Values.Select(target => ServeAsync(target, token)));
            if (await Task.WhenAny(serving, Task.Delay(Interval, token)) == serving)
            {
                await serving;
            }
        }
        catch (Exception e) when (e is NotLeaderException or CommitUnknownException)
        {
            // The next leader sends the remaining notifications.
        }
    }

    private async Task ServeAsync(NotificationChannel target, CancellationToken token)
    {
        var state = _ways.GetValueOrDefault(target.Name) ?? (_ways[target.Name] = new ChannelState(node.Time));
        if (target.NeedsReconfiguration || state.IsBusy || node.Time.GetElapsedTime(state.TriedAt) < state.Pause)
        {
            return;
        }

        state.IsBusy = true;
        try
        {
            await ServeAsync(target, state, token);
        }
        finally
        {
            state.IsBusy = false;
        }
    }

    private async Task ServeAsync(NotificationChannel target, ChannelState channelState, CancellationToken token)
    {
        if (target.ToCase == NotificationChannel.ToOneofCase.Heartbeat)
        {
            (channelState.TriedAt, channelState.Pause) = (node.Time.GetTimestamp(), HeartbeatPause);
            await sender.SendAsync(target, "", new NotificationMessage("", "", ""), token);
            return;
        }

        var some = channelState.Limit.Next(
            node.Host.Read(static engine => engine.Cluster.Notifications)
                .Where(notification => notification.Target == target.Name));
        if (some.Length == 0)
        {
            return;
        }

        var message = MessageOf(some);
        channelState.TriedAt = node.Time.GetTimestamp();
        if (await sender.SendAsync(target, IdOf(some), message, token) is { } error)
        {
            channelState.Pause = channelState.Pause == TimeSpan.Zero
                ? PauseMin
                : channelState.Pause * 2 < PauseMax ? channelState.Pause * 2 : PauseMax;
            Log.Rejected(_logger, target.Name, error);
            return;
        }

        channelState.Pause = TimeSpan.Zero;
        channelState.Limit.Count(some);
        await DropAsync(some);
    }

    private NotificationMessage MessageOf(Notification[] some)
    {
        AlertNotification[] notices =
            [.. some.Select(static notification => AlertNotification.Parser.ParseFrom(notification.Body.Span))];
        return notices is [var one]
            ? NotificationMessage.Of(node.Settings.Cluster, _page.Address, one)
            : NotificationMessage.OfMany(node.Settings.Cluster, _page.Address, notices);
    }

    // Returns the message ID, which receivers use for deduplication. A summary's ID differs from the IDs of the
    // notifications in it.
    private string IdOf(Notification[] some) =>
        $"{node.Host.Read(static engine => engine.ClusterId):N}-{some[^1].Number}"
        + (some.Length > 1 ? $"-{some.Length}" : "");

    private async Task DropAsync(Notification[] notices)
    {
        if (notices.Length > 0)
        {
            var take = new AckNotifications([.. notices.Select(static notification => notification.Number)]);
            await node.Scheduler.RunAsync(() => node.Runtime.ProposeAsync(EntryHeader.LeaderName, take))
                .WaitAsync(ProposalTimeout);
        }
    }

    /// <summary>The delivery state of one channel.</summary>
    private sealed class ChannelState(TimeProvider time)
    {
        public bool IsBusy { get; set; }

        public long TriedAt { get; set; }

        /// <summary>How long to wait after the last delivery attempt before making the next one.</summary>
        public TimeSpan Pause { get; set; }

        public NotificationRateLimiter Limit { get; } = new(time);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "Failed to deliver an alert notification to '{Target}': {Fault}")]
        public static partial void Rejected(ILogger logger, string target, string fault);
    }
}
