using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Server;
using Sched.Server.Cluster;
using Sched.Server.Health;
using Sched.Server.Http;
using Sched.Server.Jobs;
using Sched.Server.Membership;
using Sched.Server.Output;
using Sched.Server.Peers;
using Sched.Server.Queues;
using Sched.Server.Requests;
using Sched.Server.Schedules;
using Sched.Server.Settings;
using Sched.Server.Storage;
using Sched.Server.Workers;
using Sched.V1;

namespace Sched.Testing;

/// <summary>
/// A single-node cluster built from the components of <c>schedd</c>, but with an in-memory log and store, and
/// in-process RPCs.
/// </summary>
internal sealed class TestNode : IAsyncDisposable
{
    /// <summary>A placeholder URL for clients and workers. Nothing listens there.</summary>
    public const string Address = "http://test";

    private const string Name = "test";

    private readonly TestClock _clock;

    // The leader's clock is frozen during an outage, so nothing becomes due.
    private readonly PausableClock _leaderClock;
    private readonly EngineHost _engine;
    private readonly MemoryLog _log;
    private readonly NodeStatus _status;
    private readonly PeerTable _peers;
    private readonly Replica _node;
    private readonly LeaderRouter _route;
    private readonly MembershipChanger _changes;
    private readonly WorkerEndpoint _workers;
    private readonly WebApplication _web;
    private readonly GrpcChannel _channel;
    private readonly ILoggerFactory _loggers;
    private readonly ConcurrentQueue<long> _leasedSeqs = new();
    private TaskCompletionSource _changed = NewChange();

    /// <param name="clock">The node's clock.</param>
    /// <param name="loggers">Disposed with the node.</param>
    /// <param name="needsTokens">Whether callers must present an API token.</param>
    /// <param name="featureLevel">Default: the newest.</param>
    public TestNode(TestClock clock, ILoggerFactory loggers, bool needsTokens = false, int? featureLevel = null)
    {
        _clock = clock;
        _leaderClock = new PausableClock(clock);
        _loggers = loggers;
        var store = new MemoryStore();
        _engine = new EngineHost(store);
        _engine.EntryApplied += NoteLeases;
        _engine.EntryApplied += _ => NoteChange();
        _clock.Waits += NoteChange;

        // The leader times out worker sessions with this separate clock. It never advances, so sessions never expire,
        // even while the test is paused at a breakpoint.
        var silence = new TestClock(clock.GetUtcNow());
        _log = new MemoryLog(Name, _engine, silence);
        var self = new LocalNode(NewSettings(needsTokens), Name, clock, loggers);
        var clusterId = Guid.NewGuid();
        _status = new NodeStatus(new NodeAlerts(Name, clock, loggers.CreateLogger<NodeAlerts>()), new DiskState(clock));
        _peers = new PeerTable(self.Settings, clock, tls: null) { GetClusterId = () => clusterId };
        _node = NewReplica(self, store, silence, featureLevel);
        _route = new LeaderRouter(_node, _status, _peers, _log);
        var reports = new NodeReportBuilder(self, _node, _status, _peers, _log);
        var transfer = new LeadershipTransfer(self, _status.Alerts, _peers, _log, reports);
        _changes = new MembershipChanger(self, _node.Runtime, _peers, _log, reports, transfer);
        var outputs = new OutputReplicator(localStore: null, _peers, clock);
        _workers = new WorkerEndpoint(_node, _status, _route, outputs, loggers);
        _web = NodeWebHost.BuildApplication(
            self, _status, _log, static web => web.UseTestServer(),
            [
                _node, _node.Scheduler, _peers, _route, reports, transfer, _changes, outputs, _workers,
                _node.MemoryBudget, new ReadinessCheck(self, _node, _status, _route, _log), new RecentStats(_node),
            ]);
        _node.Runtime.Start();
        _log.Lead();
        _web.Start();
        var server = _web.GetTestServer();
        _channel = GrpcChannel.ForAddress(server.BaseAddress, new GrpcChannelOptions
        {
            HttpHandler = server.CreateHandler(),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null,
            MaxSendMessageSize = null,
        });
    }

