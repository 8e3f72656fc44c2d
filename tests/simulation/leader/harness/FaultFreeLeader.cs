using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Sched.Engine;
using Sched.Engine.Applier;
using Sched.Leader;
using Sched.Tests.Model;
using Sched.Tests.Simulation.Fakes;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>The leader on a fault-free log, for testing which worker gets which job and when.</summary>
internal sealed class FaultFreeLeader : IDiskStatus, IMemberClocks, IDisposable
{
    private static readonly TimeSpan LongestRun = TimeSpan.FromSeconds(50);

    private readonly SerialScheduler _scheduler = new(usesThreadPool: false);
    private readonly EngineHost _host;
    private TimeSpan _end = LongestRun;
    private int _submitted;

    /// <param name="level">The initial feature level; null for the newest.</param>
    /// <param name="readerOf">
    /// Creates the leader's payload reader. If null, a reader with delays and occasional errors is used.
    /// </param>
    public FaultFreeLeader(
        ICalendar? calendar = null, IJobStore? ownStore = null, int? level = null,
        Func<EngineHost, IPayloadReader>? readerOf = null, Func<BulkView, Task<BulkStep>>? nextBulkStep = null,
        TimeSpan maxAckDelay = default)
    {
        var random = new Random(1);
        var store = ownStore ?? new InMemoryJobStore();
        _host = new EngineHost(store);
        Log = new FakeLog(Time, _host, random, new Transcript(Time)) { HasFaults = false };
        var reader = readerOf?.Invoke(_host) ?? new FakePayloads(store, Time, random);
        Runtime = new LeaderRuntime(
            Log, _host, _scheduler, Time, reader, () => (ulong)random.NextInt64(),
            new LeaderOptions
            {
                FireTimeCalculator = calendar,
                BulkStepSource = nextBulkStep is null ? null : new ScriptedBulkSteps(nextBulkStep),
                Bootstrap = level is { } initial ? new LevelBootstrap(initial) : null,
                MaxAckDelay = maxAckDelay,
                DiskStatus = this,
                MemberClocks = this,
            },
            NullLogger.Instance);
        Runtime.Failed += (error, _) => Failures.Add(error);
        Runtime.Start();
        Log.Elect();
        RunUntil(() => Runtime.IsLeading);
    }

    public VirtualTime Time { get; } = new(new DateTimeOffset(2026, 3, 1, 12, 0, 0, TimeSpan.Zero));

    public LeaderRuntime Runtime { get; }

    public SerialScheduler Scheduler => _scheduler;

    public EngineHost Host => _host;

    public FakeLog Log { get; }

    public bool IsDiskHung { get; set; }

    public bool IsFull { get; set; }

    public IReadOnlyCollection<string> FillingNamespaces { get; set; } = [];

    /// <summary>If set, the leader throws this exception once, the next time it looks for schedules to plan.</summary>
    public Exception? Fault { get; set; }

    /// <summary>The leader's unexpected errors. A test that causes errors on purpose must clear this list.</summary>
    public List<Exception> Failures { get; } = [];

    /// <summary>How far the member clocks are ahead of true time. Setting this does not change cluster time.</summary>
    public TimeSpan ClocksAhead { get; set; }

    /// <summary>How far the agreed time can still rise, because some of the agreeing clocks are ahead of it.</summary>
    public TimeSpan ClockSpread { get; set; }

    /// <summary>If true, the members have no agreed time.</summary>
    public bool DoClocksDisagree { get; set; }

    /// <summary>Raised for every log entry, in order.</summary>
    public event Action<AppliedEntry> Applied
    {
        add => _host.EntryApplied += value;
        remove => _host.EntryApplied -= value;
    }

    bool IDiskStatus.IsHung => IsDiskHung;

    [SuppressMessage("Design", "CA1065", Justification = "Injects a fault into the leader.")]
    bool IDiskStatus.IsFull => TakeFault() is { } fault ? throw fault : IsFull;

    bool IDiskStatus.NeedsCheckpoint => false;

    ClockReading? IMemberClocks.AgreedTime => DoClocksDisagree
        ? null
        : new ClockReading(Time.WallOffsetTicks() - Time.WallOffset.Ticks + ClocksAhead.Ticks);

    long? IMemberClocks.MaxAgreedOffsetTicks => ((IMemberClocks)this).AgreedTime?.OffsetTicks + ClockSpread.Ticks;

    IEnumerable<long?> IMemberClocks.PeerOffsetTicks => [];

    Task<ClusterTime?> IMemberClocks.FindInitialTimeAsync() =>
        Task.FromResult<ClusterTime?>(new ClusterTime(0, Time.WallOffsetTicks(), 0));

    public T Read<T>(Func<JobEngine, T> read) => _host.Read(read);

    /// <summary>Ends this node's leadership and elects it again.</summary>
    /// <param name="betweenTerms">A command that another leader commits between the two terms.</param>
    public void ChangeTerm(Command? betweenTerms = null)
    {
        Log.Depose();
        RunUntil(() => !Runtime.IsLeading);
        if (betweenTerms is not null)
        {
            Log.LetAnotherLead(betweenTerms);
        }

        Log.Elect();
        RunUntil(() => Runtime.IsLeading);
    }

    /// <summary>Advances time by the given amount. No worker keep-alives are sent during that time.</summary>
    public void Rest(TimeSpan pause)
    {
        var until = Time.Elapsed + pause;
        _end = until;
        RunUntil(() => Time.Elapsed >= until);
        _end = Time.Elapsed + LongestRun;
    }

