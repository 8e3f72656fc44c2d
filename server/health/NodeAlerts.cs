using System.Collections.Concurrent;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;
using Alert = Sched.V1.Alert;

namespace Sched.Server.Health;

/// <summary>
/// This node's alerts. Each alert is logged once, appears in every node's status output, and resolves when its cause
/// does. Some alerts make the node reject submissions.
/// </summary>
internal sealed partial class NodeAlerts(string node, TimeProvider time, ILogger logger)
{
    /// <summary>
    /// Checkpoints have failed for so long that the Raft log has reached <c>--log-max-entries</c>. Submissions are
    /// rejected, and schedules start no runs.
    /// </summary>
    /// <remarks>Fix the cause of <see cref="CheckpointFailed"/>.</remarks>
    public const string LogFull = "LOG_FULL";

    /// <summary>
    /// The last checkpoint did not fit on the disk, or could not be written or read back. The Raft log grows until a
    /// checkpoint succeeds.
    /// </summary>
    /// <remarks>
    /// The message gives the cause, which is usually the disk. If checkpoints are unreadable on this node only,
    /// <see href="docs/operate/high-availability.md">replace the node</see>. If all nodes are affected, report a bug.
    /// </remarks>
    public const string CheckpointFailed = "CHECKPOINT_FAILED";

    /// <summary>The store has far more records than its index was sized for.</summary>
    /// <remarks>
    /// Restart the nodes one at a time. Each builds a larger index at startup, which takes about a second per five
    /// million records.
    /// </remarks>
    public const string IndexUndersized = "INDEX_UNDERSIZED";

    /// <summary>
    /// This node's store has written 100 TB without a rewrite, which normally runs at 50 TB. From 130 TB on the leader,
    /// submissions are rejected and schedules start no runs. Workers continue, but cannot submit children. A node stops
    /// at 139 TB.
    /// </summary>
    /// <remarks>
    /// A <see href="docs/operate/capacity-planning.md#rewrite-the-store">rewrite</see> needs feature level 3, and waits
    /// until all members are reachable. So finalize the upgrade, replace any lost member, and resolve
    /// STORE_REWRITE_BLOCKED. Replace a node that has stopped, once another node has rewritten its store and leads.
    /// </remarks>
    public const string StoreWriteLimit = "STORE_WRITE_LIMIT";

    /// <summary>
    /// This node is due to <see href="docs/operate/capacity-planning.md#rewrite-the-store">rewrite its store</see>, but
    /// lacks the disk space or the memory for the copy, or its last attempt has failed. The other nodes do not wait.
    /// </summary>
    /// <remarks>
    /// The message names the cause. Once that is gone, the rewrite starts by itself. You can also replace the node
    /// after the leader has rewritten its store, because a new node downloads the leader's copy.
    /// </remarks>
    public const string StoreRewriteBlocked = "STORE_REWRITE_BLOCKED";

    /// <summary>
    /// One of this node's data files is corrupt or unreadable. The message names the file. The node sends no backups,
    /// and leads only if no healthy node can. Its next start may fail.
    /// </summary>
    /// <remarks>
    /// Check the disk. If the file is in <c>segments</c> or <c>checkpoints</c>, keep the node running: it writes the
    /// file again, and the alert ends once it has verified all its files. If the message says that a restart rebuilds
    /// the file, restart the node. Otherwise
    /// <see href="docs/operate/high-availability.md">replace the node</see>. If it is the only one, run 'schedctl alert
    /// clear NODE FILE_CORRUPT' and take a backup, because a newer checkpoint may not need the file. If that fails,
    /// <see href="docs/operate/disaster-recovery.md">repair the store</see>.
    /// </remarks>
    public const string FileCorrupt = "FILE_CORRUPT";

    /// <summary>
    /// A record in this node's store is corrupt or missing. The node sends no backups. It leads only if no healthy
    /// node can, and then only the affected jobs fail.
    /// </summary>
    /// <remarks><see href="docs/operate/disaster-recovery.md">Repair the store</see>.</remarks>
    public const string RecordCorrupt = "RECORD_CORRUPT";

