using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Health;
using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>
/// An alert stays active until its cause is resolved. Some alerts make the leader reject submits with a reason.
/// </summary>
public sealed class NodeAlertsTests
{
    private readonly NodeAlerts _alerts = new("n1", TimeProvider.System, NullLogger.Instance);

    [Fact]
    public void An_alert_keeps_its_start_time_when_its_message_changes_and_resolves_on_null()
    {
        _alerts.RaiseOrResolve(NodeAlerts.DiskLow, "first");
        var since = Assert.Single(_alerts.FiringAlerts).Since;
        _alerts.RaiseOrResolve(NodeAlerts.DiskLow, "second");
        _alerts.RaiseOrResolve(NodeAlerts.ClockSkew, "other");

        Assert.Equal(["CLOCK_SKEW", "DISK_LOW"], _alerts.FiringAlerts.Select(alert => alert.Kind));
        Assert.Equal(("second", since), (_alerts.FiringAlerts.Last().Message, _alerts.FiringAlerts.Last().Since));

        _alerts.RaiseOrResolve(NodeAlerts.DiskLow, null);
        _alerts.Resolve(NodeAlerts.ClockSkew);
        _alerts.Resolve(NodeAlerts.ClockSkew);
        Assert.Empty(_alerts.FiringAlerts);
    }

    [Fact]
    public void A_corrupt_file_needs_its_repair_until_it_is_resolved_even_if_an_operator_clears_the_alert()
    {
        _alerts.RaiseOrResolve(NodeAlerts.FileCorrupt, "segments/1 is corrupt");
        _alerts.Clear(NodeAlerts.FileCorrupt);
        Assert.Equal((false, true), (_alerts.HasCorruption, _alerts.NeedsFileRepair));

        _alerts.RaiseOrResolve(NodeAlerts.FileCorrupt, null);
        Assert.False(_alerts.NeedsFileRepair);
    }

    [Fact]
    public void Submits_are_rejected_while_any_alert_has_a_rejection()
    {
        Assert.Null(_alerts.SubmitRejectionError);
        _alerts.RaiseOrResolve(NodeAlerts.ClockSkew, "no more than that");
        Assert.Null(_alerts.SubmitRejectionError);
        _alerts.RaiseOrResolve(NodeAlerts.DiskLow, "full", ApiErrors.DiskFull("n1"));
        _alerts.RaiseOrResolve(NodeAlerts.LogFull, "long", ApiErrors.LogFull("n1"));
        Assert.NotNull(_alerts.SubmitRejectionError);
        _alerts.Resolve(NodeAlerts.LogFull);
        Assert.Equal("DISK_FULL", ApiErrors.GetReasonName(_alerts.SubmitRejectionError!.Reason));
        _alerts.RaiseOrResolve(NodeAlerts.DiskLow, "almost full");
        Assert.Null(_alerts.SubmitRejectionError);
    }
}
