using System.Buffers.Binary;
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
    public KeyMonitor? Keys { get; init; }

    /// <summary>Null if the node's store is in memory.</summary>
    public StoreTrimmer? Trimmer { get; init; }

    public static byte[] Encode(ulong digest)
    {
        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, digest);
        return bytes;
    }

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
        var (digest, digestIndex, level) = node.Host.Read(
            static engine => (engine.Digest, engine.LastIndex, engine.Level));
        var (fetched, fetchTotal) = raft.FetchProgress;
        var (firstMark, marks) = node.Host.Digests.Newest;
        var (time, memory) = (node.Runtime.Time, status.Memory);
        return new NodeReport
        {
            Cluster = node.Settings.Cluster,
            Name = node.Settings.Name,
            Format = FormatVersion.Current,
            NodeId = self.NodeId,
            ApiAddress = node.Settings.ApiAddress,
            WallMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            ClusterMs = ReportedClusterTime.MsOf(time, node.Time),
            ClusterTerm = time?.Term ?? 0,
            ClockRewinds = time?.Rewinds ?? 0,
            Term = raft.Term,
            LastIndex = raft.LastIndex,
            AppliedIndex = raft.AppliedIndex,
            CommitIndex = raft.CommitIndex,

            // Count only committed entries, because later ones may still be removed from the log.
            LogIndex = raft.CommitIndex,
            RetainedEntries = raft.RetainedEntries,
            LogBytes = status.Disk.LogBytes,
            Digest = UnsafeByteOperations.UnsafeWrap(Encode(digest)),
            DigestIndex = digestIndex,
            DiskFreeBytes = status.Disk.FreeBytes ?? 0,
            MemoryBytes = memory.Bytes,
            MemoryLimitBytes = memory.LimitBytes,
            IsMemoryFull = status.IsMemoryFull,
            FeatureLevel = level,
            NewestFeatureLevel = FeatureLevels.Newest,
            IsFinalizeManual = node.Settings.ManualFinalize,
            IsLeader = node.IsLeading,
            Version = BuildInfo.Version,
            LostLeases = status.LostLeases,
            ClusterId = peers.ClusterId()?.ToString() ?? "",
            Forming = peers.ClusterId() is null && status.IsForming,
            UntrustedClockJumpMs = (long)status.UntrustedClockJump.TotalMilliseconds,
            NeedsTokens = node.Settings.NeedsTokens,
            IsCertificateExpired = Keys is { HaveEnded: true },
            SecretFingerprints = { Keys?.Tls?.Keys.SettingsKeys.Select(static key => key.Fingerprint) ?? [] },
            Members = { Bootstrapper.MembersOf(node.Settings) },
            RaftAddress = node.Settings.Own.Raft.ToString(),
            PeerAddress = node.Settings.Own.Peer.ToString(),
            Process = self.ProcessId,
            Alerts = { status.Alerts.All },
            FetchedBytes = fetched,
            TotalFetchBytes = fetchTotal,
            FirstMark = firstMark,
            Marks = { marks },
            IsDiskLow = status.Disk.IsLow,
            IsOutOfSpace = status.Disk.IsOutOfSpace,
            NeedsCheckpoint = Trimmer is { NeedsCheckpoint: true },
            DiskSilentMs = (long)status.Disk.SilentFor.TotalMilliseconds,
            Build = EngineHost.Build,
            FailedEntry = raft.FailedEntry is { } failed ? FailedEntryMapper.ToReport(failed) : null,

            // Read the version number before the member list. If the list changes in between, the reported version is
            // too low, which is harmless because the peer also receives the list through the log.
            MembersVersion = raft.MembersVersion,
            MemberList = UnsafeByteOperations.UnsafeWrap(raft.MemberList),
        };
    }
}
