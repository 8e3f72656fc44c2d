using Microsoft.Extensions.Logging.Abstractions;
using Sched.Server.Health;
using Sched.Server.Tls;
using Sched.Tests.Wording;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The alert for a certificate that expires soon.</summary>
public sealed class CertificateAlertTests
{
    private static readonly CertificateExpiryAlert Alert = new(
        "API_CERT_EXPIRING",
        "The certificate of the API port",
        "clients reject it",
        TimeProvider.System,
        new NodeAlerts("n1", TimeProvider.System, NullLogger.Instance),
        NullLogger.Instance);

    private static readonly DateTimeOffset Now = new(2027, 5, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(90 * 24, null)]
    [InlineData((30 * 24) + 1, null)]
    [InlineData((30 * 24) - 1, "30|2027-05-31")]
    [InlineData(36, "2|2027-05-03")]
    [InlineData(5, "2027-05-01")]
    [InlineData(-5, "2027-05-01")]
    public void The_alert_fires_in_the_last_thirty_days(int hours, string? data)
    {
        var text = Alert.FormatExpiryWarning(Now.AddHours(hours), Now, "/etc/sched/api.pem");

        Assert.Equal(data is null, text is null);
        Golden.Check(text ?? "", data ?? "");
    }
}
