using System.Globalization;
using Sched.Server.Health;

namespace Sched.Server.Tls;

/// <summary>
/// The certificate expiry alert. It fires 30 days before expiry, and is logged again at 7 days and 1 day. For
/// short-lived certificates it waits until the last quarter of the lifetime, because they are routinely renewed with a
/// third left.
/// </summary>
/// <param name="alert">The name of the alert.</param>
/// <param name="certificate">A description of the certificate, capitalized to start a sentence.</param>
/// <param name="consequence">The consequence of expiry, such as "clients reject it".</param>
internal sealed partial class CertificateExpiryAlert(
    string alert, string certificate, string consequence, TimeProvider time, NodeAlerts alerts, ILogger logger)
{
    private static readonly int[] WarningDaysBeforeExpiry = [30, 7, 1];

    private int _escalationStage;

    /// <param name="notBefore">The start of the current certificate's validity.</param>
    /// <param name="notAfter">Its expiry time.</param>
    /// <param name="file">The file to replace.</param>
    /// <param name="error">Why the replacement files cannot be used; null if there is no error.</param>
    public void Update(DateTimeOffset notBefore, DateTimeOffset notAfter, string file, string? error = null)
    {
        var now = time.GetUtcNow();
        var text = error
            ?? (notAfter - now > (notAfter - notBefore) / 4 ? null : FormatExpiryWarning(notAfter, now, file));
        alerts.RaiseOrResolve(alert, text);

        // Alerts are logged only when they first fire, so log again here each time the warning escalates.
        var stage = text is null ? 0
            : error is not null ? WarningDaysBeforeExpiry.Length + 1
            : WarningDaysBeforeExpiry.Count(days => notAfter - now < TimeSpan.FromDays(days));
        if (_escalationStage > 0 && stage > _escalationStage)
        {
            Log.Said(logger, text!);
        }

        _escalationStage = stage;
    }

    /// <summary>The alert message; null if expiry is more than 30 days away.</summary>
    public string? FormatExpiryWarning(DateTimeOffset notAfter, DateTimeOffset now, string file)
    {
        var date = notAfter.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        var days = (int)Math.Floor((notAfter - now).TotalDays);
        return days >= WarningDaysBeforeExpiry[0] ? null
            : notAfter <= now ? $"{certificate} expired on {date}, so {consequence}. Replace '{file}'; "
                + "the node reloads it automatically."
            : $"{certificate} expires " + (days == 0 ? "within a day" : $"in {days + 1} days")
                + $", on {date}. After that, {consequence}. Replace '{file}' in time; the node reloads it "
                + "automatically.";
    }

    private static partial class Log
    {
        // Uses event ID 2 because the logger is shared with KeyMonitor or CertificateMonitor, which use event ID 1.
        [LoggerMessage(2, LogLevel.Error, "{Text}")]
        public static partial void Said(ILogger logger, string text);
    }
}
