using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Platform;

namespace Sched.Server.Alerts;

/// <summary>
/// Fires, updates and resolves alerts for all namespaces. Runs only on the leader. To avoid flapping, an alert fires
/// only after its condition has held for a while, and resolves only after it has been clear for a while.
/// </summary>
internal sealed class AlertMonitor(Replica node, NodeAlerts alerts, PeerTable peers, ILoggerFactory loggers) : IMonitor
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    // How long a condition must hold before its alert fires. This tolerates workers being away for 30 seconds during a
    // deployment, but still alerts within a minute of losing them.
    private static readonly TimeSpan FiringDelay = TimeSpan.FromSeconds(35);
    private static readonly TimeSpan ResolveDelay = TimeSpan.FromSeconds(30);

    // An alert that fires again within an hour is flapping, for example because every other run fails.
    private static readonly TimeSpan FlappingWindow = TimeSpan.FromHours(1);
    private static readonly TimeSpan FlappingResolveDelay = TimeSpan.FromMinutes(15);

    // The minimum time between updates to a firing alert. Its job count changes constantly, and each update costs a log
    // entry.
    private static readonly TimeSpan MinAlertUpdateInterval = TimeSpan.FromMinutes(1);

    // The maximum number of notifications per proposal, so that they fit into one log entry together with their alerts.
    private const int MaxNotificationsPerProposal = 25;

    // The length to which the texts of an oversized notification are cut. Two texts and two names then always fit.
    private const int MaxTruncatedTextChars = 400;

    // Cluster-wide alerts that only the leader raises. Their keys omit the leader's name so that they survive a leader
    // change.
    private static readonly string[] ClusterWideKinds =
    [
        NodeAlerts.MemberUnreachable, NodeAlerts.MemberDataLost, NodeAlerts.MemberLagging, NodeAlerts.ClockSkew,
        NodeAlerts.NoClockQuorum, NodeAlerts.ClusterTimeAhead, NodeAlerts.ClockJump, NodeAlerts.NoLeader,
        NodeAlerts.DiskFull, NodeAlerts.MemoryFull, NodeAlerts.RedundancyLow, NodeAlerts.SettingUnreadable,
        NodeAlerts.BackupBehind, NodeAlerts.ChannelFailing,
    ];

    private readonly NotificationChannels _channels = new(node);
    private readonly Dictionary<AlertKey, AlertObservation> _observationsByAlert = [];
    private readonly Dictionary<AlertKey, long> _resolvedAtByAlert = [];
    private readonly CancellationTokenSource _stopSource = new();
    private Task _loopTask = Task.CompletedTask;

    private AlertChecks CheckRunner { get; } = new(alerts, loggers.CreateLogger<AlertChecks>());

    private AlertEvaluator Evaluator => field ??= new AlertEvaluator(node, CheckRunner);

    public void Start() => _loopTask = node.Scheduler.RunAsync(RunLoopAsync);

    public async ValueTask DisposeAsync()
    {
#pragma warning disable CA1849 // What waits for this token only puts a task into a queue.
        _stopSource.Cancel();
#pragma warning restore CA1849
        await _loopTask;
        _stopSource.Dispose();
    }

    private async Task RunLoopAsync()
    {
        while (!_stopSource.IsCancellationRequested)
        {
            await RunCheckRoundAsync();
            try
            {
                await Task.Delay(CheckInterval, node.Time, _stopSource.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task RunCheckRoundAsync()
    {
        if (node.Runtime.IsLeading && !node.Runtime.IsClusterPaused)
        {
            await CheckRunner.TryRunCheckAsync("alert list", UpdateAlertsAsync);
        }
        else
        {
            _observationsByAlert.Clear();
            Evaluator.ResetQueueProgress();
        }

        CheckRunner.EndRoundAndClearErrors();
    }

    private async Task UpdateAlertsAsync()
    {
        var firing = node.Host.Read(static engine => engine.Cluster.FiringAlerts)
            .ToDictionary(static alert => alert.Key);
        DetectedAlert[] found =
        [
            .. await Evaluator.DetectAlertsAsync(),
            .. DetectNodeAlerts(),
            .. KeepAlertsOfUnreportedNodes(firing.Keys),
        ];
        var now = node.Time.GetTimestamp();
        var upserts = new List<Alert>();
        foreach (var firingAlert in found.Where(
            firingAlert => !firingAlert.OnlyKeepsFiring || firing.ContainsKey(firingAlert.Key)))
        {
            var observation = _observationsByAlert[firingAlert.Key] = _observationsByAlert.GetValueOrDefault(
                firingAlert.Key, new AlertObservation(now, node.Runtime.NowMs)) with
            {
                LastSeenTimestamp = now,
            };
            var isDue = firing.TryGetValue(firingAlert.Key, out var known)
                ? observation.HasCauseLookupFailed
                    || node.Time.GetElapsedTime(observation.LastWrittenTimestamp) >= MinAlertUpdateInterval
                : node.Time.GetElapsedTime(observation.FirstSeenTimestamp) >= FiringDelay;
            if (isDue && !firingAlert.OnlyKeepsFiring)
            {
                // If the cause cannot be read, the alert fires without it.
                var cause = new AlertCause(known?.Cause, known?.RetriesEndAtMs ?? 0);
                var hasCause = await CheckRunner.TryRunCheckAsync(
                    "alert causes", async () => cause = await firingAlert.LookUpCause());
                _observationsByAlert[firingAlert.Key] =
                    observation with { LastWrittenTimestamp = now, HasCauseLookupFailed = !hasCause };
                var next = CreateAlert(firingAlert, cause, observation.FirstSeenClusterMs);
                if (known is null || (next.Count, next.Cause) != (known.Count, known.Cause))
                {
                    upserts.Add(next);
                }
            }
        }

        // Start tracking alerts that fired under a previous leader.
        foreach (var key in firing.Keys)
        {
            _observationsByAlert.TryAdd(key, new AlertObservation(now, 0) { LastSeenTimestamp = now });
        }

        foreach (var (key, _) in _resolvedAtByAlert.Where(
            each => node.Time.GetElapsedTime(each.Value) > FlappingWindow))
        {
            _resolvedAtByAlert.Remove(key);
        }

        // If a condition clears before its alert fires, reset its timer.
        var cleared = _observationsByAlert
            .Where(pair => pair.Value.LastSeenTimestamp != now
                && (!firing.ContainsKey(pair.Key)
                    || node.Time.GetElapsedTime(pair.Value.LastSeenTimestamp) >= GetResolveDelay(pair.Key, pair.Value)))
            .Select(static pair => pair.Key).ToArray();
        var resolved = Array.FindAll(cleared, firing.ContainsKey);
        await CommitAlertChangesAsync(resolved, upserts, firing);
        foreach (var key in cleared)
        {
            _observationsByAlert.Remove(key);
        }

        foreach (var key in resolved)
        {
            _resolvedAtByAlert[key] = now;
        }
    }

    private async Task CommitAlertChangesAsync(
        AlertKey[] resolved, List<Alert> upserts, Dictionary<AlertKey, Alert> firing)
    {
        // The engine would not store alerts beyond its limit, so they would look new and trigger a notification on
        // every check.
        var evicted = AlertCapacity.DropAlertsOverLimit(
            firing.Values.ExceptBy(resolved, static alert => alert.Key), upserts);
        var perEntry = Math.Max(1, MaxNotificationsPerProposal / Math.Max(1, _channels.AllChannels.Count));
        HashSet<AlertKey> changed =
            [.. resolved, .. upserts.Select(static alert => alert.Key).Where(key => !firing.ContainsKey(key))];

        // If matching alerts to channel labels fails, notify all labelled channels, because an unnecessary notification
        // is better than a missed one.
        HashSet<(string Target, AlertKey Alert)>? labelled = null;
        await CheckRunner.TryRunCheckAsync(
            "labels",
            async () => labelled = await LabelledAlerts.MatchChannelsAsync(node, _channels.AllChannels, changed));
        foreach (var chunk in resolved.Chunk(perEntry))
        {
            var ended = Array.ConvertAll(chunk, key => firing[key]);
            await ProposeAlertChangeAsync(
                new ChangeAlerts([], chunk) { Notifications = CreateNotifications(ended, isResolved: true, labelled) });
        }

        // An evicted alert is not resolved, so no notification is sent.
        foreach (var chunk in evicted.Chunk(MaxNotificationsPerProposal))
        {
            await ProposeAlertChangeAsync(new ChangeAlerts([], chunk));
        }

        foreach (var chunk in upserts.Chunk(perEntry))
        {
            var fired = Array.FindAll(chunk, alert => !firing.ContainsKey(alert.Key));
            await ProposeAlertChangeAsync(
                new ChangeAlerts(chunk, [])
                {
                    Notifications = CreateNotifications(fired, isResolved: false, labelled),
                });
        }
    }

    // Keys, causes and notifications are cut to the engine's limits, so a rejection is a bug. It is reported as a
    // failed check, and the remaining changes are still written.
    private async Task ProposeAlertChangeAsync(ChangeAlerts change)
    {
        var pending = node.Host.Read(static engine => engine.Cluster.PendingNotifications);
        if (NotificationCapacity.SelectEvicted(pending, change.Notifications.Length) is { Length: > 0 } evicted)
        {
            await node.Runtime.ProposeAsync(EntryHeader.LeaderCallerName, new AckNotifications(evicted));
        }

        var code = (await node.Runtime.ProposeAsync(EntryHeader.LeaderCallerName, change)).Result.Code;
        if (code != ResultCode.Done)
        {
            CheckRunner.ReportFailure(
                "alert changes", new InvalidOperationException($"The changes were rejected: {code}."));
        }
    }

    /// <summary>
    /// Returns the node alerts of this node and its peers, so that notifications are sent for them too.
    /// </summary>
    private IEnumerable<DetectedAlert> DetectNodeAlerts() =>
    [
        .. peers.GetUnreachableNames().Except(peers.GetMembersWithDataLoss()).Select(static name =>
            CreateNodeAlert(NodeAlerts.MemberUnreachable, name, $"{name} is unreachable.")),
        .. alerts.FiringAlerts.Where(static own => own.Kind != NodeAlerts.MemberUnreachable)
            .Select(own => CreateNodeAlert(
                own.Kind, ClusterWideKinds.Contains(own.Kind) && own.Object == node.Settings.Name ? "" : own.Object,
                own.Message)),

        // Include the last report of unreachable members, so that their alerts do not resolve.
        .. peers.PeerLinks.SelectMany(static link => link.LastReport?.Alerts ?? [])
            .Where(static reported => !ClusterWideKinds.Contains(reported.Kind))
            .Select(static reported => CreateNodeAlert(reported.Kind, reported.Object, reported.Message)),
    ];

    /// <summary>Keeps a member's alerts firing until that member has reported to this leader.</summary>
    private IEnumerable<DetectedAlert> KeepAlertsOfUnreportedNodes(IEnumerable<AlertKey> firing)
    {
        var lost = peers.PeerLinks.Where(static link => link.LastReport is null).Select(static link => link.Member.Name)
            .ToHashSet();
        return firing
            .Where(key => key.Namespace.Length == 0 && !ClusterWideKinds.Contains(key.Kind)
                && lost.Contains(key.SubjectName))
            .Select(static key => new DetectedAlert(key, 0) { OnlyKeepsFiring = true });
    }

    private static DetectedAlert CreateNodeAlert(string name, string what, string text) =>
        new(new AlertKey("", name, what), 0) { LookUpCause = () => Task.FromResult(new AlertCause(text)) };

    /// <summary>Builds one notification per alert and subscribed channel. Silenced alerts are skipped.</summary>
    private NewNotification[] CreateNotifications(
        Alert[] alerts, bool isResolved, HashSet<(string Target, AlertKey Alert)>? labelled)
    {
        var epochUnixMs = node.Host.Read(static engine => engine.EpochUnixMs);
        var (targets, now) = (_channels.AllChannels, Times.ToTimestamp(epochUnixMs, node.Runtime.NowMs));
        var text = new AlertFormatter(new RelativeTimes(epochUnixMs, node.Runtime.NowMs));
        return
        [
            .. from alert in alerts where !alert.IsSilenced
               let message = text.Format(alert)
               from target in targets
               where NotificationChannels.IsSubscribed(
                   target, message, labelled?.Contains((target.Name, alert.Key)) ?? true)
               select new NewNotification(
                   target.Name,
                   SerializeNotification(
                       new V1.AlertNotification { Alert = message, IsResolved = isResolved, At = now })),
        ];
    }

    /// <summary>Serializes a notification. If it exceeds the engine's limit, shortens its texts.</summary>
    internal static byte[] SerializeNotification(V1.AlertNotification notice)
    {
        if (notice.CalculateSize() > Limits.MaxNotificationBytes)
        {
            notice = notice.Clone();
            notice.Alert.Message = ErrorFingerprinter.Truncate(notice.Alert.Message, MaxTruncatedTextChars);
            notice.Alert.Unaffected = ErrorFingerprinter.Truncate(notice.Alert.Unaffected, MaxTruncatedTextChars);

            // A truncated command could select the wrong jobs.
            notice.Alert.Command = "";
        }

        return notice.ToByteArray();
    }

    // How long a condition must be clear before its alert resolves. Flapping alerts wait longer. So do alerts inherited
    // from the previous leader, because a new leader needs ten minutes to detect a stuck queue.
    private TimeSpan GetResolveDelay(AlertKey key, AlertObservation alertObservation) =>
        _resolvedAtByAlert.ContainsKey(key) || alertObservation.LastSeenTimestamp == alertObservation.FirstSeenTimestamp
            ? FlappingResolveDelay
            : ResolveDelay;

    private static Alert CreateAlert(DetectedAlert found, AlertCause cause, long firstSeenMs)
    {
        var text = cause.Text ?? "";
        return new Alert(found.Key, found.SinceMs > 0 ? found.SinceMs : firstSeenMs, found.AffectedJobCount)
        {
            Cause = ErrorFingerprinter.Truncate(text, Limits.MaxAlertCauseChars),
            RetriesEndAtMs = cause.RetriesEndMs,
        };
    }

    /// <summary>When a condition was first and last observed, by the node's clock.</summary>
    /// <param name="FirstSeenTimestamp">When it was first detected.</param>
    /// <param name="FirstSeenClusterMs">When the condition was first detected, in cluster time.</param>
    private readonly record struct AlertObservation(long FirstSeenTimestamp, long FirstSeenClusterMs)
    {
        public long LastSeenTimestamp { get; init; }

        /// <summary>When the alert was last written into the log.</summary>
        public long LastWrittenTimestamp { get; init; } = FirstSeenTimestamp;

        /// <summary>
        /// True if looking up the alert's cause failed, in which case the lookup is retried on every check.
        /// </summary>
        public bool HasCauseLookupFailed { get; init; }
    }
}