    /// <summary>Runs work on the leader's scheduler, advancing time until it completes.</summary>
    public void Run(Func<Task> work)
    {
        var running = _scheduler.RunAsync(work);
        RunUntil(() => running.IsCompleted);
        running.GetAwaiter().GetResult();
    }

    /// <summary>Runs this many tasks and timers.</summary>
    public void RunEvents(int count)
    {
        for (; count > 0; count--)
        {
            Assert.True(_scheduler.TryRunNextTask() || Time.RunNext());
        }
    }

    /// <summary>Tells the leader that the members' clocks are the given amount ahead of true time.</summary>
    public void SteerClock(TimeSpan ahead, bool mayRewind = false) => Run(() =>
    {
        Runtime.SteerClock(new ClockReading(Time.WallOffsetTicks() - Time.WallOffset.Ticks + ahead.Ticks), mayRewind);
        return Task.CompletedTask;
    });

    public Task PauseAsync(TimeSpan pause) => Task.Delay(pause, Time);

    public async Task PutNamespaceAsync(string name) =>
        await Runtime.ProposeAsync("test", new PutNamespace(name, CreateQueues: true));

    /// <summary>Submits jobs with the same delay. Returns their sequence numbers.</summary>
    public async Task<long[]> SubmitAsync(
        string space, string queue, int jobs, int delayMs = 0, string type = "", string key = "")
    {
        var specs = new NewJob[jobs];
        var body = BodyOf(type);
        for (var i = 0; i < jobs; i++)
        {
            var id = Encoding.UTF8.GetBytes((++_submitted).ToString(CultureInfo.InvariantCulture));
            specs[i] = new NewJob
            {
                Id = id,
                DueMs = delayMs,
                DueIsDelay = true,
                Spec = new JobSpec { Priority = 3, Body = body, Key = Encoding.UTF8.GetBytes(key) },
            };
        }

        var applied = await Runtime.ProposeAsync("test", new SubmitJobs(space, [queue], specs));
        Assert.All(applied.Result.Items, item => Assert.Equal(ResultCode.Done, item.Code));
        return [.. applied.Result.Items.Select(item => item.RunSeq)];
    }

    /// <summary>Creates schedules in the default namespace. The test's calendar decides when they fire.</summary>
    public async Task PutSchedulesAsync(
        string queue, int schedules, ScheduleOverlap overlap = ScheduleOverlap.Skip)
    {
        var specs = new ScheduleSpec[schedules];
        for (var i = 0; i < schedules; i++)
        {
            var name = Encoding.UTF8.GetBytes((++_submitted).ToString(CultureInfo.InvariantCulture));
            specs[i] = new ScheduleSpec
            {
                Name = name,
                Job = new NewJob { ContentHash = (ulong)_submitted, Spec = new JobSpec { Body = BodyOf("") } },
                Rules = new SchedulePolicy { Overlap = overlap },
            };
        }

        var applied = await Runtime.ProposeAsync(
            "test", new PutSchedules(JobEngine.DefaultNamespace, [queue], specs));
        Assert.All(applied.Result.Items, item => Assert.Equal(ResultCode.Done, item.Code));
    }

    /// <summary>The current state of all schedules in the default namespace.</summary>
    public IReadOnlyList<ScheduleView> Schedules()
    {
        var views = new List<ScheduleView>();
        Read(engine => engine.Namespaces.TryGetNumber(JobEngine.DefaultNamespace, out var space)
            ? engine.Schedules.List(space, ScheduleFilter.All, 0, int.MaxValue, views)
            : throw new InvalidOperationException("There is no namespace."));
        return views;
    }

    /// <summary>Opens a worker's session and tells the leader how many jobs the worker can accept.</summary>
    public async Task<FixedDurationWorker> OpenAsync(
        string space, string queue, int slots, int prefetch, TimeSpan handlerTime, TimeSpan? ttl = null,
        Func<long, AckType>? ackOf = null)
    {
        var ttlMs = (long?)ttl?.TotalMilliseconds ?? Limits.MaxSessionTtlMs;
        var worker = new FixedDurationWorker(Time, slots, handlerTime, ackOf);
        var hello = new WorkerHello(space, [queue], "calm", "1", ttlMs, "", [], []);
        worker.Begin(await Runtime.Workers.OpenWorkerSessionAsync("test", hello, worker));
        worker.Session.SetCredit(slots, prefetch, 16 << 20);
        return worker;
    }

    public void Dispose()
    {
        Run(() => Runtime.DisposeAsync().AsTask());
        _host.Dispose();
        Assert.Empty(Failures);
    }

    private static ReadOnlyMemory<byte> BodyOf(string type)
    {
        var body = new ArrayBufferWriter<byte>();
        new JobBody(type, "", [], [], default).Write(body);
        return body.WrittenMemory;
    }

    private Exception? TakeFault()
    {
        var fault = Fault;
        Fault = null;
        return fault;
    }

    private void RunUntil(Func<bool> holds)
    {
        while (!holds())
        {
            Assert.True(Time.Elapsed < _end, "Sessions expire from here on: nobody keeps them alive.");
            Assert.True(_scheduler.TryRunNextTask() || Time.RunNext(), "Nothing will ever happen again.");
        }
    }

    private sealed class ScriptedBulkSteps(Func<BulkView, Task<BulkStep>> next) : IBulkStepSource
    {
        public Task<BulkStep> NextAsync(BulkView change) => next(change);
    }

    private sealed class LevelBootstrap(int level) : IClusterBootstrap
    {
        public Guid ClusterId { get; } = new("00000000-0000-0000-0000-000000000001");

        public int FeatureLevel => level;

        public CreateToken? CreateFirstToken() => null;
    }
}