    public DateTimeOffset Now => _clock.GetUtcNow();

    /// <summary>Creates the application's namespace, as an operator would.</summary>
    public void AddNamespace(string name) =>
        new QueueService.QueueServiceClient(Connect()).PutNamespace(new PutNamespaceRequest { Name = name });

    /// <summary>Returns a call invoker for a client or a worker.</summary>
    public CallInvoker Connect() => _channel.CreateCallInvoker();

    /// <summary>Returns a call invoker whose connection is refused during an outage.</summary>
    public CallInvoker ConnectAsApplication() => Connect().Intercept(headers => IsDown
        ? throw new RpcException(new Grpc.Core.Status(
            StatusCode.Unavailable, "", new SocketException((int)SocketError.ConnectionRefused)))
        : headers);

    public bool IsDown => _leaderClock.IsPaused;

    public void BeginOutage() => _leaderClock.Pause();

    public void EndOutage()
    {
        _leaderClock.Resume();
        MoveTo(Now);
    }

    /// <summary>Returns a call invoker with the permissions of the admin socket.</summary>
    public CallInvoker ConnectAsAdministrator() =>
        _web.Services.GetRequiredService<InProcessInvoker>().CreateCallInvoker(address: null, isAdministrator: true);

    /// <summary>Returns a client for the HTTP API.</summary>
    [SuppressMessage("Reliability", "CA2000", Justification = "The client disposes its handler.")]
    public HttpClient ConnectHttp() => new(_web.GetTestServer().CreateHandler(static context =>
        context.Features.Get<IHttpRequestFeature>()!.RawTarget = context.Request.GetEncodedPathAndQuery()))
    {
        BaseAddress = _web.GetTestServer().BaseAddress,
    };

    public MemoryLog Log => _log;

    public NodeAlerts Alerts => _status.Alerts;

    public Replica Replica => _node;

    public int OpenWaitCount => _status.OpenWaitRequestCount;

    public int CountWaitingForSeats(AdmissionClass admissionClass) => _node.Admission.CountWaiting(admissionClass);

    /// <summary>Takes free seats of a namespace, as slow requests would. The result releases them.</summary>
    /// <exception cref="InvalidOperationException">The namespace has fewer free seats.</exception>
    public Action TakeSeats(string ns, AdmissionClass admissionClass, int count)
    {
        var caller = new Caller(Principal.Nobody, "") { Namespace = ns };
        Seat[] seats = [.. Enumerable.Range(0, count).Select(_ => _node.Admission.CreateSeat(caller))];
        return Array.TrueForAll(seats, seat => seat.EnterAsync(admissionClass, 1, true, default).IsCompleted)
            ? () => Array.ForEach(seats, static seat => seat.Release())
            : throw new InvalidOperationException($"Namespace '{ns}' has fewer than {count} free seats.");
    }

    /// <summary>Commits a command without the validation of an RPC.</summary>
    public Task ProposeAsync(Command command) =>
        _node.Scheduler.RunAsync(() => _node.Runtime.ProposeAsync(Name, command));

    /// <summary>Returns the IDs of the jobs that were leased since the last call, and are waiting again.</summary>
    public async Task<string[]> TakeReturnedJobIdsAsync()
    {
        var leased = new HashSet<long>();
        while (_leasedSeqs.TryDequeue(out var each))
        {
            leased.Add(each);
        }

        var seqs = _engine.Read(engine => leased
            .Where(seq => engine.Runs.FindStartedRun(seq) is { State: RunState.Scheduled or RunState.Ready })
            .ToArray());
        return seqs.Length == 0
            ? []
            : Array.ConvertAll(await _node.RecordReader.ReadJobsAsync(seqs), static job => job.FormatId());
    }

