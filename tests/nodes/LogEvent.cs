using System.Text.RegularExpressions;

namespace Sched.Tests.Nodes;

/// <summary>Identifies a log event as the console logger prints it: <c>Category[Id]</c>.</summary>
internal sealed record LogEvent(string Category, int Id)
{
    public static readonly LogEvent NodeStarted = new("Sched.Server.Node", 1);
    public static readonly LogEvent NodeStopping = new("Sched.Server.Node", 2);
    public static readonly LogEvent NodeStopped = new("Sched.Server.Node", 3);
    public static readonly LogEvent CallsDrained = new("Sched.Server.Node", 4);
    public static readonly LogEvent FilesLeftOpen = new("Sched.Server.Node", 6);
    public static readonly LogEvent LogLevelChanged = new("Sched.Server.Commands.ConfigFileMonitor", 1);

    public static readonly LogEvent WaitingToBeAdded = new("Sched.Server.Membership.Bootstrapper", 1);
    public static readonly LogEvent WaitingForMembers = new("Sched.Server.Membership.Bootstrapper", 2);
    public static readonly LogEvent ClusterFormed = new("Sched.Server.Membership.Bootstrapper", 3);
    public static readonly LogEvent BootstrapLeftSet = new("Sched.Server.Membership.Bootstrapper", 4);
    public static readonly LogEvent DirectoryCopyDetected = new("Sched.Server.Membership.Bootstrapper", 6);
    public static readonly LogEvent MemberSettingIgnored = new("Sched.Server.Membership.Bootstrapper", 7);
    public static readonly LogEvent OldClusterRunning = new("Sched.Server.Membership.Bootstrapper", 8);
    public static readonly LogEvent OldNodeSlow = new("Sched.Server.Membership.OldClusterDetector", 1);
    public static readonly LogEvent JoinRequested = new("Sched.Server.Membership.JoinRequester", 1);
    public static readonly LogEvent MemberRemoved = new("Sched.Server.Membership.MembershipChanger", 2);
    public static readonly LogEvent AddingMember = new("Sched.Server.Membership.MembershipChanger", 5);
    public static readonly LogEvent TransferringLeadership = new("Sched.Server.Membership.LeadershipTransfer", 1);
    public static readonly LogEvent PeerReached = new("Sched.Server.Monitors.PeerExchange", 1);
    public static readonly LogEvent RejectedByPeer = new("Sched.Server.Monitors.PeerExchange", 4);
    public static readonly LogEvent StalledLeaderSteppedDown = new("Sched.Server.Monitors.StalledLeaderMonitor", 1);

    public static readonly LogEvent AlertRaised = new("Sched.Server.Health.NodeAlerts", 1);
    public static readonly LogEvent AlertResolved = new("Sched.Server.Health.NodeAlerts", 2);
    public static readonly LogEvent SubmitsRejected = new("Sched.Server.Health.NodeAlerts", 3);
    public static readonly LogEvent SubmitsAccepted = new("Sched.Server.Health.NodeAlerts", 4);
    public static readonly LogEvent KeysReloaded = new("Sched.Server.Tls.KeyMonitor", 1);
    public static readonly LogEvent ApiCertificateAlertEscalated = new("Sched.Server.Tls.CertificateMonitor", 2);
    public static readonly LogEvent AuxiliaryFileUnwritable = new("Sched.Server.Platform.AuxiliaryFile", 2);
    public static readonly LogEvent TrimmerFailed = new("Sched.Server.Storage.StoreTrimmer", 1);
    public static readonly LogEvent WorkerStreamDropped = new("Sched.Server.Workers.WorkerConnection", 1);

    public static readonly LogEvent Leading = new("Sched.Leader.LeaderRuntime", 2);

    public static readonly LogEvent CheckpointLoaded = new("Sched.Raft.RaftNode", 1);
    public static readonly LogEvent CheckpointWritten = new("Sched.Raft.Checkpointer", 1);
    public static readonly LogEvent CheckpointFallback = new("Sched.Raft.CheckpointStore", 1);
    public static readonly LogEvent CheckpointInstalled = new("Sched.Raft.CheckpointStore", 3);
    public static readonly LogEvent StoreRewritten = new("Sched.Server.Monitors.StoreRewriteMonitor", 2);
    public static readonly LogEvent FailedEntryCleared = new("Sched.Raft.FailedEntryFile", 2);
    public static readonly LogEvent ReplicatedLogFailed = new("Sched.Raft.FailStop", 1);
    public static readonly LogEvent PeerConnectionRejected = new("Sched.Raft.PeerTransport", 1);

    public static readonly LogEvent DevNodeStarted = new("Sched.Hosting.DevNode", 1);
    public static readonly LogEvent DevNodeReused = new("Sched.Hosting.DevNode", 2);
    public static readonly LogEvent WorkerDisconnected = new("Sched", 2);

    /// <summary>Returns every message logged for this event, oldest first.</summary>
    /// <remarks>
    /// schedd prints the message on the same line as the event ID, whereas an application's default logger prints it on
    /// the next line.
    /// </remarks>
    public string[] MessagesIn(string log) =>
        [.. Regex.Matches(log, $@": {Regex.Escape(ToString())}\s+(.+)").Select(static match => match.Groups[1].Value)];

    /// <summary>True if the log contains this event with all the given values in its message.</summary>
    public bool IsIn(string log, params string[] values) =>
        MessagesIn(log).Any(message => MessageData.Has(message, values));

    public override string ToString() => $"{Category}[{Id}]";
}
