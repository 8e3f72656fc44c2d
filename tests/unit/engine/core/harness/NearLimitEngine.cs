using System.Reflection;
using System.Text;
using Sched.Engine;
using Sched.Tests.Model;
using Sched.Wheel;

namespace Sched.Tests.Engine;

/// <summary>An engine that can be brought close to a limit quickly, by setting its counters.</summary>
internal sealed class NearLimitEngine : IDisposable
{
    private readonly JobEngine _engine;

    public NearLimitEngine(int featureLevel = FeatureLevels.Version1Rc3)
    {
        _engine = new JobEngine(Store);
        Apply(ModelCheckedEngine.Genesis with { Level = featureLevel });
        Apply(new OpenSession(new SessionId(1, 1), "default", ["q"], Limits.MaxSessionTtlMs, "worker"));
    }

    public Effects Effects { get; } = new();

    public InMemoryJobStore Store { get; } = new();

    public JobEngine Engine => _engine;

    public long WheelTickets => Runs.TimingWheel.Count;

    public int ReadyLines => State.ReadyRuns.Subqueues.Rows.Count;

    public SavedStateTable SavedStates => State.SavedStates;

    public WaitTable Waits => State.Waits;

    public AnswerTable Answers => State.Answers;

    public long ClockMs { get; set; }

    /// <summary>The caller of the next commands.</summary>
    public string Caller { get; set; } = "";

    public long LiveJobs
    {
        set => typeof(SeqBits).GetProperty(nameof(SeqBits.Count))!.SetValue(Runs.LiveSeqs, value);
    }

    public long OutcomesInQueue
    {
        set => Queues[1].LastOutcomeNumber = value;
    }

    public long OutcomesInCluster
    {
        set => State.History.LastOutcomeNumber = value;
    }

    public int Policies
    {
        set
        {
            Hidden<SortedDictionary<uint, int>>(Runs.Policies, "_policyCountByNamespace")[1] = value;
        }
    }

    /// <summary>The mean run time in the first queue.</summary>
    public long MeanRunUs
    {
        set => Hidden<PagedTable<QueueRow>>(Queues, "_rows")[0].MeanRunUs = value;
    }

    public uint LastSession
    {
        set => State.Leases.LastSessionNumber = value;
    }

    public long HandlerPausedKeysInNamespace
    {
        set => Queues.GetNamespace(1).HandlerPausedKeyCount = value;
    }

    public long HandlerPausedKeysInCluster
    {
        set => SetHidden(State.KeySettings, "_handlerPausedKeyCount", value);
    }

    public long KeySettingsInCluster
    {
        set => SetHidden(State.KeySettings, "_quotaKeyCount", value);
    }

    public void AddOutcomesToNamespace(long count)
    {
        var history = Queues.GetNamespace(1).History;
        for (; count > 0; count--)
        {
            history.CountOutcome(++State.History.LastOutcomeNumber);
        }
    }

    /// <summary>Pads the queue list to the given count with references to the first queue.</summary>
    public void FillQueues(int count)
    {
        var queues = Hidden<List<QueueState>>(Queues, "_queues");
        queues.AddRange(Enumerable.Repeat(queues[0], count - queues.Count));
        Hidden<PagedTable<QueueRow>>(Queues, "_rows").RestoreRow(count, default);
    }

    /// <summary>
    /// Makes the schedule table report the given number of rows without allocating them. Only the first row really
    /// exists, and it is unused.
    /// </summary>
    public void FillSchedules(int count)
    {
        PutSchedule("first");
        Apply(new ChangeSchedules("default", ["first"u8.ToArray()], ScheduleChange.Delete));
        SetCount(Hidden<PagedTable<ScheduleRow>>(State.Schedules, "_rows"), count);
    }

    /// <summary>Sets the number of retained schedule changes.</summary>
    public void FillChanges(int count) =>
        SetCount(Hidden<PagedTable<ChangeRow>>(State.ScheduleChanges, "_rows"), count);

    /// <summary>Opens a batch, and sets its number of jobs.</summary>
    public void OpenBatch(string name, long members)
    {
        var number = Apply(new OpenBatch("default", new NewJob { Id = Encoding.UTF8.GetBytes(name) })).ReturnValue;
        State.Batches.Index.Find(number)!.JobCount = members;
    }

    /// <summary>Opens and closes empty batches. Returns false if one cannot be opened.</summary>
    public bool FinishBatches(int count, string prefix = "batch") => Enumerable.Range(0, count).All(i => Apply(
        new OpenBatch("default", new NewJob { Id = Encoding.UTF8.GetBytes($"{prefix}-{i}") }),
        new CloseBatch("default", $"{prefix}-{i}")).Code == ResultCode.Done);

    public List<long> ListScheduleChanges()
    {
        var places = new List<ChangeCursor>();
        _engine.Schedules.ListChanges(1, ChangeCursor.Newest, int.MaxValue, int.MaxValue, places);
        return places.ConvertAll(static place => place.Seq);
    }

    /// <summary>Creates a paused schedule.</summary>
    public void PutSchedule(string name, ulong definition = 0)
    {
        var job = new NewJob { ContentHash = definition };
        var schedule = new ScheduleSpec { Name = Encoding.UTF8.GetBytes(name), Job = job, IsPaused = true };
        Apply(new PutSchedules("default", ["q"], [schedule]));
    }