    /// <summary>
    /// The last log entry that a continuous backup can restore is more than five minutes old. The backup has stopped,
    /// cannot keep up, or has no intact base. With <c>--copy-to</c>, the alert is about the off-site copy.
    /// </summary>
    /// <remarks>
    /// Read the log of the <see href="docs/operate/continuous-backup.md">continuous backup</see>, and check its disk
    /// and its link to the other site. If you have stopped it for good, run
    /// <c>schedctl alert clear NODE BACKUP_BEHIND</c>.
    /// </remarks>
    public const string BackupBehind = "BACKUP_BEHIND";

    /// <summary>This node has had no leader for ten seconds. Writes are rejected, and no job starts.</summary>
    /// <remarks>
    /// Start the nodes that the message names, or free space on their disks. If a majority is permanently lost,
    /// <see href="docs/operate/disaster-recovery.md">recover from quorum loss</see>.
    /// </remarks>
    public const string NoLeader = "NO_LEADER";

    /// <summary>
    /// The leader cannot reach the members that the message names. If a majority becomes unreachable, the cluster
    /// rejects all writes.
    /// </summary>
    /// <remarks>
    /// Check their addresses in the cluster status. Start the nodes, or
    /// <see href="docs/operate/high-availability.md">replace them</see>.
    /// </remarks>
    public const string MemberUnreachable = "MEMBER_UNREACHABLE";

    /// <summary>A member has lost its data directory and is waiting to be replaced.</summary>
    /// <remarks><see href="docs/operate/high-availability.md">Replace the node</see>.</remarks>
    public const string MemberDataLost = "MEMBER_DATA_LOST";

    /// <summary>
    /// A member is more than <c>--log-lag-alert-entries</c> behind. It will download a checkpoint instead of reading
    /// the log.
    /// </summary>
    /// <remarks>If the alert persists, check that node's disk and network.</remarks>
    public const string MemberLagging = "MEMBER_LAGGING";

    /// <summary>
    /// Free space on this node's disk is below <c>--disk-reserve-mb</c>. The node does not lead if another node has
    /// enough space. Below a quarter of the reserve it stops participating and forwards requests to the leader.
    /// </summary>
    /// <remarks>
    /// <see href="docs/operate/capacity-planning.md">Move to a larger disk</see>, or free space outside the data
    /// directory. Never delete its files. The node recovers once the whole reserve is free.
    /// </remarks>
    public const string DiskLow = "DISK_LOW";

    /// <summary>
    /// At its recent growth, this node's disk will reach <c>--disk-reserve-mb</c> within six hours. The alert resolves
    /// half an hour after that is no longer true.
    /// </summary>
    /// <remarks>
    /// Compare the disk with the <see href="docs/operate/capacity-planning.md">space that your load needs</see>. If it
    /// is too small, enlarge it, or submit less. Finished jobs free their space only when their retention ends.
    /// </remarks>
    public const string DataDiskFillingUp = "DATA_DISK_FILLING_UP"; // A DISK_ prefix would mark the node as unfit.

    /// <summary>
    /// Too few members have free disk space to form a quorum. Submissions are rejected, and schedules start no runs.
    /// </summary>
    /// <remarks>
    /// On the nodes that the message names, <see href="docs/operate/capacity-planning.md">move to a larger disk</see>,
    /// or free space outside the data directory. Never delete its files. Each schedule then handles its missed
    /// occurrences according to its misfire policy.
    /// </remarks>
    public const string DiskFull = "DISK_FULL";

    /// <summary>
    /// Memory that the kernel cannot reclaim has reached 80% of the limit of this node's cgroup or machine, or the
    /// managed heap, with a reserve for finishing all jobs, has reached 80% of <c>DOTNET_GCHeapHardLimit</c>.
    /// The alert resolves below 77%.
    /// </summary>
    /// <remarks>
    /// <see href="docs/operate/capacity-planning.md">Add memory</see> to all nodes. Otherwise shorten the retention,
    /// which leaves finished jobs as they are. Once jobs have expired, restart one node at a time.
    /// </remarks>
    public const string MemoryLow = "MEMORY_LOW";

