using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>The reference model's representation of a schedule.</summary>
internal sealed class ModelSchedule(string @namespace, string name, long seq)
{
    // The maximum number of occurrences that one history entry can count. Larger counts are capped at this value.
    private const int MaxCount = 65_535;

    public string Namespace { get; } = @namespace;
    public string Name { get; } = name;

    /// <summary>Identifies the schedule: the sequence number of its first definition.</summary>
    public long Seq { get; } = seq;

    public long Revision { get; set; }

    /// <summary>The current definition applies to occurrences after this time.</summary>
    public long DefinedAfterMs { get; set; }

    public required ScheduleSpec Spec { get; set; }

    /// <summary>The definitions that the checker has yet to read, oldest first. An entry may put several.</summary>
    public List<(long AfterMs, ScheduleSpec Spec)> NewDefinitions { get; } = [];
    public required ModelQueue Queue { get; set; }
    public long PlannedUntilMs { get; set; }
    public long PausedUntilMs { get; set; } = long.MinValue;
    public bool IsPaused { get; set; }

    public bool IsPausedBySet { get; set; }

    /// <summary>True if an unfinished delete paused the schedule.</summary>
    public bool IsPausedByDelete { get; set; }

    public string Note { get; set; } = "";
    public bool IsExhausted { get; set; }

    /// <summary>True if it has reached its maximum number of runs.</summary>
    public bool HasReachedRunLimit { get; set; }

    /// <summary>
    /// The range of occurrences fired in the given clock era, and the range fired in the era before it. A new era
    /// starts with each clock rewind or large clock correction.
    /// </summary>
    public (int Era, long FromMs, long ToMs, long BeforeFromMs, long BeforeToMs) Came { get; set; }
    public bool IsGone { get; set; }

    /// <summary>True if this is a backfill that had completed when the clock last advanced.</summary>
    public bool IsDone { get; set; }

    /// <summary>
    /// For a backfill, when its retention ends. There is one time per completion, because a backfill can complete more
    /// than once.
    /// </summary>
    public List<long> SeenUntilMs { get; } = [];
    public int RunsLeft { get; set; }
    public int Failures { get; set; }
    public long QuotaSkips { get; set; }
    public long SucceededMs { get; set; }
    public long FailedMs { get; set; }

    /// <summary>When a run last finished, whatever its outcome; 0 for never.</summary>
    public long FinishedMs { get; set; }

    /// <summary>
    /// The fire time of the first occurrence since the last success or pause. The schedule's lateness is measured from
    /// this time.
    /// </summary>
    public long? ExpectedSinceMs { get; set; }

    /// <summary>The fire time of the occurrence that follows ExpectedSinceMs; 0 if it is not known yet.</summary>
    public long NextExpectedMs { get; set; }

    /// <summary>Due time of the last catch-up run.</summary>
    public long MissedDueMs { get; set; }

    /// <summary>The upcoming occurrences that have already been planned. There are at most two.</summary>
    public List<ModelOccurrence> Armed { get; } = [];

    /// <summary>Occurrences waiting for an earlier run to finish.</summary>
    public List<ModelOccurrence> Waiting { get; } = [];

    /// <summary>Its unfinished runs, oldest first.</summary>
    public SortedList<long, ModelRun> Running { get; } = [];

    /// <summary>All occurrence outcomes, in order. Tests dequeue these and check them against a calendar.</summary>
    public Queue<OccurrenceEntry> Ended { get; } = [];

    /// <summary>The full occurrence history, newest last. Adjacent equal outcomes share an entry.</summary>
    public List<OccurrenceEntry> History { get; } = [];

    public ModelDays Days { get; } = new();

    public bool IsBackfill => Spec.BackfillAfterMs is not null;

    public int ConcurrentMax => Spec.Rules.Overlap == ScheduleOverlap.AllowAll
        ? Limits.MaxLiveRunsPerSchedule
        : Math.Max(1, Spec.Rules.MaxConcurrent);

    public bool HasCapacity => Running.Count < ConcurrentMax;

    /// <summary>Whether the next run cannot start while all of the present runs are unfinished.</summary>
    public bool MakesNextRunWait => HasFixedDelay
        || (!HasCapacity && Spec.Rules.Overlap is not (ScheduleOverlap.CancelOther or ScheduleOverlap.TerminateOther));

    public bool IsBlocked(long nowMs) => !IsPaused && !HasCapacity
        && History is [.., { Outcome: ScheduleOutcome.SkippedOverlap or ScheduleOutcome.DroppedBuffer }]
        && WaitsWithDeadline(Running.Values[0], nowMs);

