using Sched.Engine;
using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Model;
using Sched.Wire.Format;

namespace Sched.Tests.Checker.Log;

/// <summary>
/// A fault-free replica. It applies the log, checks each entry against the reference model, and reports the effects.
/// </summary>
internal sealed class ReferenceReplica : IDisposable
{
    private readonly InMemoryJobStore _store = new();
    private readonly JobEngine _engine;
    private readonly ReferenceModel _check;
    private readonly Effects _effects = new();
    private readonly FactReader _facts;
    private readonly ScheduleReader _schedules = new();
    private readonly Counts _counts;

    public ReferenceReplica(Counts counts)
    {
        _counts = counts;
        _engine = new JobEngine(_store);
        _facts = new FactReader(_engine, counts);
        _check = new ReferenceModel(_store);
    }

    /// <summary>Above zero while follow-ups are pending, or children must be cancelled or requeued.</summary>
    public int OwedCount
    {
        get
        {
            var lastNamespace = 0U;
            return _engine.History.ListPendingFollowUps(100).Count
                + _engine.Families.ListSteps(ref lastNamespace).Count;
        }
    }

    public long ClockMs => _engine.Clock.NowMs;

    public int ScheduleCount => _schedules.Count;

    /// <summary>True if a schedule became due in the last entry.</summary>
    public bool HasOccurrenceCome { get; private set; }

    public EntryApplied Apply(EntryCommitted committed)
    {
        var (index, entry) = (committed.Index, EntryReader.Read(committed.Bytes));
        Rule.Hold("P0", entry.Term == committed.Term, $"Entry {index} of {committed.Term} is of {entry.Term}.");
        var results = new Result[entry.Commands.Length];
        var header = new EntryHeader(index, entry.Term, entry.ClockMs, entry.Level)
        {
            ClockRewindCount = entry.Rewinds,
            Callers = entry.Callers,
        };
        var startMs = Math.Max(ClockMs, entry.ClockMs);
        _engine.Apply(header, entry.Commands, results, _effects);
        var lastSeq = _check.State.LastSeq;
        Check(header, entry.Commands, results);
        var rewindMs = entry.Commands.Zip(results)
            .Where(static pair => pair is (RewindTime, { Code: ResultCode.Done }))
            .Sum(static pair => ((RewindTime)pair.First).ByMs);
        _counts.Rewinds += rewindMs > 0 ? 1 : 0;
        Fact[] facts =
        [
            .. _schedules.ReadRuns(_check.State, _engine.EpochUnixMs),
            .. rewindMs == 0 ? [] : _check.State.Runs.Values.Where(run => run.IsLive && run.Seq <= lastSeq).Select(
                run => new RunDueAgain(run.Seq, DueOf(run))),
            .. _facts.Read(
                entry.Commands, results, _effects, _engine.Clock.NowMs, _engine.Clock.SteadyMs, _engine.FeatureLevel)
                .Select(fact => fact is LeaseGranted lease ? Describe(lease) : fact).SelectMany(AddDueAfterRewind),
            .. _schedules.Read(_check.State),
            .. _check.State.Changed.Where(static run => run.Queue.Order.AppliesTo(run)).Select(OrderedOf),
            .. rewindMs == 0 ? [] : _check.State.Schedules.Values.Select(
                static schedule => new TimeRewound(schedule.Seq, [.. schedule.Passed])),
        ];
        HasOccurrenceCome = Array.Exists(facts, static fact => fact is RunStarted);
        _facts.CountHandOver(entry.Commands, _engine.SchedulePlanning.ListUnplanned(1).Count > 0);
        return new EntryApplied(
            committed.At, index, entry.Term, _engine.Clock.NowMs, _engine.Digest, facts,
            [.. _check.State.Changed.Select(MoveOf)], CountQueues())
        {
            RewindMs = rewindMs,
            StepMs = entry.Commands.Skip(1).OfType<StepTime>().Any() ? Math.Max(0, ClockMs - startMs) : 0,
            IsAtInitialLevel = _engine.FeatureLevel == FeatureLevels.Initial,
        };
    }

