using System.Globalization;
using Google.Protobuf.Collections;

namespace Sched.V1;

/// <summary>Describes an audit event as a sentence: <c>paused the queue shop/mail</c>.</summary>
public static class AuditDescriber
{
    public static string Of(AuditEvent change)
    {
        var name = change.Names.Count > 0 ? change.Names[0] : "";
        var path = $"{change.Namespace}/{name}";
        var key = $"the key {change.Names.ElementAtOrDefault(1)} in the queue {path}";
        return change.Action switch
        {
            AuditAction.CreateNamespace => $"created the namespace {change.Namespace}{Settings(change)}",
            AuditAction.ChangeNamespace => $"changed the namespace {change.Namespace}{Settings(change)}",
            AuditAction.CreateQueue => $"created the queue {path}{Settings(change)}",
            AuditAction.ChangeQueue => $"changed the queue {path}{Settings(change)}",
            AuditAction.PauseQueue => $"paused the queue {path}{PauseDetails(change)}",
            AuditAction.ResumeQueue => $"resumed the queue {path}{PauseOwner(change)}",
            AuditAction.PutKeyOverride => $"set the override of {key}{Settings(change)}",
            AuditAction.DeleteKeyOverride => $"removed the override of {key}",
            AuditAction.PauseKey => $"paused {key}{PauseDetails(change)}",
            AuditAction.ResumeKey => $"resumed {key}{PauseOwner(change)}",
            AuditAction.CancelJobs => $"cancelled {Jobs(change)}",
            AuditAction.RequeueJobs => $"requeued {Jobs(change)}{Settings(change)}",
            AuditAction.RescheduleJobs => $"rescheduled {Jobs(change)}",
            AuditAction.MoveJobs => $"moved {Jobs(change)}{Settings(change)}",
            AuditAction.DeleteJobs => $"deleted {Jobs(change)}",
            AuditAction.StartBulkOperation => $"started the bulk operation {path}{Settings(change)}",
            AuditAction.StopBulkOperation => $"stopped the bulk operation {path}",
            AuditAction.InstallTimeZoneData => $"installed the time zone data {name}",
            AuditAction.CorrectTime => "corrected the cluster's time",
            AuditAction.ResumeCluster => "resumed the cluster after a restore",
            AuditAction.StartMaintenancePause => $"paused the cluster for maintenance{PauseDetails(change)}",
            AuditAction.EndMaintenancePause => "resumed the cluster after maintenance",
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
            AuditAction.ChangeSetting when name == "store-rewrite" => "requested a rewrite of the stores",
            AuditAction.ChangeSetting => $"changed the cluster's setting {name}",
            AuditAction.CreateBackup when name == "log" => "read the log for a continuous backup",
            AuditAction.CreateBackup => "created a backup",
            AuditAction.FinalizeUpgrade => $"finalized the upgrade to feature level {name}",
            AuditAction.AcceptBatch => $"accepted the failed batch {path}",
            AuditAction.AuthFailed => "sent invalid API tokens",
            _ => $"{change.Action} {path}",
        };
    }

    /// <summary>The source whose pause an event has set or ended.</summary>
    private static PauseSource PauseSourceOf(AuditEvent change)
    {
        // An event lists only the settings that changed, which may be only a note that was removed.
        bool HasChanged(string prefix) => change.Before.Keys.Concat(change.After.Keys)
            .Any(name => name.StartsWith(prefix, StringComparison.Ordinal));
        return HasChanged("application_") ? PauseSource.Application
            : HasChanged("handler_") ? PauseSource.Handler
            : PauseSource.Operator;
    }

    // A pause has the settings SOURCE_pause, with its length, and SOURCE_note. An operator's note on a queue is "note".
    private static string PauseDetails(AuditEvent change)
    {
        var (length, note) = (FindBySuffix(change.After, "_pause"), FindBySuffix(change.After, "note"));
        return (length is null or "indefinite" ? "" : $" for {length}") + PauseOwner(change)
            + (note is null or "" ? "" : $": {note}");
    }

    private static string PauseOwner(AuditEvent change) => PauseSourceOf(change) switch
    {
        PauseSource.Application => " (application's pause)",
        PauseSource.Handler => " (handler's pause)",
        _ => "",
    };

    private static string? FindBySuffix(MapField<string, string> settings, string suffix) =>
        settings.FirstOrDefault(setting => setting.Key.EndsWith(suffix, StringComparison.Ordinal)).Value;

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