    /// <summary>How long a wait may go without any state change before it times out.</summary>
    public TimeSpan WaitTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Waits until a condition on the node's state is true. Rechecks after each log entry, and when a handler starts
    /// waiting for the clock.
    /// </summary>
    /// <exception cref="TimeoutException">The node's state did not change within the timeout.</exception>
    public async Task WhenAsync(Predicate<JobEngine> holds)
    {
        while (true)
        {
            var changed = Volatile.Read(ref _changed).Task;
            if (_engine.Read(engine => holds(engine)))
            {
                return;
            }

            await changed.WaitAsync(Debugger.IsAttached ? Timeout.InfiniteTimeSpan : WaitTimeout);
        }
    }

    /// <summary>Waits until nothing is due and no handler is running.</summary>
    /// <param name="clockMoves">
    /// True if the clock is about to advance. Handlers that are waiting on the clock then count as idle.
    /// </param>
    /// <returns>The next due time; null if nothing is scheduled.</returns>
    /// <exception cref="TimeoutException">The node's state did not change within the timeout.</exception>
    public async Task<DateTimeOffset?> WhenIdleAsync(bool clockMoves)
    {
        DateTimeOffset? next = null;
        await WhenAsync(engine =>
        {
            var (waiting, until) = clockMoves ? _clock.Waiting : default;
            DateTimeOffset? due = IsDown || engine.DueRunQueries.NextDueMs == long.MaxValue
                ? null
                : DateTimeOffset.FromUnixTimeMilliseconds(engine.EpochUnixMs + engine.DueRunQueries.NextDueMs);
            next = due is null || until < due ? until : due;
            var nowMs = _leaderClock.GetUtcNow().ToUnixTimeMilliseconds() - engine.EpochUnixMs;
            return IdleDetector.HoldsFor(engine, nowMs, waiting);
        });
        return next;
    }

    /// <summary>Advances the clock and wakes the leader.</summary>
    public void MoveTo(DateTimeOffset time)
    {
        _clock.MoveTo(time);
        _node.Scheduler.Post(() => _node.Runtime.SteerClock(null));
    }

    public async ValueTask DisposeAsync()
    {
        _status.BeginStop();
        await _workers.CloseAllStreamsAsync();
        _channel.Dispose();
        await _web.DisposeAsync();
        await _changes.DisposeAsync();
        _route.Dispose();
        await _node.Runtime.DisposeAsync();
        _peers.Dispose();
        _engine.Dispose();
        _loggers.Dispose();
    }

    private void NoteLeases(AppliedEntry applied)
    {
        foreach (var run in applied.Effects.GrantedLeases.SelectMany(static block => block.Runs))
        {
            _leasedSeqs.Enqueue(run.Seq);
        }
    }

    private void NoteChange() => Interlocked.Exchange(ref _changed, NewChange()).SetResult();

    private static TaskCompletionSource NewChange() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static NodeSettings NewSettings(bool needsTokens)
    {
        var nowhere = new IPEndPoint(IPAddress.None, 0);
        return new NodeSettings
        {
            RequiresApiTokens = needsTokens,
            Name = Name,
            ClusterName = Name,
            DataDirectory = "",
            ApiEndPoint = nowhere,
            AdvertisedAddress = "",
            RaftEndPoint = nowhere,
            PeerEndPoint = nowhere,
            Members = [new MemberAddress(Name, nowhere, nowhere)],
        };
    }

    private Replica NewReplica(LocalNode self, MemoryStore store, TimeProvider silence, int? featureLevel)
    {
        var replica = new Replica(self, _status)
        {
            Scheduler = new SerialScheduler(usesThreadPool: true),
            Host = _engine,
            RecordReader = store,

            // Advancing the test's clock must not interrupt long polls.
            WaitTimeProvider = TimeProvider.System,
        };
        var random = new Random();
        replica.Runtime = new LeaderRuntime(
            _log, _engine, replica.Scheduler, _leaderClock, store, () => (ulong)random.NextInt64(),
            new LeaderOptions
            {
                RequiresApiTokens = self.Settings.RequiresApiTokens,
                Bootstrap = new ClusterBootstrap(self, _peers, featureLevel),
                FireTimeCalculator = new ScheduleCalendar(updatesTimeZones: true),
                BulkStepSource = new BulkSearch(replica),
                SessionClock = silence,
            },
            _loggers.CreateLogger<LeaderRuntime>());
        return replica;
    }
}
