using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Raft;
using Sched.Server.Alerts;
using Sched.Server.Auth;
using Sched.Server.Cluster;
using Sched.Server.Health;
using Sched.Server.Http;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Monitors;
using Sched.Server.Output;
using Sched.Server.Peers;
using Sched.Server.Queues;
using Sched.Server.Requests;
using Sched.Server.Schedules;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Server.Workers;
using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Simulator.Clock;
using Sched.Tests.Simulator.Log;
using Sched.Tests.Simulator.Network;
using Sched.Tests.Simulator.Store;
using Sched.V1;

namespace Sched.Tests.Simulator.Actors;

/// <summary>
/// One incarnation of a node: the real engine, leader and services, with the model log, an in-memory store and a
/// simulated network.
/// </summary>
internal sealed partial class SchedNode : IModelReplica, IClusterLog, IDisposable
{
    private const string Cluster = "simulated";

    // Check that a checkpoint was not modified after it was taken, but only for one in this many, because the check is
    // expensive.
    private const int CutsPerLook = 4;

    private static readonly MemberAddress[] Addresses =
    [
        .. Enumerable.Range(1, 5).Select(static number => new MemberAddress(
            $"n{number}",
            new IPEndPoint(IPAddress.Parse($"10.0.0.{number}"), 7071),
            new IPEndPoint(IPAddress.Parse($"10.0.0.{number}"), 7072))),
    ];

    private readonly World _world;
    private readonly EngineHost _host;
    private readonly LateReader _payloads;
    private readonly LateReader _records;
    private readonly LeaderRouter _route;
    private readonly NodeStatus _status;

    [SuppressMessage("Usage", "CA2213", Justification = "Its connections are virtual, and end with the process.")]
    private readonly PeerTable _peers;
    private readonly Replica _replica;
    private readonly NodeReportBuilder _reports;
    private readonly AlertMonitor _alerts;
    private readonly MemoryStream _snapshot = new();
    private ListStore _store = new();
    private (HostSnapshot Cut, ulong Hash)? _cut;
    private int _cuts;
    private bool _isDisposed;

    public SchedNode(World world, int number, Process process)
    {
        (_world, Number, Process) = (world, number, process);
        var options = world.Options;
        _host = new EngineHost(_store);
        _host.EntryApplied += world.Restores.Note;
        _diskState = new DiskState(process.Clock);
        _payloads = NewReader("payloads", options.ReadFailuresPerMille);
        _records = NewReader("records", 0);
        UseStore(_store);
        Load();
        Log = new ModelLog(world.Raft, number - 1, process, this);
        var self = new LocalNode(NewSettings(), Disk.Id, process.Clock, world.Loggers(process.Name));
        var alerts = new NodeAlerts(process.Name, process.Clock, self.Loggers.CreateLogger(WorldLogger.Alerts));
        _status = new NodeStatus(alerts, _diskState) { IsWaitingToJoin = !Disk.IsAdmitted };
        _peers = NewPeers(self.Settings);
        _replica = new Replica(self, _status)
        {
            Scheduler = process.Scheduler,
            Host = _host,
            RecordReader = Checked(_records),
        };
        _reports = new NodeReportBuilder(self, _replica, _status, _peers, this);
        Runtime = _replica.Runtime = NewRuntime();
        Runtime.Failed += (error, _) => world.Fail(error);
        var leadershipTransfer = new LeadershipTransfer(self, alerts, _peers, this, _reports);
        var member = new LocalMember(
            self, _replica, _status, _peers, this, duplicates: null, _ => JoinAsync(), _ => world.Dismiss(this));
        Log.MembersChanged += () => Follow(_peers);
        KeepAsking(member, new ClockMonitor(_replica, _status, _peers));
        WatchDisk(self, leadershipTransfer);
        _alerts = new AlertMonitor(_replica, alerts, _peers, self.Loggers);
        _route = new LeaderRouter(_replica, _status, _peers, this);
        Listen(self, member, leadershipTransfer);
    }

    public int Number { get; }

    public Process Process { get; }

    public ModelLog Log { get; }

    public LeaderRuntime Runtime { get; }

    public long AppliedIndex => _host.AppliedIndex;

    public long Term => Log.Term;

    /// <summary>True if schedules have planned runs that were computed with older time zone data.</summary>
    public bool HasOutdatedOccurrences =>
        _host.Read(static engine => engine.SchedulePlanning.ListWithStaleTimeZoneData(0, 1).Schedules.Count > 0);

    public string? LeaderName => Log.LeaderHint is { } node ? AddressOf(node + 1).Name : null;

    public long LeaderTerm => Log.LeaderTerm;

    public FailedEntry? FailedEntry => null;

    public (long Bytes, long TotalBytes) CheckpointFetchProgress => default;

    public long LastIndex => Log.LastIndex;

    public long CommitIndex => Log.Commit;

