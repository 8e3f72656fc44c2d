using Sched.Engine;
using Sched.Server.Health;
using Sched.Server.Queues;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The labels of <c>sched_alerts</c>.</summary>
public sealed class AlertSeriesTests
{
    [Theory]
    [InlineData(AlertKinds.QueueStuck, "queue")]
    [InlineData(AlertKinds.ScheduleLate, "schedule")]
    [InlineData(AlertKinds.NoHandler, "job_type")]
    [InlineData(AlertKinds.CalendarExpiring, "calendar")]
    public void Each_long_lived_object_has_its_own_series(string kind, string label) => Assert.Equal(
        [$"kind={kind} sched_namespace=shop {label}=a 1", $"kind={kind} sched_namespace=shop {label}=b 1"],
        SeriesOf(New(kind, "a"), New(kind, "b")));

    [Theory]
    [InlineData(AlertKinds.BatchFailed)]
    [InlineData(AlertKinds.FollowUpRejected)]
    [InlineData(AlertKinds.WorkerQuarantined)]
    [InlineData("OF_A_NEWER_VERSION")]
    public void Short_lived_objects_and_their_summary_share_one_series(string kind) => Assert.Equal(
        [$"kind={kind} sched_namespace=shop 9"], SeriesOf(New(kind, "a"), New(kind, "b"), New(kind, "")));

    [Fact]
    public void A_summary_counts_the_objects_that_are_not_named() => Assert.Equal(
        ["kind=QUEUE_STUCK sched_namespace=shop queue=a 1", "kind=QUEUE_STUCK sched_namespace=shop 7"],
        SeriesOf(New(AlertKinds.QueueStuck, "a"), New(AlertKinds.QueueStuck, "")));

    [Fact]
    public void Silenced_alerts_and_node_alerts_have_no_series() => Assert.Empty(SeriesOf(
        New(AlertKinds.QueueStuck, "a") with { IsSilenced = true },
        new Alert(new AlertKey("", NodeAlerts.DiskFull, "n1"), 0, 0)));

    private static Alert New(string kind, string name) => new(new AlertKey("shop", kind, name), 0, Count: 7);

    private static IEnumerable<string> SeriesOf(params Alert[] alerts) =>
        from series in AlertSeries.FromAlerts(alerts)
        select $"{string.Join(' ', series.Labels.Select(static label => $"{label.Key}={label.Value}"))} "
            + $"{series.FiringCount}";
}
