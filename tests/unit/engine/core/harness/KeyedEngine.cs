using System.Text;
using Sched.Engine;
using Sched.Tests.Model;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>
/// An engine with a worker for queue <c>q</c>, for tests of overrides and pauses. A twin applies the same entries and
/// is restored from a snapshot after each of them. Both must keep the same digest and snapshot bytes.
/// </summary>
internal sealed class KeyedEngine : IDisposable
{
    public const string Namespace = "default";
    public const uint Queue = 1;

    private readonly InMemoryJobStore _store = new();
    private readonly InMemoryJobStore _twinStore = new();
    private readonly bool _isLevel2Rc1;
    private JobEngine? _twin;
    private int _featureLevel;
    private long _term = 1;
    private uint _session;

    /// <param name="featureLevel">The level of the first entries.</param>
    /// <param name="hasTwin">False for tests with many entries or a large state.</param>
    /// <param name="isLevel2Rc1">Whether level 2 has the rules of 1.0.0-rc.1.</param>
    public KeyedEngine(int featureLevel = FeatureLevels.Version1Rc3, bool hasTwin = true, bool isLevel2Rc1 = false)
    {
        _isLevel2Rc1 = isLevel2Rc1;
        Engine = new JobEngine(_store);
        (_featureLevel, _twin) = (featureLevel, hasTwin ? new JobEngine(_twinStore) : null);
        Apply(ModelCheckedEngine.Genesis with { Level = featureLevel });
        StartSession();
    }

    public JobEngine Engine { get; private set; }

    public Effects Effects { get; } = new();

    /// <summary>The time of the next entry. Setting it leaves the timing wheel behind.</summary>
    public long ClockMs { get; set; } = 1_000;

    public QueueView QueueView => Engine.Queues.GetView(Queue);

    public static NewJob Job(string key) => new()
    {
        DueIsDelay = true,
        Spec = new JobSpec { Key = Encoding.UTF8.GetBytes(key), Priority = Limits.DefaultPriority },
    };

    /// <summary>Refers to a job that was submitted without an ID.</summary>
    public static JobRef[] Ids(long seq) => [new JobRef(JobIds.FormatFromSeq(seq))];

    public Result Apply(Command command)
    {
        _term += command is NewTerm ? 1 : 0;
        var header = new EntryHeader(Engine.LastAppliedIndex + 1, _term, ClockMs, _featureLevel)
        {
            ClockRewindCount = (byte)Engine.Clock.RewindCount,
            IsLevel2Rc1 = _isLevel2Rc1,
        };
        var results = new Result[1];
        Engine.Apply(in header, [command], results, Effects);
        ClockMs = Engine.Clock.NowMs;
        if (_twin is not null)
        {
            _twin.Apply(in header, [command], new Result[1], new Effects());
            var snapshot = SnapshotBytes.Of(_twin);
            Assert.Equal(Engine.Digest, _twin.Digest);
            Assert.Null(SnapshotBytes.Of(Engine).FirstDifference(snapshot));
            _twin.Dispose();
            _twin = snapshot.Restore(_twinStore);
        }

        return results[0];
    }

    /// <summary>Refers to a job by the ID in its record.</summary>
    public JobRef[] ReadIds(long seq)
    {
        var jobs = new JobRecord[1];
        _store.ReadJobs([seq], jobs);
        return jobs[0].Id.IsEmpty ? Ids(seq) : [new JobRef(jobs[0].Id)];
    }

    public OutcomeRecord ReadOutcome(long seq)
    {
        var outcomes = new OutcomeRecord[1];
        _store.ReadOutcomes([seq], outcomes);
        return outcomes[0];
    }

    public ValueRecord ReadValue(ValueKey key) => _store.ReadValue(key);

    /// <summary>Deletes the records that the engine no longer needs, and restores the engine from a snapshot.</summary>
    public void Restart()
    {
        _store.Forget(Engine);
        var snapshot = SnapshotBytes.Of(Engine);
        Engine.Dispose();
        Engine = snapshot.Restore(_store);
    }

    public void RaiseFeatureLevel() => _featureLevel = FeatureLevels.MaxSupported;

    /// <summary>Submits one job per key. The empty key is a job without a key.</summary>
    public void Submit(params string[] keys) => Submit(Array.ConvertAll(keys, Job));