    /// <summary>
    /// The leader, or too many members to leave a quorum, have reached 85% of their memory limit. Submissions are
    /// rejected, and schedules start no runs, until usage is below 82%. Workers continue.
    /// </summary>
    /// <remarks>
    /// <see href="docs/operate/capacity-planning.md">Add memory</see> to the nodes that the message names. Otherwise
    /// shorten the retention, which leaves finished jobs as they are. Once jobs have expired, restart one node at a
    /// time.
    /// </remarks>
    public const string MemoryFull = "MEMORY_FULL";

    /// <summary>This node has restarted at least three times within the last hour without a clean shutdown.</summary>
    /// <remarks>
    /// Look for the cause in the node's log, and for out-of-memory kills in <c>journalctl -k</c> or <c>kubectl describe
    /// pod</c>. After the fix, wait or run <c>schedctl alert clear NODE NODE_RESTARTING</c>.
    /// </remarks>
    public const string NodeRestarting = "NODE_RESTARTING";

    /// <summary>
    /// The cluster has two members, or has been reduced to one, so it tolerates no node failure. A new cluster has ten
    /// minutes to reach three members.
    /// </summary>
    /// <remarks>
    /// <see href="docs/operate/high-availability.md">Add members</see> until there are three. To keep a single node,
    /// remove the other members from its settings and restart it. After a restore or <c>force-quorum</c>, also run
    /// <c>schedctl alert clear NODE REDUNDANCY_LOW</c> once the cluster has resumed.
    /// </remarks>
    public const string RedundancyLow = "REDUNDANCY_LOW";

    /// <summary>
    /// This cluster was created by a restore or by <c>force-quorum</c>, and a node of the old cluster is running. If
    /// the old nodes have a quorum, both clusters run the same jobs. A paused cluster does not resume meanwhile.
    /// </summary>
    /// <remarks>Stop all old nodes, and empty their data directories.</remarks>
    public const string OldClusterRunning = "OLD_CLUSTER_RUNNING";

    /// <summary>
    /// This node must download a checkpoint but lacks the disk space, so it stores no new log entries. It deletes its
    /// own state first if that helps and the other nodes form a majority.
    /// </summary>
    /// <remarks>
    /// Free the amount that the message gives, or <see href="docs/operate/capacity-planning.md">move to a larger
    /// disk</see>. Otherwise <see href="docs/operate/high-availability.md">replace the node</see>.
    /// </remarks>
    public const string NoSpaceForCheckpoint = "NO_SPACE_FOR_CHECKPOINT";

    /// <summary>
    /// A write to the data directory has taken more than a second. The node fails <c>/health/ready</c> and transfers
    /// leadership to a member with a working disk. If there is none, requests fail with <c>DISK_HUNG</c>.
    /// </summary>
    /// <remarks>
    /// Check the disk, its controller and its network, and look for a snapshot that has frozen the file system. The
    /// node recovers when the disk responds.
    /// </remarks>
    public const string DiskHung = "DISK_HUNG";

    /// <summary>A member's clock differs from the others' by more than a second.</summary>
    /// <remarks>Correct the clocks of the nodes that the message names, for example with NTP.</remarks>
    public const string ClockSkew = "CLOCK_SKEW";

    /// <summary>No majority of the members' clocks agrees within a second.</summary>
    /// <remarks>Correct the clocks that the message shows.</remarks>
    public const string NoClockQuorum = "NO_CLOCK_QUORUM";

    /// <summary>
    /// The members' clocks were ahead and have been set back. Cluster time runs at half speed until they catch up. If
    /// it is more than ten minutes ahead, it stops, and no job becomes due.
    /// </summary>
    /// <remarks>
    /// If the clocks are now correct, wait: a stopped cluster time <see href="docs/concepts/clocks.md">is rewound</see>
    /// after all clocks have agreed for ten minutes. <c>schedctl cluster accept-time</c> rewinds it immediately.
    /// </remarks>
    public const string ClusterTimeAhead = "CLUSTER_TIME_AHEAD";

