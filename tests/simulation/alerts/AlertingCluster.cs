using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Server.Alerts;
using Sched.Server.Health;
using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Peers;
using Sched.Server.Requests;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Testing;
using Sched.Tests.Simulation.Fakes;
using Sched.Tests.Simulation.Leader;

namespace Sched.Tests.Simulation.Alerts;

/// <summary>A single-node cluster whose leader checks for alerts, in virtual time.</summary>
internal sealed class AlertingCluster : IDisposable
{
    private readonly MemoryStore _store = new();
    private readonly List<Alert> _opened = [];
    private readonly HashSet<AlertKey> _open = [];
    private Func<Task> _endWatch;

    public AlertingCluster(TimeSpan period)
        : this(new PeriodicCalendar((long)period.TotalMilliseconds))
    {
    }

    public AlertingCluster(Sched.Leader.ICalendar calendar)
    {
        Leader = new FaultFreeLeader(calendar, _store);
        Leader.Applied += applied => Note(applied.Entry.Commands);
        Reader = new FaultyReader(_store);
        _endWatch = Watch();
    }

    public FaultFreeLeader Leader { get; }

    /// <summary>The store reader that the alert checks use.</summary>
    public FaultyReader Reader { get; }

    /// <summary>The current leader's tracker of jobs that workers have released.</summary>
    public ReleasedJobTracker Returned { get; private set; } = null!;

    /// <summary>The current leader's admission of requests.</summary>
    public AdmissionController Admission { get; private set; } = null!;

    /// <summary>All alerts that have fired, in order.</summary>
    public IReadOnlyList<Alert> Opened => _opened;

    /// <summary>The alerts that are currently firing.</summary>
    public IEnumerable<string> Open => _open.Select(static key => $"{key.Kind} {key.SubjectName}");

    /// <summary>Simulates a leader change. The new leader loses all state that is not in the log.</summary>
    public void ChangeLeader()
    {
        Leader.Run(_endWatch);
        Leader.ChangeTerm();
        _endWatch = Watch();
    }

    public void Dispose()
    {
        Leader.Run(_endWatch);
        Leader.Dispose();
    }

    private void Note(IEnumerable<Command> commands)
    {
        foreach (var change in commands.OfType<ChangeAlerts>())
        {
            _open.ExceptWith(change.Resolved);
            _opened.AddRange(change.Firing.Where(found => _open.Add(found.Key)));
        }
    }

    /// <summary>Creates the feature level monitor of a cluster's first node, backed by the given leader.</summary>
    public static (FeatureLevelMonitor Levels, MembershipChanger Changes, PeerTable Peers) NewLevelMonitor(
        FaultFreeLeader leader, MemberLog log, string[] members, Func<MemberAddress, CallInvoker>? connect = null,
        bool isManual = false)
    {
        var (self, status, node, peers) = NewNode(leader, new MemoryStore(), members, connect, isManual);
        var reports = new NodeReportBuilder(self, node, status, peers, log);
        var transfer = new LeadershipTransfer(self, status.Alerts, peers, log, reports);
        var changes = new MembershipChanger(self, leader.Runtime, peers, log, reports, transfer);
        return (new FeatureLevelMonitor(node, peers, changes), changes, peers);
    }

    /// <summary>Creates the parts of the first node of a cluster, backed by the given leader.</summary>
    public static (LocalNode Self, NodeStatus Status, Replica Replica, PeerTable Peers) NewNode(
        FaultFreeLeader leader, IRecordReader store, string[] members, Func<MemberAddress, CallInvoker>? connect = null,
        bool isManual = false)
    {
        var address = new IPEndPoint(IPAddress.Loopback, 1);
        var settings = new NodeSettings
        {
            Name = "n1",
            RequiresApiTokens = false,
            ManualFinalize = isManual,
            ClusterName = "watched",
            DataDirectory = "/",
            ApiEndPoint = address,
            AdvertisedAddress = "127.0.0.1:1",
            RaftEndPoint = address,
            PeerEndPoint = address,
            Members = [.. members.Select(name => new MemberAddress(name, address, address))],
        };
        var self = new LocalNode(settings, "1", leader.Time, NullLoggerFactory.Instance);
        var status = new NodeStatus(new NodeAlerts("n1", leader.Time, NullLogger.Instance), new DiskState(leader.Time));
        var replica = new Replica(self, status)
        {
            Scheduler = leader.Scheduler,
            Host = leader.Host,
            Runtime = leader.Runtime,
            RecordReader = store,
        };
        var peers = new PeerTable(settings, leader.Time, tls: null, connect) { GetClusterId = static () => Guid.Empty };
        return (self, status, replica, peers);
    }

    private Func<Task> Watch()
    {
        var (self, status, node, peers) = NewNode(Leader, Reader, ["n1"]);
        (Returned, Admission) = (node.ReleasedJobs, node.Admission);
        var monitor = new AlertMonitor(node, status.Alerts, peers, self.Loggers);
        monitor.Start();
        return () => monitor.DisposeAsync().AsTask();
    }
}
