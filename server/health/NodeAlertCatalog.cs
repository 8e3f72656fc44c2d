using Sched.V1;
using static Sched.Server.Health.NodeAlerts;
using static Sched.V1.AlertSeverity;

namespace Sched.Server.Health;

/// <summary>The severity, a note on what still works, and a suggested command for each node alert.</summary>
internal static class NodeAlertCatalog
{
    private const string ShowNodes = "schedctl cluster status";
    private const string Others = "The other nodes take over its work.";
    private const string Accepted = "Jobs that were accepted are not lost.";

    private static readonly (string Name, AlertSeverity Severity, string Unaffected, string Command)[] Rows =
    [
        (NoLeader, Critical, $"{Accepted} Workers stop their jobs when their sessions expire.", ShowNodes),
        (ClusterPaused, Critical, "No jobs are lost; they remain queued.", "schedctl cluster resume"),
        (OldClusterRunning, Critical, "", ShowNodes),
        (ApplyFailed, Critical, Accepted, ShowNodes),
        (DiskFull, Critical, Accepted, ShowNodes),
        (MemoryFull, Critical, Accepted, ShowNodes),
        (LogFull, Critical, Accepted, ShowNodes),
        (ClusterTimeAhead, Critical, "Running jobs continue.", "schedctl cluster accept-time"),
        (ClockJump, Critical, "Running jobs continue.", "schedctl cluster accept-time"),
        (RecordCorrupt, Critical, "Other jobs, and the copies on other nodes, are not affected.", ShowNodes),
        (DiskLow, Warning, Accepted, ShowNodes),
        (MemoryLow, Warning, Accepted, ShowNodes),
        (NodeRestarting, Warning, Accepted, ShowNodes),
        (RedundancyLow, Warning, "The cluster works while all its members do.", ShowNodes),
        (DiskHung, Warning, Others, ShowNodes),
        (MemberUnreachable, Warning, $"{Others} Start it, or replace it if its machine is lost.", ShowNodes),
        (MemberDataLost, Warning, Others, "schedctl cluster replace NAME"),
        (StateDiverged, Warning, "", ShowNodes),
        (DuplicateNodeId, Warning, "The original node keeps working.", ShowNodes),
        (NoClockQuorum, Warning, "Jobs still run, timed by the leader's monotonic clock.", ShowNodes),
        (ClockSkew, Warning, "Jobs run at the right time, because the other clocks agree.", ShowNodes),
        (NoSpaceForCheckpoint, Warning, Others, ShowNodes),
        (FileCorrupt, Warning, "The node still runs, and the other nodes have all the data.", ShowNodes),
        (CheckpointFailed, Warning, "The last good checkpoint and the log contain all the data.", ShowNodes),
        (NodeCertExpiring, Warning, "", ShowNodes),
        (TokenExpiring, Warning, "Clients with other API tokens are not affected.", "schedctl token list"),
        (OidcSecretRejected, Warning, "Users can still log in with an API token.", "schedctl dashboard settings"),
        (TokenUnreadable, Critical, "Other API tokens and the admin socket work.", "schedctl token list"),
        (SettingUnreadable, Critical, "Jobs and API tokens are not affected.", "schedctl notify list"),
        (InternalError, Warning, "Other requests are not affected.", ShowNodes),
        (AlertCheckFailed, Warning, "Jobs and the other alerts are not affected.", ShowNodes),
        (CredentialReloadFailed, Info, "The node still uses its old keys.", ShowNodes),
        (ApiCertExpiring, Info, "", ShowNodes),
        (MemberLagging, Info, "It will catch up automatically.", ShowNodes),
        (IndexUndersized, Info, "Nothing is lost, but submissions are slower.", ShowNodes),
    ];

    /// <summary>Fills in a node alert's severity, its suggested command, and a note on what still works.</summary>
    public static Alert Help(Alert alert)
    {
        var row = Array.Find(Rows, row => row.Name == alert.Kind);
        var command = row.Command ?? "";
        (alert.Severity, alert.Unaffected, alert.Command) = (
            row.Severity,
            row.Unaffected ?? "",
            alert.Object.Length == 0 ? command : command.Replace("NAME", alert.Object, StringComparison.Ordinal));
        return alert;
    }
}