    /// <summary>
    /// The members' clocks are more than a week ahead of cluster time, or the only remaining node had a skewed clock.
    /// Cluster time ignores the jump until an operator confirms it. New jobs with a delay wait until then.
    /// </summary>
    /// <remarks>
    /// If the clocks are correct, for example after a long outage, accept the time. The command shows how many jobs
    /// will become due and prompts first. Otherwise correct the clocks.
    /// </remarks>
    public const string ClockJump = "CLOCK_JUMP";

    /// <summary>The cluster was restored from a backup and is paused until an operator resumes it.</summary>
    /// <remarks><see href="docs/operate/backup.md">Check the restored data</see>, then resume the cluster.</remarks>
    public const string ClusterPaused = "CLUSTER_PAUSED";

    /// <summary>An operator has paused the cluster, so no job is leased. The message includes the note.</summary>
    /// <remarks>
    /// Resume the cluster when the
    /// <see href="docs/operate/high-availability.md#pause-the-cluster-for-maintenance">maintenance</see> is over.
    /// <c>schedctl audit list</c> shows who paused it.
    /// </remarks>
    public const string MaintenancePause = "MAINTENANCE_PAUSE";

    /// <summary>
    /// An API token expires within 30 days, 7 days or one day, or expired yesterday. Logins, tokens issued for less
    /// than a day, and tokens that have a newer token of the same name are excluded.
    /// </summary>
    /// <remarks><see href="docs/operate/authentication.md">Rotate the API token</see>.</remarks>
    public const string TokenExpiring = "TOKEN_EXPIRING";

    /// <summary>The identity provider rejects this cluster's client secret, so single sign-on fails.</summary>
    /// <remarks>
    /// Create a new secret at the provider, and run <c>schedctl dashboard settings --client-secret-file FILE</c>. The
    /// alert resolves at the next login.
    /// </remarks>
    public const string OidcSecretRejected = "OIDC_SECRET_REJECTED";

    /// <summary>
    /// The notification channels that the message names have rejected their last notification, or have failed three
    /// times in a row.
    /// </summary>
    /// <remarks>
    /// The list of channels shows each error. Repair the receiver, or add the channel again with a new destination. The
    /// alert resolves at the next delivery, such as that of <c>schedctl notify test NAME</c>.
    /// </remarks>
    public const string ChannelFailing = "CHANNEL_FAILING";

    /// <summary>
    /// Notification channels, the SMTP server or the dashboard settings are encrypted with a cluster secret that the
    /// leader does not have, for example after restoring a backup from before a rotation. They do not work meanwhile.
    /// </summary>
    /// <remarks>
    /// The message gives the settings and the secret's fingerprint, which is the start of <c>head -1 SECRET-FILE |
    /// sha256sum</c>. Add that secret as the second line of each node's <c>--secret-file</c>, and remove it when the
    /// alert has resolved. It grants full control meanwhile. If it has leaked or is lost, configure the settings again
    /// instead.
    /// </remarks>
    public const string SettingUnreadable = "SETTING_UNREADABLE";

    /// <summary>The <c>--secret-file</c> or the node certificate has changed, and the new file is unusable.</summary>
    /// <remarks>Fix the problem that the message describes before the node restarts.</remarks>
    public const string CredentialReloadFailed = "CREDENTIAL_RELOAD_FAILED";

    /// <summary>
    /// The <c>--node-cert</c> certificate or its CA certificate expires within 30 days and has less than a quarter of
    /// its lifetime left. After it expires, the other nodes reject this node's new connections.
    /// </summary>
    /// <remarks>Replace the file that the message names. The node reloads it automatically.</remarks>
    public const string NodeCertExpiring = "NODE_CERT_EXPIRING";

