using System.Text;
using Sched.Engine;
using Sched.Server.Alerts;
using Xunit;

namespace Sched.Tests.Simulation.Alerts;

/// <summary>No namespace can keep the alerts of another namespace or of a node from firing.</summary>
public sealed class AlertLimitTests : IDisposable
{
    private const string Kind = "QUEUE_WITHOUT_WORKERS";

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private readonly AlertingCluster _cluster = new(period: TimeSpan.FromHours(1));

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void An_alert_resolves_while_its_kind_has_a_summary()
    {
        string[] queues = [.. Enumerable.Range(0, 250).Select(static i => $"q{i}")];
        Propose(new SubmitJobs("default", queues, [.. queues.Select(static (queue, i) => new NewJob
        {
            Id = Encoding.UTF8.GetBytes(queue),
            QueueIndex = i,
        })]));
        _cluster.Leader.Rest(Minute);
        string[] listed = [.. _cluster.Opened.Select(static alert => alert.Key.SubjectName).Where(queues.Contains)];
        Assert.Equal(100, listed.Length);

        Propose(new CancelJobs(
            "default", [.. listed.Select(static queue => new JobRef(Encoding.UTF8.GetBytes(queue)))], Force: false));
        _cluster.Leader.Rest(Minute);

        Assert.Equal(101, _cluster.Open.Count());
        Assert.Empty(_cluster.Open.Intersect(listed.Select(static queue => $"{Kind} {queue}")));
    }

    [Fact]
    public void An_alert_fires_while_another_namespace_has_filled_the_table()
    {
        Propose(new ChangeAlerts(AlertsOf("flood", Limits.MaxFiringAlerts), []));

        _cluster.Leader.Run(() => _cluster.Leader.SubmitAsync("default", "lonely", jobs: 1));
        _cluster.Leader.Rest(Minute);

        var stored = _cluster.Leader.Read(static engine => engine.Cluster.FiringAlerts);
        Assert.Equal(Limits.MaxFiringAlerts, stored.Count);
        Assert.Contains(new AlertKey("default", Kind, "lonely"), stored.Select(static alert => alert.Key));
    }

    [Fact]
    public void Jobs_without_a_handler_evict_only_those_of_the_namespace_with_the_most()
    {
        _cluster.Leader.Run(() => _cluster.Leader.PutNamespaceAsync("flood"));
        var (quiet, flood) = (LeaseJobs("default", 1), LeaseJobs("flood", 100));

        _cluster.Returned.RecordAcks(
            quiet.Concat(flood).Select(static seq => new AckItem(seq, default, AckType.UnsupportedType, default)));

        var tracked = _cluster.Returned.UnsupportedTypeJobSeqs;
        Assert.Equal(100, tracked.Length);
        Assert.Contains(quiet[0], tracked);
    }

    [Fact]
    public void A_node_alert_evicts_even_the_only_alert_of_a_namespace()
    {
        var firing = Enumerable.Range(0, Limits.MaxFiringAlerts).SelectMany(static i => AlertsOf($"n{i}", 1));
        List<Alert> changes = [.. AlertsOf("late", 1), .. AlertsOf("", 2)];

        Assert.Equal(2, AlertCapacity.DropAlertsOverLimit(firing, changes).Length);
        Assert.Equal(AlertsOf("", 2), changes);
    }

    [Fact]
    public void Two_namespaces_with_too_many_alerts_keep_equal_and_stable_shares()
    {
        Alert[] all = [.. AlertsOf("a", Limits.MaxFiringAlerts), .. AlertsOf("b", Limits.MaxFiringAlerts)];
        List<Alert> first = [.. all];
        AlertCapacity.DropAlertsOverLimit(all[..Limits.MaxFiringAlerts], first);
        Assert.Equal([500, 500], first.CountBy(static alert => alert.Key.Namespace).Select(static each => each.Value));

        List<Alert> second = [.. all];
        Assert.Empty(AlertCapacity.DropAlertsOverLimit(first, second));
        Assert.Equal(first, second);
    }

    [Fact]
    public void A_full_notification_table_evicts_from_the_namespace_with_the_most()
    {
        static NewNotification[] Create(string ns, int count) => [.. Enumerable.Repeat(
            new NewNotification("chat", AlertMonitor.SerializeNotification(new() { Alert = new() { Namespace = ns } })),
            count)];
        Notification[] pending =
        [
            .. Create("", 6_000).Concat(Create("quiet", 1_000)).Concat(Create("flood", 3_000))
                .Select(static (each, i) => new Notification(i, each.ChannelName, 0, each.Body)),
        ];

        Assert.Empty(NotificationCapacity.SelectEvicted(pending[1..], addedCount: 1));
        Assert.Equal(
            Enumerable.Range(7_000, 1_000).Select(static i => (long)i),
            NotificationCapacity.SelectEvicted(pending, addedCount: 1));
    }

    [Fact]
    public void The_longest_alert_and_its_notification_are_within_the_limits_of_the_engine()
    {
        var (name, text) = (new string('\u20ac', Limits.MaxNameChars), new string('\u20ac', 2_000));
        var key = new DetectedAlert(new AlertKey(name, Kind, text), 0).Key;
        var body = AlertMonitor.SerializeNotification(new V1.AlertNotification
        {
            Alert = new V1.Alert { Namespace = name, Object = name, Message = text, Unaffected = text, Command = text },
        });

        Propose(new ChangeAlerts([new Alert(key, 0, 0)], []) { Notifications = [new NewNotification("chat", body)] });
    }

    [Fact]
    public void A_notification_title_is_not_cut_inside_a_surrogate_pair()
    {
        var alert = new V1.Alert { Kind = Kind, Since = new(), Message = $"{new string('a', 119)}\U0001F600" };

        var title = NotificationMessage.Create("c", "", new V1.AlertNotification { Alert = alert }).Title;

        Assert.DoesNotContain(title, char.IsSurrogate);
    }

    private static Alert[] AlertsOf(string space, int count) =>
        [.. Enumerable.Range(0, count).Select(i => new Alert(new AlertKey(space, Kind, $"q{i}"), i, 1))];

    private long[] LeaseJobs(string space, int count)
    {
        long[] seqs = [];
        _cluster.Leader.Run(async () =>
        {
            seqs = await _cluster.Leader.SubmitAsync(space, "q", count);
            var open = new OpenSession(new SessionId(1, (ulong)count), space, ["q"], Limits.MaxSessionTtlMs, space);
            var session = (uint)(await _cluster.Leader.Runtime.ProposeAsync("test", open)).Result.ReturnValue;
            var grant = new GrantLeases(session, count, count, long.MaxValue);
            Assert.Equal(count, (await _cluster.Leader.Runtime.ProposeAsync("test", grant)).Result.ReturnValue);
        });
        return seqs;
    }

    private void Propose(Command command) => _cluster.Leader.Run(async () =>
        Assert.Equal(ResultCode.Done, (await _cluster.Leader.Runtime.ProposeAsync("test", command)).Result.Code));
}
