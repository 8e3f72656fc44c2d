using Sched.Engine;
using Sched.Server.Alerts;
using Sched.Server.Health;
using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Docs;

/// <summary>Generates docs/reference/alerts.md. It fails if an alert lacks a severity, a meaning or a fix.</summary>
internal static class AlertReference
{
    public static ReferencePage Generate()
    {
        var page = new ReferencePage(
            "Alert reference",
            "the doc comments and tables in server/health/, and server/alerts/AlertFormatter.cs",
            "This page lists every alert with its severity, meaning and fix. `schedctl status` shows the firing "
            + "alerts and fills in the names in each suggested command. To receive alerts, "
            + "[configure notifications](../operate/notifications.md).");
        var formatter = new AlertFormatter(new RelativeTimes(0, 0));
        AddAlerts(page, "Namespace alerts", typeof(AlertKinds), kind =>
        {
            var alert = formatter.Format(
                new Alert(new AlertKey("NAMESPACE", kind, "NAME"), FiringSinceMs: 0, Count: 1)
                {
                    Cause = kind == AlertKinds.DependentsBlocked ? "ID" : "QUEUE",
                });

            // This text depends on the alert's jobs.
            alert.Unaffected = "";
            return alert;
        });
        AddAlerts(
            page, "Node alerts", typeof(NodeAlerts),
            static kind => NodeAlertCatalog.AddGuidance(new() { Kind = kind }));
        return page;
    }

    private static void AddAlerts(ReferencePage page, string heading, Type kinds, Func<string, V1.Alert> alertOf)
    {
        page.Heading(2, heading);
        foreach (var (constant, alert) in DocComments.ConstantsOf(kinds)
            .Select(constant => (constant, alert: alertOf((string)constant.GetRawConstantValue()!)))
            .OrderBy(static pair => pair.alert.Kind, StringComparer.Ordinal))
        {
            Assert.True(alert.Severity != V1.AlertSeverity.Unspecified, $"{alert.Kind} has no severity.");
            page.Heading(3, alert.Kind);
            page.Paragraph($"**{alert.Severity}.** {DocComments.Summary(constant)} {alert.Unaffected}");
            page.Paragraph($"**What to do:** {DocComments.Remarks(constant)}");
            page.Paragraph($"Suggested command: `{alert.Command}`");
        }
    }
}
