using Sched.V1;
using static Sched.Server.Health.NodeAlerts;
using static Sched.V1.AlertSeverity;

namespace Sched.Server.Health;

/// <summary>The severity, a note on what still works, and a suggested command for each node alert.</summary>
internal static class NodeAlertCatalog
{
    private const string ClusterStatusCommand = "schedctl cluster status";
    private const string OtherNodesTakeOverNote = "The other nodes take over its work.";
    private const string NoJobsLostNote = "Jobs that were accepted are not lost.";

    private static readonly (string Name, AlertSeverity Severity, string Unaffected, string Command)[] GuidanceByKind =
    [
        (NoLeader, Critical, $"{NoJobsLostNote} Workers stop their jobs when their sessions expire.",
            ClusterStatusCommand),
        (ClusterPaused, Critical, "No jobs are lost; they remain queued.", "schedctl cluster resume"),
        (OldClusterRunning, Critical, "", ClusterStatusCommand),
        (ApplyFailed, Critical, NoJobsLostNote, ClusterStatusCommand),
        (DiskFull, Critical, NoJobsLostNote, ClusterStatusCommand),
        (MemoryFull, Critical, NoJobsLostNote, ClusterStatusCommand),
        (LogFull, Critical, NoJobsLostNote, ClusterStatusCommand),
        (ClusterTimeAhead, Critical, "Running jobs continue.", "schedctl cluster accept-time"),
        (ClockJump, Critical, "Running jobs continue.", "schedctl cluster accept-time"),
        (RecordCorrupt, Critical, "Other jobs, and nodes without this alert, keep working.", ClusterStatusCommand),
        (NodeAlerts.MaintenancePause, Warning, "Leased jobs finish, and new jobs are accepted.",
            "schedctl cluster resume"),
        (DiskLow, Warning, NoJobsLostNote, ClusterStatusCommand),
        (DataDiskFillingUp, Warning, NoJobsLostNote, ClusterStatusCommand),
        (StoreWriteLimit, Warning, NoJobsLostNote, ClusterStatusCommand),
        (StoreRewriteBlocked, Warning, NoJobsLostNote, ClusterStatusCommand),
        (MemoryLow, Warning, NoJobsLostNote, ClusterStatusCommand),
        (NodeRestarting, Warning, NoJobsLostNote, ClusterStatusCommand),
        (RedundancyLow, Warning, "The cluster works while all its members do.", ClusterStatusCommand),
        (BackupBehind, Warning, "The cluster itself is not affected.",
            "schedctl backup list /var/backups/sched-repository"),
        (DiskHung, Warning, OtherNodesTakeOverNote, ClusterStatusCommand),
        (MemberUnreachable, Warning, $"{OtherNodesTakeOverNote} Start it, or replace it if its machine is lost.",
            ClusterStatusCommand),
        (MemberDataLost, Warning, OtherNodesTakeOverNote, "schedctl cluster replace NAME"),
        (StateDiverged, Warning, "", ClusterStatusCommand),
        (DuplicateNodeId, Warning, "The original node keeps working.", ClusterStatusCommand),
        (NoClockQuorum, Warning, "Jobs still run, timed by the leader's monotonic clock.", ClusterStatusCommand),
        (ClockSkew, Warning, "Jobs run at the right time, because the other clocks agree.", ClusterStatusCommand),
        (NoSpaceForCheckpoint, Warning, OtherNodesTakeOverNote, ClusterStatusCommand),
        (FileCorrupt, Warning, "Keep the node running. Any other nodes have their own copies.", ClusterStatusCommand),
        (CheckpointFailed, Warning, "The last good checkpoint and the log contain all the data.", ClusterStatusCommand),
        (NodeCertExpiring, Warning, "", ClusterStatusCommand),
        (TokenExpiring, Warning, "Clients with other API tokens are not affected.", "schedctl token list"),
        (OidcSecretRejected, Warning, "Users can still log in with an API token.", "schedctl dashboard settings"),
        (ChannelFailing, Warning, "Jobs and other channels are not affected.", "schedctl notify list"),
        (TokenUnreadable, Critical, "Other API tokens and the admin socket work.", "schedctl token list"),
        (SettingUnreadable, Critical, "Jobs and API tokens are not affected.", "schedctl notify list"),
        (InternalError, Warning, "Other requests are not affected.", ClusterStatusCommand),
        (AlertCheckFailed, Warning, "Jobs and the other alerts are not affected.", ClusterStatusCommand),
        (CredentialReloadFailed, Info, "The node still uses its old keys.", ClusterStatusCommand),
        (ApiCertExpiring, Info, "", ClusterStatusCommand),
        (MemberLagging, Info, "It will catch up automatically.", ClusterStatusCommand),
        (IndexUndersized, Info, "Nothing is lost, but submissions are slower.", ClusterStatusCommand),
    ];

    /// <summary>Fills in a node alert's severity, its suggested command, and a note on what still works.</summary>
    public static Alert AddGuidance(Alert alert)
    {
        var row = Array.Find(GuidanceByKind, row => row.Name == alert.Kind);
        var command = row.Command ?? "";
        (alert.Severity, alert.Unaffected, alert.Command) = (
            row.Severity,
            row.Unaffected ?? "",
            alert.Object.Length == 0 ? command : command.Replace("NAME", alert.Object, StringComparison.Ordinal));
        return alert;
    }
}
