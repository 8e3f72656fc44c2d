using System.Globalization;

namespace Sched.V1;

/// <summary>Describes an audit event as a sentence: <c>paused the queue shop/mail</c>.</summary>
public static class AuditDescriber
{
    public static string Of(AuditEvent change)
    {
        var name = change.Names.Count > 0 ? change.Names[0] : "";
        var path = $"{change.Namespace}/{name}";
        return change.Action switch
        {
            AuditAction.CreateNamespace => $"created the namespace {change.Namespace}{Settings(change)}",
            AuditAction.ChangeNamespace => $"changed the namespace {change.Namespace}{Settings(change)}",
            AuditAction.CreateQueue => $"created the queue {path}{Settings(change)}",
            AuditAction.ChangeQueue => $"changed the queue {path}{Settings(change)}",
            AuditAction.PauseQueue => $"paused the queue {path}{Note(change.After.GetValueOrDefault("note", ""))}",
            AuditAction.ResumeQueue => $"resumed the queue {path}",
            AuditAction.CancelJobs => $"cancelled {Jobs(change)}",
            AuditAction.RequeueJobs => $"requeued {Jobs(change)}",
            AuditAction.RescheduleJobs => $"rescheduled {Jobs(change)}",
            AuditAction.MoveJobs => $"moved {Jobs(change)}{Settings(change)}",
            AuditAction.DeleteJobs => $"deleted {Jobs(change)}",
            AuditAction.StartBulkOperation => $"started the bulk operation {path}{Settings(change)}",
            AuditAction.StopBulkOperation => $"stopped the bulk operation {path}",
            AuditAction.InstallTimeZoneData => $"installed the time zone data {name}",
            AuditAction.CorrectTime => "corrected the cluster's time",
            AuditAction.ResumeCluster => "resumed the cluster after a restore",
            AuditAction.AddMember => $"added the node {name}",
            AuditAction.RemoveMember => $"removed the node {name}",
            AuditAction.TransferLeadership =>
                name.Length == 0 ? "requested a leadership transfer" : $"requested a leadership transfer to {name}",
            AuditAction.SkipEntry => $"skipped the log entry {name}",
            AuditAction.CreateSchedule => $"created the schedule {path}",
            AuditAction.ChangeSchedule => $"changed the schedule {path}",
            AuditAction.PauseSchedule => $"paused the schedule {path}",
            AuditAction.ResumeSchedule => $"resumed the schedule {path}",
            AuditAction.DeleteSchedule => $"deleted the schedule {path}",
            AuditAction.TriggerSchedule => $"triggered {Jobs(change)}{Settings(change)}",
            AuditAction.PutCalendar => $"saved the calendar {path}",
            AuditAction.DeleteCalendar => $"deleted the calendar {path}",
            AuditAction.CreateToken => $"created a token for {name}",
            AuditAction.DeleteQueue => $"deleted the queue {path}",
            AuditAction.DeleteNamespace => $"deleted the namespace {change.Namespace}",
            AuditAction.SilenceAlert => $"silenced the alert {string.Join(' ', change.Names)}",
            AuditAction.RevokeTokens => $"revoked tokens of {name}",
            AuditAction.LogIn => $"logged in as {name}",
            AuditAction.ChangeSetting => $"changed the cluster's setting {name}",
            AuditAction.CreateBackup => "created a backup",
            AuditAction.FinalizeUpgrade => $"finalized the upgrade to feature level {name}",
            AuditAction.AcceptBatch => $"accepted the failed batch {path}",
            AuditAction.AuthFailed => "sent invalid API tokens",
            _ => $"{change.Action} {path}",
        };
    }

    private static string Note(string note) => note.Length == 0 ? "" : $": {note}";

    private static string Jobs(AuditEvent change) =>
        string.Create(CultureInfo.InvariantCulture, $"{change.Jobs} job{(change.Jobs == 1 ? "" : "s")} of ")
        + $"{change.Namespace}: "
        + string.Join(", ", change.Names) + (change.Jobs > change.Names.Count ? ", ..." : "");

    private static string Settings(AuditEvent change)
    {
        var parts = change.After.Keys.Union(change.Before.Keys).Order(StringComparer.Ordinal).Select(name =>
            $"{name} {change.After.GetValueOrDefault(name, "not set")}"
            + (change.Before.TryGetValue(name, out var before) ? $" (was {before})" : ""));
        var text = string.Join(", ", parts);
        return text.Length == 0 ? "" : $": {text}";
    }
}