    public long? LateSinceMs(long nowMs, long steadyMs)
    {
        if (ExpectedSinceMs is null)
        {
            return null;
        }

        // Times before cluster creation are clamped to the creation time.
        var awaitedMs = Math.Max(1, ExpectedSinceMs.Value);
        var minutes = Running.Count + Waiting.Count == 0 ? 5
            : NextExpectedMs == 0 ? 240
            : Math.Clamp((NextExpectedMs - awaitedMs) / 60_000.0, 5, 240);

        // The clock starts again when the oldest run's wait ends, unless a run has died.
        var (run, hasDeadRun) = (Running.Values.FirstOrDefault(), FailedMs > SucceededMs && FailedMs >= awaitedMs);
        var fromMs = hasDeadRun || run is not { IsLive: true, HasStateOrGroups: true } ? awaitedMs
            : WaitsWithDeadline(run, nowMs) ? Math.Max(awaitedMs, nowMs)
            : ((long[])[awaitedMs, run.FirstDueMs, nowMs - steadyMs + run.Suspension?.EndedMs ?? 0]).Max();

        // While a run is in progress, the schedule is not late until that run has taken three times its usual duration.
        var workedSinceMs = run is null ? 0
            : run.State == RunState.Leased ? run.LeasedMs
            : run.IsLive ? 0
            : run.Batch!.RunStartedMs;
        var byDefaultMs = IsBackfill ? long.MaxValue : Math.Max(
            fromMs + (long)Math.Round(minutes * 60_000), workedSinceMs > 0 ? workedSinceMs + (3L * TypicalRunMs) : 0);

        // A custom lateness threshold is rounded up to whole seconds.
        var customMs = fromMs + ((long)Math.Ceiling(Spec.Rules.LateAfterMs / 1_000.0) * 1_000);
        var sinceMs = Spec.Rules.LateAfterMs == 0 ? byDefaultMs
            : hasDeadRun ? Math.Min(byDefaultMs, customMs)
            : customMs;
        return sinceMs > nowMs ? null : sinceMs;
    }

    private static bool WaitsWithDeadline(ModelRun run, long nowMs) => run.Suspension is { HasEnded: false }
        || (run.Saved?.AwaitedGroup?.Children.FindAll(static child => child.IsLive) is { Count: > 0 } children
            && children.TrueForAll(child => child.DueMs > child.SubmittedMs && child.DueMs > nowMs));

    /// <summary>
    /// Records that an occurrence has fired, for lateness tracking. Lateness is measured from the first occurrence
    /// since the last success.
    /// </summary>
    public void Await(long fireTimeMs)
    {
        NextExpectedMs = ExpectedSinceMs is null ? Armed.FirstOrDefault()?.FireTimeMs ?? 0
            : NextExpectedMs == 0 ? fireTimeMs
            : NextExpectedMs;
        ExpectedSinceMs ??= fireTimeMs;
    }

    public long MisfireThresholdMs => Spec.Rules.MisfireThresholdMs == 0 ? 60_000 : Spec.Rules.MisfireThresholdMs;

    public bool NeedsOccurrences =>
        (!IsPaused || IsSettling) && !IsExhausted && CanArm && (!IsBackfill || Waiting.Count == 0);

    public bool HasFixedDelay => Spec.Rules.HasFixedDelay;

    /// <summary>
    /// Whether the calendar moves occurrences. <see cref="PlannedUntilMs"/> then is the last occurrence that
    /// has fired or was skipped.
    /// </summary>
    public bool Moves => Spec.Rules.MovesOccurrences;

    /// <summary>Occurrences that are moved to this time or earlier precede the definition.</summary>
    public long? MovedAfterMs { get; set; }

    /// <summary>True if no put has changed the moved fire times with which the schedule was created.</summary>
    public bool IsFirstDefinition { get; set; }

    /// <summary>The occurrences up to this time belong to the fire times that a put is about to replace.</summary>
    public long? SplitMs { get; set; }

    /// <summary>True if a put during a pause waits for the outcomes of the occurrences up to SplitMs.</summary>
    public bool IsSettling { get; set; }

    /// <summary>The latest fire time that has fired or has an outcome. No put or pause reopens it.</summary>
    public long ProcessedMs { get; set; }

    public bool CanArm =>
        HasFixedDelay ? Armed.Count + Running.Count + Waiting.Count == 0 : Armed.Count < (Moves ? 1 : 2);

    public void NoteFinish(long nowMs)
    {
        FinishedMs = nowMs;
        PlannedUntilMs = HasFixedDelay && !IsPaused ? Math.Max(PlannedUntilMs + 1, nowMs) : PlannedUntilMs;
    }