    public long RetainedEntryCount => Log.RetainedEntries;

    public long LatestCheckpointIndex => Disk.Newest?.Index ?? 0;

    /// <summary>A node's client-facing address.</summary>
    public static string ApiOf(int number) => $"10.0.0.{number}:7070";

    public static MemberAddress AddressOf(int number) => Addresses[number - 1];

    public void Start()
    {
        Runtime.Start();
        _alerts.Start();
        if (Disk.IsAdmitted)
        {
            Log.Start();
        }
    }

    public string? ValidateEntry(long term, ReadOnlyMemory<byte> entry) => _host.ValidateEntry(term, entry);

    public void Apply(long index, long term, in ReadOnlySequence<byte> entry, object? context)
    {
        _world.Commit(index, term, entry);
        var isNew = index > _host.AppliedIndex;
        _store.Cost.Reset();
        _host.Apply(index, term, entry, context);
        var (level, updates) =
            _host.Read(static engine => (engine.FeatureLevel, engine.Waits.CountMostQueuedUpdates()));
        _store.Cost.Check(index, level, updates);
        _store.EndEntry();
        _host.Read(engine => _world.Families.Observe(index, engine));
        if (isNew)
        {
            ShowState();
        }
    }

    public object? Cut()
    {
        CheckCut();
        var cut = _host.TakeSnapshot();
        var snapshot = Written(cut).ToArray();
        var hash = XxHash3.HashToUInt64(snapshot);
        _cut = (cut, hash);
        _world.Saw(new SnapshotCut(_world.Timeline.Now, Process.FullName, _host.AppliedIndex, hash));
        _host.RunLocked(_store.Forget);
        if (!_world.Options.IsBlackBox)
        {
            _world.Restores.Offer(snapshot, _store);
        }

        return new NodeState(snapshot, _store, _store.Length);
    }

    public void Install(LogCheckpoint checkpoint)
    {
        CheckCut();
        Reload((NodeState)checkpoint.State, corrupt: null);
        ShowState();
    }