    /// <summary>Simulates a hash collision between the keys of the first two keyed runs.</summary>
    public void MakeKeysCollide()
    {
        Runs.OptionRows.SetKeyHash(1, Runs.OptionRows.GetKeyHash(0));
    }

    public Result Apply(params Command[] commands)
    {
        var results = new Result[commands.Length];
        _engine.Apply(
            new EntryHeader(_engine.LastAppliedIndex + 1, 1, ClockMs, 1)
            {
                ClockRewindCount = (byte)_engine.Clock.RewindCount,
                Callers = Array.ConvertAll(commands, _ => Caller),
            },
            commands, results, Effects);
        return results[^1];
    }

    public Result Submit(int count, NewJob job = default) =>
        Apply(new SubmitJobs("default", ["q"], [.. Enumerable.Repeat(job, count)]));

    public long Grant(int count = int.MaxValue) => Apply(new GrantLeases(1, count, count, long.MaxValue)).ReturnValue;

    /// <summary>Creates a schedule with the given number of overdue occurrences, and returns its state.</summary>
    public ScheduleView Occur(ScheduleOverlap overlap, int count, OccurrenceKind kind)
    {
        var spec = new ScheduleSpec { Name = "s"u8.ToArray(), Rules = new SchedulePolicy { Overlap = overlap } };
        var seq = Apply(new PutSchedules("default", ["q"], [spec])).Items[0].RunSeq;
        var afterMs = ClockMs;
        ClockMs += count;
        var occurrences = Enumerable.Range(1, count).Select(i => new PlannedOccurrence(afterMs + i, afterMs + i, kind));
        Apply(new PlanOccurrences([new ScheduleStep(seq, seq, afterMs, null, [.. occurrences], IsLast: false)]));
        return _engine.Schedules.Find(seq)!;
    }

    /// <summary>Skips one occurrence per day for the given number of days.</summary>
    public ResultCode SkipDays(int count)
    {
        var spec = new ScheduleSpec { Name = "s"u8.ToArray() };
        var seq = Apply(new PutSchedules("default", ["q"], [spec])).Items[0].RunSeq;
        var afterMs = ClockMs;
        ClockMs += count;
        var skipped = new SkippedOccurrences(afterMs + 1, ClockMs, count, IsAtLeast: false);
        var step = new ScheduleStep(seq, seq, afterMs, skipped, [], IsLast: false)
        {
            SkippedDays = [.. Enumerable.Range(1, count)],
        };
        return Apply(new PlanOccurrences([step])).Items[0].Code;
    }

    /// <summary>
    /// Starts a run that never finishes, and returns whether the schedule is late after the given time.
    /// </summary>
    public bool IsLateAfter(long ms, long everyMs)
    {
        var spec = new ScheduleSpec { Name = "s"u8.ToArray() };
        var seq = Apply(new PutSchedules("default", ["q"], [spec])).Items[0].RunSeq;
        PlannedOccurrence[] occurrences =
            [.. new[] { ClockMs + 1, ClockMs + 1 + everyMs }.Select(
                static at => new PlannedOccurrence(at, at, default))];
        Apply(new PlanOccurrences([new ScheduleStep(seq, seq, ClockMs, null, occurrences, IsLast: false)]));
        Apply(new AdvanceTime(++ClockMs));
        ClockMs += ms;
        Apply(new NewTerm());
        return _engine.Schedules.Find(seq)!.LateSinceMs is not null;
    }

    /// <summary>
    /// Repeatedly jumps the clock ahead, fires a schedule and rewinds the clock, with a smaller jump each time. Returns
    /// the number of time ranges that the schedule remembers as already fired.
    /// </summary>
    public int CountPassed(int times)
    {
        var spec = new ScheduleSpec { Name = "s"u8.ToArray() };
        var seq = Apply(new PutSchedules("default", ["q"], [spec])).Items[0].RunSeq;
        for (var i = times; i > 0; i--)
        {
            var aheadMs = i * 3_600_000L;
            Apply(new StepTime(ClockMs + aheadMs));
            var late = new PlannedOccurrence(ClockMs + aheadMs, ClockMs + aheadMs, OccurrenceKind.Late);
            Apply(new PlanOccurrences(
                [new ScheduleStep(
                    seq, seq, _engine.Schedules.Find(seq)!.PlannedUntilMs, null, [late], IsLast: false)]));
            Apply(new RewindTime(aheadMs, _engine.Clock.RewindCount));
        }

        return _engine.SchedulePlanning.ListUnplanned(1)[0].FiredRanges.Count;
    }

    public void Dispose()
    {
        LiveJobs = 0;
        _engine.Dispose();
    }

    private EngineState State => _engine.State;

    private RunTable Runs => State.Runs;

    private QueueTable Queues => State.Queues;

    private static void SetCount<T>(PagedTable<T> rows, int count)
        where T : unmanaged => rows.GetType().GetProperty(nameof(rows.Count))!.SetValue(rows, count);

    private static void SetHidden(object owner, string name, long value) =>
        owner.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)!.SetValue(owner, value);

    private static T Hidden<T>(object owner, string name) =>
        (T)owner.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(owner)!;
}
