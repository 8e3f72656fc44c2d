using System.Globalization;
using Sched.Dashboard;
using Sched.V1;
using Sched.Wire.Api.Json;

namespace Sched.Server.Alerts;

/// <summary>A rendered notification, with the same wording as <c>schedctl status</c>.</summary>
/// <param name="Title">A single line that makes sense on its own.</param>
/// <param name="Text">The multi-line body.</param>
/// <param name="Json">The machine-readable form.</param>
internal sealed record NotificationMessage(string Title, string Text, string Json)
{
    private const int MaxTitleChars = 120;

    /// <summary>The alert's page in the dashboard; empty if there is none. Names in it are percent-encoded.</summary>
    public string Link { get; init; } = "";

    /// <param name="cluster">The cluster's name.</param>
    /// <param name="dashboardUrl">The dashboard URL; empty if there is none.</param>
    /// <param name="notice">The alert, and whether it is resolved.</param>
    public static NotificationMessage Create(string cluster, string dashboardUrl, AlertNotification notice)
    {
        var alert = notice.Alert;
        var title = alert.Message.Length > MaxTitleChars
            ? $"{ErrorFingerprinter.Truncate(alert.Message, MaxTitleChars)}..."
            : alert.Message;
        var since = alert.Since.ToDateTime().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
        string[] lines = notice.IsResolved
            ?
            [
                $"Resolved after {DurationFormat.Short(notice.At.ToDateTime() - alert.Since.ToDateTime())}:", "",
                alert.Message, "",
                .. alert.HasFailedJobs
                    ? (string[])["Jobs with no attempts left are not retried automatically. To requeue them:",
                        alert.Command]
                    : [],
            ]
            :
            [
                $"{alert.Message} {alert.Unaffected}".TrimEnd(), $"Since {since} UTC. See {alert.Runbook()}", "",
                alert.Command,
            ];
        return new NotificationMessage(
            $"[{cluster}] {(notice.IsResolved ? "Resolved: " : "")}{title.ReplaceLineEndings(" ")}",
            string.Join('\n', lines).TrimEnd(),
            System.Text.Encoding.UTF8.GetString(JsonWriter.Write(notice).Span))
        {
            Link = GetDashboardLink(dashboardUrl, alert),
        };
    }

    /// <summary>Builds one summary for the notifications that exceed the rate limit.</summary>
    public static NotificationMessage CreateSummary(
        string cluster, string dashboardUrl, IReadOnlyList<AlertNotification> notices)
    {
        var resolvedCount = notices.Count(static notice => notice.IsResolved);
        var text =
            $"{NumberText.Count(notices.Count - resolvedCount, "more alert")} fired, and "
            + $"{NumberText.Count(resolvedCount)} resolved.";
        return new NotificationMessage(
            $"[{cluster}] {text}",
            $"{text} Notifications were rate limited. To list current alerts:\n\nschedctl status",
            $$"""{"firing":{{notices.Count - resolvedCount}},"resolved":{{resolvedCount}}}""")
        {
            Link = dashboardUrl,
        };
    }

    private static string GetDashboardLink(string dashboardUrl, Alert alert) =>
        dashboardUrl.Length == 0 ? "" : new Links(dashboardUrl, alert.Namespace, Links.DefaultSpace).Of(alert);
}