    /// <summary>
    /// The sorted time ranges of the occurrences that fired before a clock rewind. These occurrences do not fire again.
    /// </summary>
    public List<(long FromMs, long ToMs)> Passed { get; } = [];

    public void Pass(long fromMs, long toMs)
    {
        if (fromMs > toMs)
        {
            return;
        }

        var overlapping = Passed.Where(range => range.FromMs <= toMs && fromMs <= range.ToMs)
            .Append((fromMs, toMs)).ToList();
        Passed.RemoveAll(overlapping.Contains);
        Passed.Add((overlapping.Min(static range => range.Item1), overlapping.Max(static range => range.Item2)));
        Passed.Sort();
        Passed.RemoveRange(Math.Min(8, Passed.Count), Math.Max(0, Passed.Count - 8));
    }

    /// <summary>
    /// After a clock rewind, removes waiting occurrences that are now in the future and will fire again.
    /// </summary>
    public void ForgetWaitingThatComeAgain(long nowMs) => Waiting.RemoveAll(occurrence => !IsBackfill
        && occurrence.FireTimeMs > Math.Max(nowMs, ProcessedMs)
        && !Passed.Exists(range => range.FromMs <= occurrence.FireTimeMs && occurrence.FireTimeMs <= range.ToMs));

    public void WriteDown(ScheduleOutcome outcome, long firstMs, long lastMs, int count, bool isAtLeast, long run)
    {
        Ended.Enqueue(new OccurrenceEntry(outcome, firstMs, lastMs, count, isAtLeast, run));
        if (run == 0 && History.Count > 0 && History[^1].Outcome == outcome)
        {
            var open = History[^1];
            firstMs = Math.Min(open.FirstFireTimeMs, firstMs);
            lastMs = Math.Max(open.LastFireTimeMs, lastMs);
            count += open.Count;
            isAtLeast |= open.IsCountLowerBound;
            History.RemoveAt(History.Count - 1);
        }

        isAtLeast |= count > MaxCount;
        History.Add(new OccurrenceEntry(outcome, firstMs, lastMs, Math.Min(count, MaxCount), isAtLeast, run));
    }

    /// <summary>
    /// Records a run's outcome. A later success overwrites a dead outcome, but a later cancellation does not.
    /// </summary>
    public void NoteEnd(long run, RunState end, int runMs)
    {
        var line = History.FindIndex(line => line.RunSeq == run);
        if (line >= 0 && (History[line].FinalRunState == RunState.None || end != RunState.Cancelled))
        {
            History[line] = History[line] with
            {
                FinalRunState = end,
                RunDurationMs = ModelDays.Rounded(runMs),
            };
        }
    }

    /// <summary>The median duration of recent successful runs.</summary>
    public int TypicalRunMs
    {
        get
        {
            var times = Enumerable.Reverse(History).Take(20)
                .Where(static line => line.FinalRunState == RunState.Succeeded && line.RunDurationMs > 0)
                .Select(static line => line.RunDurationMs).Order().ToList();
            return times.Count == 0 ? 0 : times[(times.Count - 1) / 2];
        }
    }

    /// <summary>When the next run is due if a failing run ends now; null if that run blocks none.</summary>
    public long? NextRunMs(long nowMs) =>
        HasFixedDelay ? nowMs + Spec.Rules.FixedDelayMs
        : IsBackfill || Spec.Rules.Overlap == ScheduleOverlap.AllowAll ? null
        : Armed.FirstOrDefault()?.DueMs;

    public override string ToString() =>
        $"schedule {Name} ({Seq}, revision {Revision}, known {PlannedUntilMs}, armed {string.Join(" ", Armed)}, "
        + $"{Waiting.Count} waiting, {Running.Count} running"
        + $"{(IsPaused ? ", paused" : "")}{(IsExhausted ? ", done" : "")})";
}

/// <summary>A planned occurrence and its run.</summary>
internal sealed record ModelOccurrence(long FireTimeMs, long DueMs, ModelRun Run, bool IsLate)
{
    public int Day => Run.Day;

    /// <summary>The other occurrences that were moved to the same time.</summary>
    public SkippedOccurrences Merged { get; init; }

    /// <summary>The first and last fire time of this occurrence and those merged into it, and its own.</summary>
    public long[] FireTimes => Merged.Count > 0 ? [Merged.FirstMs, Merged.LastMs, FireTimeMs] : [FireTimeMs];

    public override string ToString() => $"{FireTimeMs}@{DueMs}";
}