    /// <summary>The <c>--tls-cert</c> certificate expires within 30 days, or its new files are unusable.</summary>
    /// <remarks>Replace the files. The node reloads them without dropping connections.</remarks>
    public const string ApiCertExpiring = "API_CERT_EXPIRING";

    /// <summary>This node cannot apply a log entry and has stopped applying the log.</summary>
    /// <remarks>
    /// The message names the entry, its sender and what happens next. If the cluster does not recover, follow
    /// <see href="docs/operate/disaster-recovery.md">disaster recovery</see>.
    /// </remarks>
    public const string ApplyFailed = "APPLY_FAILED";

    /// <summary>
    /// Two processes have the same node ID, because a data directory, disk or virtual machine was copied. The message
    /// gives both addresses. The copy does not vote, but two copies of a single-node cluster can both serve requests.
    /// </summary>
    /// <remarks>
    /// Stop the copy and empty its data directory. To use it as a new member,
    /// <see href="docs/operate/high-availability.md">add it to the cluster</see>.
    /// </remarks>
    public const string DuplicateNodeId = "DUPLICATE_NODE_ID";

    /// <summary>
    /// Two nodes have different states after the same log entry, and it is unknown which is correct. This is a bug. A
    /// node that differs from a majority exits with code 71 instead.
    /// </summary>
    /// <remarks>
    /// Keep both data directories and report the bug. <see href="docs/operate/disaster-recovery.md">Replace one
    /// node</see>, then run <c>schedctl alert clear NODE STATE_DIVERGED</c>. This alert does not resolve automatically.
    /// </remarks>
    public const string StateDiverged = "STATE_DIVERGED";

    /// <summary>A check that raises alerts has thrown an exception, so those alerts may be missing or stale.</summary>
    /// <remarks>
    /// Report a bug with the exception from the node's log. Until the check succeeds again, watch the
    /// <see href="docs/reference/metrics.md">metrics</see> instead.
    /// </remarks>
    public const string AlertCheckFailed = "ALERT_CHECK_FAILED";

    /// <summary>
    /// An RPC, a dashboard page, a metrics scrape or a background task has thrown an exception on this node. This is a
    /// bug. The message names what failed. The alert resolves 15 minutes after the last failure.
    /// </summary>
    /// <remarks>
    /// Report a bug with the exception from the node's log. If one job or schedule causes the failure, delete it.
    /// </remarks>
    public const string InternalError = "INTERNAL_ERROR";

    /// <summary>
    /// This node cannot read some stored API tokens, and rejects their requests. This is a bug. If it can read no
    /// token, it also fails <c>/health/ready</c>.
    /// </summary>
    /// <remarks>
    /// The tokens are listed without roles. Revoke them and <see href="docs/operate/authentication.md">create new
    /// ones</see>, through the admin socket if necessary. Report the bug.
    /// </remarks>
    public const string TokenUnreadable = "TOKEN_UNREADABLE";

    // Guards _errorsByCheck, which several loops update.
    private readonly Lock _checkErrorsLock = new();
    private readonly SortedDictionary<string, string> _errorsByCheck = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, RaisedAlert> _firingByKind = new(StringComparer.Ordinal);
    private volatile bool _needsFileRepair;

    private sealed record RaisedAlert(string Text, DateTimeOffset Since, ApiError? SubmitRejection, string NodeName);

    public InternalErrorAlert InternalErrorTracker =>
        LazyInitializer.EnsureInitialized(ref field, () => new(this, time));

    /// <summary>Why submissions are currently rejected; null if they are accepted.</summary>
    public ApiError? SubmitRejectionError =>
        _firingByKind.Values.Select(static raised => raised.SubmitRejection)
            .FirstOrDefault(static rejection => rejection is not null);

    /// <summary>Whether this kind of alert is firing, and rejects submissions.</summary>
    public bool IsRejecting(string kind) => _firingByKind.GetValueOrDefault(kind)?.SubmitRejection is not null;

    /// <summary>True if this node's data is known to be corrupt, so that it must not be copied from here.</summary>
    public bool HasCorruption => IsFiring(FileCorrupt) || IsFiring(RecordCorrupt);