    public void Dispose() => _engine.Dispose();

    private void Check(in EntryHeader header, Command[] commands, Result[] results)
    {
        try
        {
            _check.Check(header, commands, results, _effects, EngineFacts.Of(_engine));
        }
        catch (ModelMismatchException fault)
        {
            throw new PropertyViolationException("reference", $"Entry {header.Index}: {fault.Message}", fault);
        }
    }

    // Returns the earliest time at which a run may start. A run that is blocked by an older run with the same unique
    // key may start when that older run finishes, but never before its own due time. A suspended run may start before
    // its timeout, and a parent has none.
    private long DueOf(ModelRun run) => run.State switch
    {
        RunState.Scheduled when _engine.Waits.FindSuspension(run.Seq) is { HasEnded: false } => 0,
        RunState.Scheduled when _engine.Runs.FindStartedRun(run.Seq)?.FamilyWait
            is FamilyWait.Children or FamilyWait.Capacity => 0,
        RunState.Scheduled when run.IsPaused => run.DelayEra == 0 ? run.FirstDueMs : 0,
        RunState.Scheduled => run.WaitsUntilMs,
        RunState.Ready => run.ReadyMs,
        _ => Math.Min(run.ReadyMs, _engine.Clock.NowMs),
    };

    // The model has already compared the flag of a finished run with the engine's record.
    private LeaseGranted Describe(LeaseGranted lease)
    {
        var run = _check.State.Runs[lease.Seq];
        return lease with
        {
            IsSingleAttempt = run.IsAtMostOnce || run.Policy.MaxAttempts == 1,
            IsAtMostOnce = run.IsAtMostOnce,
            HasKey = run.Key.Length > 0,
            MayHaveRunTwice =
                run.IsLive ? _engine.Runs.FindStartedRun(run.Seq) is { MayHaveRunTwice: true } : run.MayHaveRunTwice,
        };
    }

    private static OrderedRunSeen OrderedOf(ModelRun run) =>
        new(run.Seq, $"{run.Queue}/{run.Key}", run.State,
            Blocks: run.Queue.Order.Ordering == KeyOrdering.Block && !run.IsDeleted)
        {
            IsInDoubt = run.MayBeReady,
            IsPassing = run.Queue.Order.IsPassing(run),
        };

    private static Move MoveOf(ModelRun run) =>
        new(run.Seq, run.State, run.MayBeReady, run.IsLive ? 0 : ModelState.ExpiresMs(run));

    private QueueSeen[] CountQueues()
    {
        return [.. _check.State.Queues
            .Select(queue => Count(queue.ToString(), _engine.Queues.GetView(NumberOf(queue))))];
    }

    private uint NumberOf(ModelQueue queue)
    {
        var isKnown = _engine.Namespaces.TryGetNumber(queue.Namespace, out var space);
        Rule.Hold("reference", isKnown, $"The engine does not know the namespace of {queue}.");
        isKnown = _engine.Queues.TryGetNumber(space, queue.Name, out var number);
        Rule.Hold("reference", isKnown, $"The engine does not know {queue}.");
        return number;
    }

    private static QueueSeen Count(string name, in QueueView queue) => new(
        name, queue.ScheduledCount, queue.ReadyCount, queue.LeasedCount, queue.SucceededCount, queue.DeadCount,
        queue.CancelledCount);

    // A rewind reports the due times of live runs only, so a run that was cancelled then gets its own when it returns.
    private Fact[] AddDueAfterRewind(Fact fact) => fact is RunRestored restored && _engine.Clock.RewindCount > 0
        && _check.State.Runs.TryGetValue(restored.Seq, out var run) && run.IsLive
        ? [fact, new RunDueAgain(run.Seq, DueOf(run))]
        : [fact];
}
