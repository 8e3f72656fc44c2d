using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Health;
using Sched.Server.Storage;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

public sealed class StoreWriteLimitTests
{
    [Theory]
    [InlineData(99, false, null)]
    [InlineData(100, true, null)]
    [InlineData(129, true, null)]
    [InlineData(130, true, ErrorReason.LimitReached)]
    public void An_alert_and_then_rejections_precede_the_limit(long writtenTb, bool fires, ErrorReason? rejection)
    {
        var alerts = new NodeAlerts("n1", TimeProvider.System, NullLogger.Instance);

        StoreWriteLimit.UpdateAlert(alerts, writtenTb * 1_000_000_000_000);

        Assert.Equal(fires, alerts.IsFiring(NodeAlerts.StoreWriteLimit));
        Assert.Equal(rejection, alerts.SubmitRejectionError?.Reason);
    }
}
