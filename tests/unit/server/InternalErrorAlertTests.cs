using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Sched.Server.Health;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

public sealed class InternalErrorAlertTests
{
    [Fact]
    public void The_alert_resolves_fifteen_minutes_after_the_last_failure()
    {
        var time = new FakeTimeProvider();
        var alerts = new NodeAlerts("n1", time, NullLogger.Instance);
        alerts.InternalErrorTracker.ReportFailure("GetJob");
        time.Advance(TimeSpan.FromMinutes(10));
        alerts.InternalErrorTracker.ReportFailure("metrics");

        time.Advance(TimeSpan.FromMinutes(14));
        alerts.InternalErrorTracker.ResolveIfNoRecentFailure();
        MessageAssert.Mentions(Assert.Single(alerts.FiringAlerts).Message, "GetJob|metrics");

        time.Advance(TimeSpan.FromMinutes(1));
        alerts.InternalErrorTracker.ResolveIfNoRecentFailure();
        Assert.Empty(alerts.FiringAlerts);
    }
}
