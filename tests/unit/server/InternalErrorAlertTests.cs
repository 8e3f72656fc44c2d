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
        alerts.InternalErrors.Report("GetJob");
        time.Advance(TimeSpan.FromMinutes(10));
        alerts.InternalErrors.Report("metrics");

        time.Advance(TimeSpan.FromMinutes(14));
        alerts.InternalErrors.ResolveIfQuiet();
        MessageAssert.Mentions(Assert.Single(alerts.All).Message, "GetJob|metrics");

        time.Advance(TimeSpan.FromMinutes(1));
        alerts.InternalErrors.ResolveIfQuiet();
        Assert.Empty(alerts.All);
    }
}