    /// <summary>
    /// True from <see cref="FileCorrupt"/> until the node resolves it, so that a repair continues after
    /// <see cref="Clear"/>.
    /// </summary>
    public bool NeedsFileRepair => _needsFileRepair;

    // The dictionary's own ToArray is atomic. The copy that OrderBy makes throws if an alert is raised meanwhile.
    public IEnumerable<Alert> FiringAlerts => _firingByKind.ToArray()
        .OrderBy(static pair => pair.Key, StringComparer.Ordinal)
        .Select(pair => NodeAlertCatalog.AddGuidance(new Alert
        {
            Kind = pair.Key,
            Object = pair.Value.NodeName,
            Message = pair.Value.Text,
            Since = pair.Value.Since.ToTimestamp(),
        }));

    /// <summary>Raises an alert, or resolves it if the message is null.</summary>
    /// <param name="name">The alert kind, which is one of this class's constants.</param>
    /// <param name="text">The problem, in a sentence.</param>
    /// <param name="rejection">The error for submissions while the alert fires; null to keep accepting them.</param>
    /// <param name="about">The node that the alert is about, if not this node.</param>
    public void RaiseOrResolve(string name, string? text, ApiError? rejection = null, string? about = null)
    {
        if (text is null)
        {
            Resolve(name);
            return;
        }

        if (name == FileCorrupt)
        {
            _needsFileRepair = true;
        }

        var old = _firingByKind.GetValueOrDefault(name);
        _firingByKind[name] = new RaisedAlert(text, old?.Since ?? time.GetUtcNow(), rejection, about ?? node);
        if (old is null)
        {
            Log.Began(logger, name, text);
        }

        if (rejection is not null && old?.SubmitRejection is null)
        {
            Log.Rejecting(logger, rejection.Message);
        }
    }

    public bool IsFiring(string name) => _firingByKind.ContainsKey(name);

    /// <summary>
    /// Raises <see cref="RecordCorrupt"/>. The alert fires until the store is replaced or an operator clears the alert.
    /// </summary>
    public void ReportCorruption(CorruptRecordException error) => RaiseOrResolve(
        RecordCorrupt,
        $"The store on node {node} is corrupt. {error.Message} It will lead only if no healthy node can.");

    /// <summary>
    /// Adds a failed check to the <see cref="AlertCheckFailed"/> alert. A null error removes the check.
    /// </summary>
    public void SetCheckError(string check, string? error)
    {
        lock (_checkErrorsLock)
        {
            _errorsByCheck.Remove(check);
            if (error is not null)
            {
                _errorsByCheck.Add(check, error);
            }

            RaiseOrResolve(AlertCheckFailed, _errorsByCheck.Count == 0 ? null
                : "These alert checks are failing, so their alerts may be missing or stale: "
                    + $"{string.Join(", ", _errorsByCheck.Keys)}. First error: {_errorsByCheck.Values.First()}");
        }
    }

    /// <summary>Ends an alert because its cause is gone.</summary>
    public void Resolve(string name)
    {
        if (name == FileCorrupt)
        {
            _needsFileRepair = false;
        }

        Clear(name);
    }

    /// <summary>Ends an alert at an operator's request, although its cause may remain.</summary>
    public void Clear(string name)
    {
        if (_firingByKind.TryRemove(name, out var raised))
        {
            Log.Ended(logger, name);
            if (raised.SubmitRejection is not null)
            {
                Log.Accepting(logger);
            }
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "{Name}: {Text}")]
        public static partial void Began(ILogger logger, string name, string text);

        [LoggerMessage(2, LogLevel.Information, "{Name} is resolved.")]
        public static partial void Ended(ILogger logger, string name);

        [LoggerMessage(3, LogLevel.Error, "Rejecting submissions: {Why}")]
        public static partial void Rejecting(ILogger logger, string why);

        [LoggerMessage(4, LogLevel.Information, "Accepting submissions again.")]
        public static partial void Accepting(ILogger logger);
    }
}