    public void Submit(params NewJob[] jobs) => Assert.All(
        Apply(new SubmitJobs(Namespace, ["q"], jobs)).Items, static item => Assert.Equal(ResultCode.Done, item.Code));

    public void SetQueue(QueueLimits limits = default, KeyOrdering ordering = default, long maxHandlerPauseMs = 0) =>
        Assert.Equal(ResultCode.Done, Apply(new PutQueue(Namespace, "q", RunPolicy.Unset)
        {
            Limits = limits,
            Ordering = ordering,
            MaxHandlerPauseMs = maxHandlerPauseMs,
        }).Code);

    /// <summary>Replaces a key's override, or removes it if no field is given.</summary>
    public ResultCode Override(string key, int concurrency = 0, Rate rate = default, int weight = 0) =>
        Apply(new SetKeyOverride(Namespace, "q", key, new KeyOverride(new RunLimit(concurrency, rate), weight))).Code;

    public ResultCode Pause(string key, PauseSource source = PauseSource.Operator, long untilMs = long.MaxValue) =>
        Apply(new SetPause(Namespace, "q", key, source, untilMs)).Code;

    public ResultCode Resume(string key, PauseSource source = PauseSource.Operator) => Pause(key, source, 0);

    /// <summary>Leases up to this many more runs, and prefetches up to that many more.</summary>
    public RunRef[] Lease(int count, int prefetch = 0)
    {
        var slots = Engine.Sessions.Find(_session)!.LeasedCount + count;
        Apply(new GrantLeases(_session, slots, slots + prefetch, long.MaxValue));
        return
        [
            .. Effects.GrantedLeases.SelectMany(static block =>
                block.Runs.Select((run, i) => new RunRef(run.Seq, block.FirstToken.Plus(i)))),
        ];
    }

    public long[] LeaseSeqs(int count = 100, int prefetch = 0) =>
        Array.ConvertAll(Lease(count, prefetch), static run => run.Seq);

    public ItemResult[] Ack(AckType type, params RunRef[] runs) =>
        SendAcks(Array.ConvertAll(runs, run => new AckItem(run.Seq, run.Token, type, default)));

    /// <summary>Sends a rate-limited ack with the job's key, as the leader does.</summary>
    public ItemResult RateLimit(RunRef run, long delayMs, AckType type = AckType.KeyRateLimited)
    {
        var jobs = new JobRecord[1];
        _store.ReadJobs([run.Seq], jobs);
        var key = type == AckType.KeyRateLimited ? jobs[0].Spec.Key : default;
        return SendAcks([new AckItem(run.Seq, run.Token, type, default) { DelayMs = delayMs, Key = key }])[0];
    }

    /// <summary>Releases runs as a worker does after a recall.</summary>
    public void Release(params RunRef[] runs) => Apply(new ReleaseRuns(_session, runs) { IsPrefetched = true });

    public void ReplaceSession()
    {
        Apply(new ExpireSession(_session, []));
        StartSession();
    }

    public void Advance(long ms)
    {
        ClockMs += ms;
        while (Apply(new AdvanceTime(ClockMs)).Code == ResultCode.Partial) { }
    }

    /// <summary>Continues as a cluster that was restored from a backup and resumed this much later.</summary>
    public void RestoreBackup(long afterMs)
    {
        var (id, unixMs) = (new Guid(4, 5, 6, new byte[8]), ModelCheckedEngine.Genesis.EpochUnixMs);
        Engine.RestoreAsNewCluster(id, unixMs, isPaused: true);
        _twin?.RestoreAsNewCluster(id, unixMs, isPaused: true);
        Apply(new ResumeCluster(ClockMs + afterMs));
        ReplaceSession();
        Advance(0);
    }

    public void Dispose()
    {
        Engine.Dispose();
        _twin?.Dispose();
    }

    // Each run takes a whole time slice, so that a key's turn stays one run.
    private ItemResult[] SendAcks(AckItem[] items) => Apply(
        new AckRuns(_session, default, 0, default, items) { MeanRunUs = Limits.FairnessTimeSliceMs * 1_000 }).Items;

    private void StartSession() => _session = (uint)Apply(
        new OpenSession(new SessionId(1, _session + 1), Namespace, ["q"], Limits.DefaultSessionTtlMs, "w")).ReturnValue;
}