    public Task<long> TakeCheckpointAsync(CancellationToken token) => Task.FromResult(LatestCheckpointIndex);

    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            _ = _alerts.DisposeAsync().AsTask();
            _route.Dispose();
            _host.Dispose();
        }
    }

    // Checks that the last checkpoint is unchanged. A real node writes checkpoints in the background while it applies
    // more entries, so they must be immutable.
    private void CheckCut()
    {
        if (_cut is var (cut, hash))
        {
            _cut = null;
            var isSame = ++_cuts % CutsPerLook != 0 || XxHash3.HashToUInt64(Written(cut)) == hash;
            Rule.Hold("P0", isSame, $"{Process.FullName} has changed a checkpoint while it was written.");
            cut.Dispose();
        }
    }

    private ReadOnlySpan<byte> Written(HostSnapshot cut)
    {
        _snapshot.SetLength(0);
        cut.WriteTo(_snapshot);
        return _snapshot.GetBuffer().AsSpan(0, (int)_snapshot.Length);
    }

    private void ShowState() => _world.Saw(new StateSeen(
        _world.Timeline.Now, Process.FullName, _host.AppliedIndex, _host.AppliedTerm,
        _host.Read(static engine => engine.Digest)));

    // Wraps a reader so that a corrupt-record report fails the simulation, because the simulated store never loses
    // records.
    private CorruptionCheckingReader Checked(LateReader reader) => new(reader, _host, _world.Fail);

    private LateReader NewReader(string what, int failures) => new(
        Process, new SeededRandom(_world.Options.Seed, $"{Process.Name}/{Process.Life}/{what}"),
        _world.Options.ReadUsMax * Timeline.Microsecond, failures);

    // Loads the node's state from disk. If the newest checkpoint is corrupt, this checks that loading it fails and then
    // uses the previous checkpoint.
    private void Load()
    {
        var disk = Disk;
        if (disk.IsNewestCorrupt && disk.Newest?.State is NodeState newest)
        {
            var bytes = (byte[])newest.Snapshot.Clone();
            bytes[_world.Random.Below(bytes.Length)] ^= 0x10;
            Rule.Hold("P0", !IsReadable(newest, bytes), $"{Process.FullName} has loaded a corrupt checkpoint.");
            _world.Raft.Counts.Fallbacks += disk.FallBack() ? 1 : 0;
        }

        if (disk.Newest is { State: NodeState state } checkpoint)
        {
            Reload(state, corrupt: null);
            Rule.Hold("P0", _host.AppliedIndex <= checkpoint.Index,
                $"The checkpoint of {checkpoint.Index} holds more than that.");
            ShowState();
        }
        else if (_store.Length > 0)
        {
            // Drop the store that belonged to the corrupt checkpoint.
            UseStore(new ListStore());
            _host.ResetWithStore(_store);
        }
    }

    private bool IsReadable(NodeState state, byte[] corrupt)
    {
        try
        {
            Reload(state, corrupt);
            return true;
        }
        catch (Exception e) when (e is InvalidDataException or FormatException)
        {
            return false;
        }
    }

    private void Reload(NodeState state, byte[]? corrupt)
    {
        UseStore(state.Store.Copy(state.Length));
        using var snapshot = new MemoryStream(corrupt ?? state.Snapshot);
        _host.ReloadFromCheckpoint(_store, snapshot);
    }

    private void UseStore(ListStore store)
    {
        _store = store;
        _payloads.Store = store;
        _records.Store = store;
    }

    private NodeSettings NewSettings() => new()
    {
        Name = Process.Name,
        RequiresApiTokens = false,
        ClusterName = Cluster,
        DataDirectory = "/",
        ApiEndPoint = new IPEndPoint(AddressOf(Number).PeerEndPoint.Address, 7070),
        AdvertisedAddress = ApiOf(Number),
        RaftEndPoint = AddressOf(Number).RaftEndPoint,
        PeerEndPoint = AddressOf(Number).PeerEndPoint,
        Members = [AddressOf(Number)],
    };

    private LeaderRuntime NewRuntime() => new(
        Log, _host, Process.Scheduler, Process.Clock, Checked(_payloads), Process.Random,
        new LeaderOptions
        {
            FireTimeCalculator = new ShortDayCalendar(),
            MaxAckDelay = LeaderOptions.ProductionAckDelay,
            AcksBetweenDelayTrials = 4,
            DiskStatus = new UnlimitedDisk(_diskState),
            MemberClocks = new MemberClocks(_replica, _peers, _reports),
            BulkStepSource = new BulkSearch(_replica) { MaxJobsPerStep = _world.Options.Seed % 3 == 0 ? 256 : 2 },
            Bootstrap = _world.Options.StartsAtInitialLevel ? new InitialLevelBootstrap() : null,
        },
        _world.Loggers(Process.Name).CreateLogger("shell"));

    private void Listen(LocalNode self, LocalMember member, LeadershipTransfer leadershipTransfer)
    {
        var alerts = _status.Alerts;
        var errors = new ErrorTranslator(
            alerts.ReportCorruption, alerts.InternalErrorTracker.ReportFailure, self.Time,
            self.Loggers.CreateLogger<ErrorTranslator>());
        var tokens = new TokenLookup(_replica);
        var authenticator = new Authenticator(
            _replica, tokens, _route, new AuthFailureTracker(Process.Clock, NullLogger<AuthFailureTracker>.Instance));
        var streams = new StreamTokenMonitor(tokens, Process.Clock);
        var server = new VirtualServer(
            new ErrorInterceptor(_status, errors),
            new AccessInterceptor(authenticator, streams),
            new WaitInterceptor(self, _status, streams, new Server.Platform.MemoryBudget(limitBytes: 0)),
            new ForwardingInterceptor(_route, tokens, Process.Scheduler),
            new SeatInterceptor(_replica));
        var outputs = new OutputReplicator(localStore: null, _peers, self.Time);
        var jobs = new JobEndpoint(_replica, outputs);
        var changes = new MembershipChanger(self, Runtime, _peers, this, _reports, leadershipTransfer);
        var forwarded = new ForwardedRequestHandler(_replica, _route, jobs, errors, authenticator, tokens);
        JobService.BindService(server, jobs);
        ScheduleService.BindService(server, new ScheduleEndpoint(_replica));
        StreamingWorkerService.Bind(server, new WorkerEndpoint(_replica, _status, _route, outputs, self.Loggers));
        QueueService.BindService(server, new QueueEndpoint(_replica, new RecentStats(_replica)));
        AlertService.BindService(server, new AlertEndpoint(_replica, alerts, _peers, _route));
        var cluster = new ClusterEndpoint(_replica, _status, _peers, _route, _reports, changes, leadershipTransfer);
        ClusterService.BindService(server, cluster);
        PeerService.BindService(
            server, new PeerEndpoint(_replica, alerts, _reports, member, forwarded, cluster, output: null, raft: null));
        _world.Network.Listen(ApiOf(Number), new Listener(Process, server, IsPeer: false));
        _world.Network.Listen(AddressOf(Number).PeerEndPoint.ToString(), new Listener(Process, server, IsPeer: true));
    }

    // Simulated disks hang, but never fill up.
    private sealed class UnlimitedDisk(DiskState state) : IDiskStatus
    {
        public bool IsHung => state.IsHung;

        public bool IsFull => false;

        public bool NeedsCheckpoint => false;
    }

    private sealed class InitialLevelBootstrap : IClusterBootstrap
    {
        public Guid ClusterId => Group;

        public int FeatureLevel => Engine.FeatureLevels.Initial;

        public Engine.CreateToken? CreateFirstToken() => null;
    }

    private sealed record NodeState(byte[] Snapshot, ListStore Store, int Length);
}
