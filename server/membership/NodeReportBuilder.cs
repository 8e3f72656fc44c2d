using Google.Protobuf;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Raft;
using Sched.Server.Peers;
using Sched.Server.Platform;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Server.Tls;
using Sched.V1;
using Sched.Wire.Format;

namespace Sched.Server.Membership;

/// <summary>Creates this node's report for the other nodes.</summary>
internal sealed class NodeReportBuilder(
    LocalNode self, Replica node, NodeStatus status, PeerTable peers, IClusterView raft)
{
    /// <summary>Null if the node has no key files.</summary>
    public KeyMonitor? KeyMonitor { get; init; }

    /// <summary>Null if the node's store is in memory.</summary>
    public StoreCompactor? StoreTrimmer { get; init; }

    public Func<(StoreRewrite State, long Generation)> GetStoreRewrite { get; set; } = static () => default;

    private IEnumerable<string> SecretFingerprints =>
        KeyMonitor?.PeerTls?.Keys.SettingsEncryptionKeys.Select(static key => key.Fingerprint) ?? [];

    /// <summary>The part of the report that a non-member needs to form or join a cluster.</summary>
    public NodeReport BuildForNonMember()
    {
        var all = Build();
        return new NodeReport
        {
            Cluster = all.Cluster,
            ClusterId = all.ClusterId,
            Name = all.Name,
            NodeId = all.NodeId,
            Format = all.Format,
            Version = all.Version,
            Forming = all.Forming,
            NeedsTokens = all.NeedsTokens,
            Members = { all.Members },
            MembersVersion = all.MembersVersion,
            MemberList = all.MemberList,
        };
    }

    public NodeReport Build()
    {
        // Read this after the applied index, so that it reflects a request up to that index.
        var report = BuildWithoutRewrite();
        (report.StoreRewrite, report.StoreGeneration) = GetStoreRewrite();
        return report;
    }

    private NodeReport BuildWithoutRewrite()
    {
        var (digest, digestIndex, level) = node.Host.Read(
            static engine => (engine.Digest, engine.LastAppliedIndex, engine.FeatureLevel));
        var (fetched, fetchTotal) = raft.CheckpointFetchProgress;
        var (firstMark, marks) = node.Host.Digests.RetainedDigests;
        var (time, memory) = (node.Runtime.CurrentClusterTime, status.Memory);
        return new NodeReport
        {
            Cluster = node.Settings.ClusterName,
            Name = node.Settings.Name,
            Format = FormatVersion.Current,
            NodeId = self.NodeId,
            ApiAddress = node.Settings.AdvertisedAddress,
            WallMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            ClusterMs = ReportedClusterTime.ToUnixMs(time, node.Time),
            ClusterTerm = time?.Term ?? 0,
            ClockRewinds = time?.RewindCount ?? 0,
            Term = raft.Term,
            LastIndex = raft.LastIndex,
            AppliedIndex = raft.AppliedIndex,
            CommitIndex = raft.CommitIndex,

            // Count only committed entries, because later ones may still be removed from the log.
            LogIndex = raft.CommitIndex,
            RetainedEntries = raft.RetainedEntryCount,
            LogBytes = status.Disk.LogBytes,
            Digest = UnsafeByteOperations.UnsafeWrap(DigestHistory.Encode(digest)),
            DigestIndex = digestIndex,
            DiskFreeBytes = status.Disk.FreeBytes ?? 0,
            MemoryBytes = memory.UsedBytes,
            MemoryLimitBytes = memory.LimitBytes,
            IsMemoryFull = status.IsMemoryFull,
            FeatureLevel = level,
            NewestFeatureLevel = FeatureLevels.MaxSupported,
            IsFinalizeManual = node.Settings.ManualFinalize,
            IsLeader = node.IsLeading,
            Version = BuildInfo.Version,
            LostLeases = status.LostLeaseCount,
            ClusterId = peers.GetClusterId()?.ToString() ?? "",
            Forming = peers.GetClusterId() is null && status.IsFormingCluster,
            UntrustedClockJumpMs = (long)status.UntrustedClockJump.TotalMilliseconds,
            NeedsTokens = node.Settings.RequiresApiTokens,
            IsCertificateExpired = KeyMonitor is { IsCertificateExpired: true },
            SecretFingerprints = { SecretFingerprints },
            Members = { Bootstrapper.GetConfiguredMemberNames(node.Settings) },
            RaftAddress = node.Settings.LocalAddress.RaftEndPoint.ToString(),
            PeerAddress = node.Settings.LocalAddress.PeerEndPoint.ToString(),
            Process = self.ProcessId,
            Alerts = { status.Alerts.FiringAlerts },
            FetchedBytes = fetched,
            TotalFetchBytes = fetchTotal,
            FirstMark = firstMark,
            Marks = { marks },
            IsDiskLow = status.Disk.IsLowOnSpace,
            IsOutOfSpace = status.Disk.IsOutOfSpace,
            NeedsCheckpoint = StoreTrimmer is { NeedsCheckpoint: true },
            DiskSilentMs = (long)status.Disk.TimeSinceLastWrite.TotalMilliseconds,
            ArchivedUnixMs = status.Archive.Current.ArchivedUnixMs,
            ArchiveClearedUnixMs = status.Archive.Current.ClearedUnixMs,
            Build = EngineHost.BuildId,
            FailedEntry = raft.FailedEntry is { } failed ? FailedEntryMapper.ToReport(failed) : null,

            // Read the version number before the member list. If the list changes in between, the reported version is
            // too low, which is harmless because the peer also receives the list through the log.
            MembersVersion = raft.MembersVersion,
            MemberList = UnsafeByteOperations.UnsafeWrap(raft.EncodedMemberList),
        };
    }
}
