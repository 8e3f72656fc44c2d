using Google.Protobuf;
using Sched.Engine;
using Sched.Server.Alerts;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Notifications are rate limited, but the most severe alerts must still be delivered.</summary>
public sealed class NotificationRateLimiterTests
{
    private readonly NotificationRateLimiter _limit = new(TimeProvider.System);

    [Fact]
    public void A_severe_alert_is_sent_even_after_lesser_alerts_reach_the_limit()
    {
        var lesser = Enumerable.Range(1, 100).Select(static number => New(number, V1.AlertSeverity.Warning)).ToList();
        var sent = 0;
        while (_limit.SelectNextBatch(lesser) is { Length: > 0 } some)
        {
            _limit.RecordSend(some);
            lesser.RemoveAll(some.Contains);
            sent++;
        }

        // The last notification summarizes the rest.
        Assert.Equal((NotificationRateLimiter.MaxMessagesPerHour, 0), (sent, lesser.Count));
        Assert.Empty(_limit.SelectNextBatch([New(101, V1.AlertSeverity.Warning)]));

        var grave = New(102, V1.AlertSeverity.Critical);
        Assert.Equal([grave], _limit.SelectNextBatch([New(101, V1.AlertSeverity.Warning), grave]));
    }

    private static Notification New(int number, V1.AlertSeverity severity) => new(
        number, "ops", 0, new AlertNotification { Alert = new V1.Alert { Severity = severity } }.ToByteArray());
}
