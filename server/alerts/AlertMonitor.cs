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
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // How long a condition must hold before its alert fires. This tolerates workers being away for 30 seconds during a
    // deployment, but still alerts within a minute of losing them.
    private static readonly TimeSpan OpensAfter = TimeSpan.FromSeconds(35);
    private static readonly TimeSpan ClosesAfter = TimeSpan.FromSeconds(30);

    // An alert that fires again within an hour is flapping, for example because every other run fails.
    private static readonly TimeSpan ComesBackWithin = TimeSpan.FromHours(1);
    private static readonly TimeSpan ClosesAfterReturn = TimeSpan.FromMinutes(15);

    // The minimum time between updates to a firing alert. Its job count changes constantly, and each update costs a log
    // entry.
    private static readonly TimeSpan ChangesAfter = TimeSpan.FromMinutes(1);

    // The maximum number of notifications per proposal, so that they fit into one log entry together with their alerts.
    private const int MessagesPerEntry = 25;

    // The length to which the texts of an oversized notification are cut. Two texts and two names then always fit.
    private const int ShortTextCharsMax = 400;

    // Cluster-wide alerts that only the leader raises. Their keys omit the leader's name so that they survive a leader
    // change.
    private static readonly string[] OfGroup =
    [
        NodeAlerts.MemberUnreachable, NodeAlerts.MemberDataLost, NodeAlerts.MemberLagging, NodeAlerts.ClockSkew,
        NodeAlerts.NoClockQuorum, NodeAlerts.ClusterTimeAhead, NodeAlerts.ClockJump, NodeAlerts.NoLeader,
        NodeAlerts.DiskFull, NodeAlerts.MemoryFull, NodeAlerts.RedundancyLow, NodeAlerts.SettingUnreadable,
    ];

    private readonly NotificationChannels _targets = new(node);
    private readonly Dictionary<AlertKey, AlertObservation> _seen = [];
    private readonly Dictionary<AlertKey, long> _closed = [];
    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;

    private AlertChecks Checks { get; } = new(alerts, loggers.CreateLogger<AlertChecks>());

    private AlertEvaluator Finder => field ??= new AlertEvaluator(node, Checks);

    public void Start() => _loop = node.Scheduler.RunAsync(RunAsync);

    public async ValueTask DisposeAsync()
    {
#pragma warning disable CA1849 // What waits for this token only puts a task into a queue.
        _stopping.Cancel();
#pragma warning restore CA1849
        await _loop;
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            await LookOnceAsync();
            try
            {
                await Task.Delay(Interval, node.Time, _stopping.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task LookOnceAsync()
    {
        if (node.Runtime.IsLeading && !node.Runtime.IsPaused)
        {
            await Checks.RunAsync("alert list", LookAsync);
        }
        else
        {
            _seen.Clear();
            Finder.Forget();
        }

        Checks.EndRound();
    }

    private async Task LookAsync()
    {
        var open = node.Host.Read(static engine => engine.Cluster.Alerts).ToDictionary(static alert => alert.Key);
        DetectedAlert[] found = [.. await Finder.FindAsync(), .. OfNodes(), .. OfLostNodes(open.Keys)];
        var now = node.Time.GetTimestamp();
        var news = new List<Alert>();
        foreach (var firingAlert in found.Where(
            firingAlert => !firingAlert.IsHidden || open.ContainsKey(firingAlert.Key)))
        {
            var observation = _seen[firingAlert.Key] = _seen.GetValueOrDefault(
                firingAlert.Key, new AlertObservation(now, node.Runtime.NowMs)) with
            {
                LastAt = now,
            };
            var isDue = open.TryGetValue(firingAlert.Key, out var known)
                ? observation.LacksCause || node.Time.GetElapsedTime(observation.NotifiedAt) >= ChangesAfter
                : node.Time.GetElapsedTime(observation.FirstAt) >= OpensAfter;
            if (isDue && !firingAlert.IsHidden)
            {
                // If the cause cannot be read, the alert fires without it.
                var cause = new AlertCause(known?.Cause, known?.UntilMs ?? 0);
                var hasCause = await Checks.RunAsync("alert causes", async () => cause = await firingAlert.Explain());
                _seen[firingAlert.Key] = observation with { NotifiedAt = now, LacksCause = !hasCause };
                var next = Describe(firingAlert, cause, observation.SinceMs);
                if (known is null || (next.Count, next.Cause) != (known.Count, known.Cause))
                {
                    news.Add(next);
                }
            }
        }

        // Start tracking alerts that fired under a previous leader.
        foreach (var key in open.Keys)
        {
            _seen.TryAdd(key, new AlertObservation(now, 0) { LastAt = now });
        }

        foreach (var (key, _) in _closed.Where(each => node.Time.GetElapsedTime(each.Value) > ComesBackWithin))
        {
            _closed.Remove(key);
        }

        // If a condition clears before its alert fires, reset its timer.
        var gone = _seen.Where(pair => pair.Value.LastAt != now && (!open.ContainsKey(pair.Key)
            || node.Time.GetElapsedTime(pair.Value.LastAt) >= TimeoutFor(pair.Key, pair.Value)))
            .Select(static pair => pair.Key).ToArray();
        var over = Array.FindAll(gone, open.ContainsKey);
        await WriteAsync(over, news, open);
        foreach (var key in gone)
        {
            _seen.Remove(key);
        }

        foreach (var key in over)
        {
            _closed[key] = now;
        }
    }

    private async Task WriteAsync(AlertKey[] over, List<Alert> news, Dictionary<AlertKey, Alert> open)
    {
        // The engine would not store alerts beyond its limit, so they would look new and trigger a notification on
        // every check.
        var evicted = AlertCapacity.Fit(open.Values.ExceptBy(over, static alert => alert.Key), news);
        var perEntry = Math.Max(1, MessagesPerEntry / Math.Max(1, _targets.All.Count));
        HashSet<AlertKey> changed =
            [.. over, .. news.Select(static alert => alert.Key).Where(key => !open.ContainsKey(key))];

        // If matching alerts to channel labels fails, notify all labelled channels, because an unnecessary notification
        // is better than a missed one.
        HashSet<(string Target, AlertKey Alert)>? labelled = null;
        await Checks.RunAsync(
            "labels", async () => labelled = await LabelledAlerts.FindAsync(node, _targets.All, changed));
        foreach (var some in over.Chunk(perEntry))
        {
            var ended = Array.ConvertAll(some, key => open[key]);
            await ProposeAsync(new ChangeAlerts([], some) { Notifications = NoticesOf(ended, isOver: true, labelled) });
        }

        // An evicted alert is not resolved, so no notification is sent.
        foreach (var some in evicted.Chunk(MessagesPerEntry))
        {
            await ProposeAsync(new ChangeAlerts([], some));
        }

        foreach (var some in news.Chunk(perEntry))
        {
            var begun = Array.FindAll(some, alert => !open.ContainsKey(alert.Key));
            await ProposeAsync(
                new ChangeAlerts(some, []) { Notifications = NoticesOf(begun, isOver: false, labelled) });
        }
    }

    // Keys, causes and notifications are cut to the engine's limits, so a rejection is a bug. It is reported as a
    // failed check, and the remaining changes are still written.
    private async Task ProposeAsync(ChangeAlerts change)
    {
        var code = (await node.Runtime.ProposeAsync(EntryHeader.LeaderName, change)).Result.Code;
        if (code != ResultCode.Done)
        {
            Checks.Report("alert changes", new InvalidOperationException($"The changes were rejected: {code}."));
        }
    }

    /// <summary>
    /// Returns the node alerts of this node and its peers, so that notifications are sent for them too.
    /// </summary>
    private IEnumerable<DetectedAlert> OfNodes() =>
    [
        .. peers.Unreachable().Except(peers.WithDataLoss()).Select(static name =>
            Of(NodeAlerts.MemberUnreachable, name, $"{name} is unreachable.")),
        .. alerts.All.Where(static own => own.Kind != NodeAlerts.MemberUnreachable)
            .Select(own => Of(
                own.Kind, OfGroup.Contains(own.Kind) && own.Object == node.Settings.Name ? "" : own.Object,
                own.Message)),

        // Include the last report of unreachable members, so that their alerts do not resolve.
        .. peers.Others.SelectMany(static link => link.Report?.Alerts ?? [])
            .Where(static told => !OfGroup.Contains(told.Kind))
            .Select(static told => Of(told.Kind, told.Object, told.Message)),
    ];

    /// <summary>Keeps a member's alerts firing until that member has reported to this leader.</summary>
    private IEnumerable<DetectedAlert> OfLostNodes(IEnumerable<AlertKey> open)
    {
        var lost = peers.Others.Where(static link => link.Report is null).Select(static link => link.Member.Name)
            .ToHashSet();
        return open.Where(key => key.Namespace.Length == 0 && !OfGroup.Contains(key.Name) && lost.Contains(key.Object))
            .Select(static key => new DetectedAlert(key, 0) { IsHidden = true });
    }

    private static DetectedAlert Of(string name, string what, string text) =>
        new(new AlertKey("", name, what), 0) { Explain = () => Task.FromResult(new AlertCause(text)) };

    /// <summary>Builds one notification per alert and subscribed channel. Silenced alerts are skipped.</summary>
    private NewNotification[] NoticesOf(
        Alert[] alerts, bool isOver, HashSet<(string Target, AlertKey Alert)>? labelled)
    {
        var epochUnixMs = node.Host.Read(static engine => engine.EpochUnixMs);
        var (targets, now) = (_targets.All, Times.ToTimestamp(epochUnixMs, node.Runtime.NowMs));
        var text = new AlertFormatter(new RelativeTimes(epochUnixMs, node.Runtime.NowMs));
        return
        [
            .. from alert in alerts where !alert.IsSilenced
               let message = text.Of(alert)
               from target in targets
               where NotificationChannels.Wants(target, message, labelled?.Contains((target.Name, alert.Key)) ?? true)
               select new NewNotification(
                   target.Name, BodyOf(new V1.AlertNotification { Alert = message, IsResolved = isOver, At = now })),
        ];
    }

    /// <summary>Serializes a notification. If it exceeds the engine's limit, shortens its texts.</summary>
    internal static byte[] BodyOf(V1.AlertNotification notice)
    {
        if (notice.CalculateSize() > Limits.NotificationBytesMax)
        {
            notice = notice.Clone();
            notice.Alert.Message = ErrorFingerprinter.Cut(notice.Alert.Message, ShortTextCharsMax);
            notice.Alert.Unaffected = ErrorFingerprinter.Cut(notice.Alert.Unaffected, ShortTextCharsMax);

            // A truncated command could select the wrong jobs.
            notice.Alert.Command = "";
        }

        return notice.ToByteArray();
    }

    // How long a condition must be clear before its alert resolves. Flapping alerts wait longer. So do alerts inherited
    // from the previous leader, because a new leader needs ten minutes to detect a stuck queue.
    private TimeSpan TimeoutFor(AlertKey key, AlertObservation alertObservation) =>
        _closed.ContainsKey(key) || alertObservation.LastAt == alertObservation.FirstAt
            ? ClosesAfterReturn
            : ClosesAfter;

    private static Alert Describe(DetectedAlert found, AlertCause cause, long firstSeenMs)
    {
        var text = cause.Text ?? "";
        return new Alert(found.Key, found.SinceMs > 0 ? found.SinceMs : firstSeenMs, found.Count)
        {
            Cause = ErrorFingerprinter.Cut(text, Limits.CauseCharsMax),
            UntilMs = cause.UntilMs,
        };
    }

    /// <summary>When a condition was first and last observed, by the node's clock.</summary>
    /// <param name="FirstAt">When it was first detected.</param>
    /// <param name="SinceMs">When the condition was first detected, in cluster time.</param>
    private readonly record struct AlertObservation(long FirstAt, long SinceMs)
    {
        public long LastAt { get; init; }

        /// <summary>When the alert was last written into the log.</summary>
        public long NotifiedAt { get; init; } = FirstAt;

        /// <summary>
        /// True if looking up the alert's cause failed, in which case the lookup is retried on every check.
        /// </summary>
        public bool LacksCause { get; init; }
    }
}
