using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// The reference model's cluster state, kept in dictionaries, and the basic operations that the rules perform on it.
/// </summary>
internal sealed partial class ModelState
{
    private const long MinuteMs = 60_000;

    // Scheduled runs in the order they become ready. The sequence number only breaks ties.
    private readonly SortedSet<(long DueMs, int Rank, long Order, long Seq)> _scheduled = [];
    private readonly PriorityQueue<ModelBlock, long> _deadlines = new();
    private long _order;
    private long _orderOfCommand;

    public bool IsBootstrapped { get; set; }
    public int FeatureLevel { get; set; }

    /// <summary>Whether the current command cancels jobs by their IDs.</summary>
    public bool IsCancelById { get; set; }
    public HashKey HashKey { get; set; }
    public long ClockMs { get; set; }
    public long WheelTimeMs { get; set; }
    public long TermStartMs { get; set; }

    /// <summary>
    /// The sum of all clock corrections. It is subtracted from the clock so that corrections do not count toward record
    /// retention.
    /// </summary>
    public long SteppedMs { get; set; }

    /// <summary>The clock, excluding corrections.</summary>
    public long SteadyMs => ClockMs - SteppedMs;

    /// <summary>The note of the maintenance pause; null if there is no such pause.</summary>
    public string? MaintenanceNote { get; set; }

    /// <summary>The number of times the clock was rewound.</summary>
    public int Rewinds { get; set; }

    /// <summary>
    /// The clock era. Incremented by every rewind and every clock correction of more than ten minutes.
    /// </summary>
    public int Era { get; set; } = 1;

    /// <summary>The longest retention period that any queue has had.</summary>
    public int LongestHistoryHours { get; set; } = 14 * 24;

    public long LastSeq { get; set; }
    public FencingToken LastToken { get; set; }
    public long LastOutcome { get; set; }

    /// <summary>
    /// The number of timers ever added to the timing wheel. It gives an upper bound on the work that one log entry can
    /// require.
    /// </summary>
    public long EntriesMade { get; private set; }

    public Dictionary<string, ModelNamespace> Namespaces { get; } = [];
    public Dictionary<long, ModelRun> Runs { get; } = [];
    public Dictionary<(string Namespace, string Name), ModelSchedule> Schedules { get; } = [];

    public ModelChanges Changes { get; } = new();

    /// <summary>All time zone data ever installed, with its version.</summary>
    public List<(string Version, string Data)> Zones { get; } = [];

    /// <summary>
    /// A partly uploaded time zone data set: its hash, when the last part arrived, and the parts received so far.
    /// </summary>
    public (ulong Hash, long AtMs, string Data) ZoneParts { get; set; } = (0, 0, "");

    /// <summary>Schedules removed in this log entry.</summary>
    public List<ModelSchedule> GoneSchedules { get; } = [];

    /// <summary>Waiting runs with a start deadline.</summary>
    public HashSet<ModelRun> Hurried { get; } = [];

    public Dictionary<uint, ModelSession> Sessions { get; } = [];

    /// <summary>The ID of every session that was ever opened.</summary>
    public Dictionary<uint, SessionId> SessionIds { get; } = [];

    /// <summary>
    /// True once any attempt has failed. Before that, the engine must not skip a ready run when granting leases.
    /// </summary>
    public bool HasFailures { get; set; }

    public Dictionary<FencingToken, ModelBlock> Blocks { get; } = [];

    /// <summary>All blocks of leases ever granted, oldest first.</summary>
    public List<ModelBlock> BlocksInOrder { get; } = [];

    public ModelKeys Keys { get; } = new();

    /// <summary>Maps each pending follow-up job to the sequence number of the outcome that triggered it.</summary>
    public Dictionary<(long Seq, FollowUpKind Kind), long> Owed { get; } = [];

    public List<ModelBatch> Batches { get; } = [];

    /// <summary>Follow-ups of batches that became due in this log entry.</summary>
    public List<FollowUp> NewlyOwedByBatches { get; } = [];

    /// <summary>Follow-up jobs that became due in this log entry.</summary>
    public List<(ModelRun Run, FollowUpKind Kind)> NewlyOwed { get; } = [];

    /// <summary>Whether a job in one of these queues has a pending follow-up.</summary>
    public bool IsOwed(Func<ModelQueue, bool> isOf) =>
        Owed.Keys.Any(owed => Runs.TryGetValue(owed.Seq, out var run) && isOf(run.Queue))
        || NewlyOwed.Any(owed => IsStillOwed(owed.Run, owed.Kind) && isOf(owed.Run.Queue));

    /// <summary>Whether the run is still in the state that triggers this kind of follow-up.</summary>
    public static bool IsStillOwed(ModelRun run, FollowUpKind kind) => !run.IsErased
        && (kind == FollowUpKind.OnSuccess
            ? run.State == RunState.Succeeded
            : run.State is RunState.Dead or RunState.Unknown);

    /// <summary>
    /// The attempt records that this log entry changed, either because a lease ended without finishing its run or
    /// because an error was reported after the lease had ended.
    /// </summary>
    public List<AttemptRecord> ChangedAttempts { get; } = [];

    /// <summary>
    /// Runs that finished in this command. The engine may assign their outcome sequence numbers in a different order.
    /// </summary>
    public List<ModelRun> Finished { get; } = [];

    /// <summary>Runs whose state has changed in this log entry.</summary>
    public List<ModelRun> Changed { get; } = [];

    public long? EarliestDueMs =>
        _scheduled.Count == 0 || _scheduled.Min.DueMs == ModelRun.HeldMs ? null : _scheduled.Min.DueMs;

    public IEnumerable<ModelQueue> Queues => Namespaces.Values.SelectMany(space => space.Queues.Values);

    /// <summary>True if the run can still be found by its ID or by an ack.</summary>
    public bool Exists(ModelRun run) =>
        run.IsLive || run.IsBlocking || (ClockMs - SteppedMs < ExpiresMs(run) && !IsBelowFloors(run));

    /// <summary>The run that currently has this lease; null if the lease has ended or never existed.</summary>
    public ModelRun? FindLeased(LeaseRef lease) =>
        Runs.GetValueOrDefault(lease.Seq) is { State: RunState.Leased } run
        && (run.Token, run.Holder) == (lease.Token, lease.Session)
            ? run
            : null;

    public static long ExpiresMs(ModelRun run) =>
        run.EndedMs + (long)TimeSpan.FromHours(run.KeptHours).TotalMilliseconds;

    public void BeginCommand(Command command)
    {
        (_orderOfCommand, CheckedSeq) = (++_order, command.Restrictions.MaxAuthorizedSeq ?? long.MaxValue);
        LacksCommandRole = command.Restrictions.LacksCommandRole;
    }

    /// <summary>The current command does not apply to jobs, batches and revisions with a higher number.</summary>
    public long CheckedSeq { get; private set; }

    /// <summary>Schedules a run for the given time.</summary>
    public void Schedule(ModelRun run, long untilMs)
    {
        var isNew = run.State == RunState.None;
        Enter(run, RunState.Scheduled);
        run.Order = PlaceOf(isNew);
        run.IsAligned = isNew && run.IsPlain && untilMs % MinuteMs == 0;
        run.WaitsUntilMs = untilMs;
        run.TakePlace(untilMs);
        _scheduled.Add(Waiting(run));
        EntriesMade++;
    }

    public void MakeReady(ModelRun run, long readyMs, bool isReturned = false)
    {
        if (MustHoldBack(run))
        {
            HoldBack(run);
            return;
        }

        var isNew = run.State == RunState.None;
        Enter(run, RunState.Ready);
        run.Order = PlaceOf(isNew);
        run.ReadyMs = readyMs;
        run.TakePlace(readyMs);
        run.Queue.AddReady(run, isReturned, FeatureLevel);
        EntriesMade++;
    }

    /// <summary>Restores a cancelled run. Unlike requeued runs, the runs of one command keep their order.</summary>
    public void PutBack(ModelRun run, long dueMs, bool isReady)
    {
        _orderOfCommand = ++_order;
        if (isReady)
        {
            MakeReady(run, dueMs);
        }
        else
        {
            Schedule(run, dueMs);
        }
    }

    /// <summary>Moves a finished run to another queue because its queue was deleted.</summary>
    public static void Rehome(ModelRun run, ModelQueue queue)
    {
        run.Queue.AddCount(run.State, -1);
        queue.AddCount(run.State, 1);
        run.Queue = queue;
    }

    /// <summary>Moves a waiting run to another queue.</summary>
    public void Move(ModelRun run, ModelQueue queue)
    {
        var (was, mayBeReady) = (run.State, run.MayBeReady);
        if (!run.WasTouched && was == RunState.Ready)
        {
            // Clamp to the current time, because the recorded times may predate a clock rewind.
            run.ReadyMs = run.FirstDueMs = Math.Min(Math.Max(run.DueMs, run.SubmittedMs), ClockMs);
        }

        run.WasTouched = true;
        Leave(run);
        if (queue != run.Queue)
        {
            run.Queue.Order.Remove(run);
        }

        run.State = RunState.None;
        run.Queue = queue;
        Enter(run, was);
        run.Order = _orderOfCommand;
        run.TakePlace(was == RunState.Ready ? run.ReadyMs : run.WaitsUntilMs);
        EntriesMade++;
        if (was == RunState.Ready)
        {
            queue.AddReady(run, isReturned: false);
            if (MustHoldBack(run))
            {
                HoldBack(run);
            }

            return;
        }

        run.IsAligned = false;
        run.MayBeReady = mayBeReady;
        _scheduled.Add(Waiting(run));
    }

    /// <summary>Makes all runs ready that are due at or before the given time.</summary>
    public void Fire(long toMs)
    {
        while (_scheduled.Count > 0 && _scheduled.Min.DueMs <= toMs)
        {
            var run = Runs[_scheduled.Min.Seq];
            var isLoose = run.MayBeReady;
            var dueMs = run.WaitsUntilMs;
            if (MustHoldBack(run))
            {
                HoldBack(run);
                continue;
            }

            Enter(run, RunState.Ready);
            run.ReadyMs = dueMs;
            if (isLoose)
            {
                run.Queue.AddLoose(run);
            }
            else
            {
                run.Queue.AddReady(run, isReturned: false);
            }
        }

        foreach (var queue in Queues)
        {
            queue.SettleLoose();
        }
    }

    /// <summary>
    /// Records that the timing wheel stopped at this time, so only some of the runs due then may have fired.
    /// </summary>
    public void FireInPart(long atMs)
    {
        foreach (var waiting in _scheduled.GetViewBetween((atMs, 0, 0, 0), (atMs + 1, 0, 0, 0)))
        {
            var run = Runs[waiting.Seq];
            run.MayBeReady = true;
            run.ReadyMs = atMs;
            Changed.Add(run);
        }
    }

    /// <summary>
    /// Marks a run as ready once the engine treats it as ready. Until then, the model cannot tell whether it is.
    /// </summary>
    public void AdoptAsReady(ModelRun run)
    {
        var readyMs = run.WaitsUntilMs;
        Enter(run, RunState.Ready);
        run.ReadyMs = readyMs;
        run.Queue.AddLoose(run);
    }

    public void Lease(ModelRun run, ModelSession session, FencingToken token)
    {
        Enter(run, RunState.Leased);
        run.Queue.Work.Note(ModelWork.Started, ClockMs, Math.Max(0, ClockMs - run.ReadyMs));
        run.Attempts++;
        run.Token = token;
        run.AckType = AckType.None;
        run.LeasedMs = ClockMs;
        run.Session = session;
        run.Holder = session.Number;
        run.WasTouched = true;
        run.MayHaveRunTwice |= run.HasLostLease;
        session.Leased.Add(run);
    }

    public void ExpireIfTooLate(ModelRun run)
    {
        if (run.IsLive && run.IsTooLateToStart(ClockMs))
        {
            Finish(run, RunState.Expired);
        }
    }

    public void Finish(
        ModelRun run, RunState state, AttemptOutcome end = AttemptOutcome.None, ReadOnlyMemory<byte> detail = default,
        bool isDeleted = false, ModelRun? replacedBy = null, int runMs = 0)
    {
        var isFromLease = run is { State: RunState.Leased, HasLeftSchedule: false, Owner.IsGone: false };
        run.RunMs = runMs > 0 ? runMs
            : isFromLease ? (int)Math.Clamp(ClockMs - run.LeasedMs, 1, int.MaxValue)
            : run.IsLive ? 0 : run.RunMs;

        var opened = BatchOpenedBy(run);
        if (opened is not null)
        {
            (opened.IsClosed, opened.IsDone, opened.RunStartedMs) = (true, false, ClockMs - run.RunMs);
        }
        else if (!run.IsLive && state == RunState.Cancelled && (IsCancelById || FeatureLevel < 3))
        {
            run.Batch?.Dismissed.Add(run);
        }

        // A pending on-dead job belongs to the replaced outcome. One that was submitted is not submitted again.
        var mayOweOnDead = Owed.Remove((run.Seq, FollowUpKind.OnDead))
            || NewlyOwed.Contains((run, FollowUpKind.OnDead)) || run.IsLive;
        run.Batch?.AwaitsFollowUpOf.Remove(run);
        var isFailure = run.IsLive && state is RunState.Dead or RunState.Unknown;
        run.Queue.ConsecutiveFailures += isFailure ? 1 : 0;
        run.Queue.ConsecutiveFailures = state == RunState.Succeeded ? 0 : run.Queue.ConsecutiveFailures;
        NoteWork(run.Queue, state, isFailure);
        var successHours = run is { HasLeftSchedule: false, Owner: { IsGone: false, SucceededMs: > 0 and var lastMs } }
            ? (int)((ClockMs - lastMs) / TimeSpan.FromMinutes(20).TotalMilliseconds) + 1
            : 0;
        run.IsUnlistedOrphan = FeatureLevel < FeatureLevels.Version1 && Orphans.Contains(run);
        Enter(run, state);
        (run.FinishedMs, run.EndedMs) = (ClockMs, ClockMs - SteppedMs);
        run.Queue.KeepUntil(SteadyMs + (long)TimeSpan.FromHours(LongestHistoryHours).TotalMilliseconds);
        (run.HasFailed, run.IsDeleted) = (false, isDeleted);
        var failed = run.Queue.History.FailedHours is > 0 and var hours ? hours : 14 * 24;
        run.KeptHours = isDeleted ? 1 : state == RunState.Succeeded
            ? Math.Max(
                run.Queue.History.SucceededHours is > 0 and var succeeded ? succeeded : 24,
                Math.Min(failed, successHours))
            : failed;
        (run.End, run.Detail, run.ReplacedBy) = (end, detail, replacedBy?.Seq ?? 0);
        Finished.Add(run);
        NoteFinishForWaits(run);
        if (run.Queue.IsNamespaceDeleted || opened is not null)
        {
            // No follow-up job is due: the namespace has been deleted, or the follow-up belongs to the run's batch.
        }
        else if (!run.Spec.Spec.OnSuccess.IsEmpty && state == RunState.Succeeded)
        {
            NewlyOwed.Add((run, FollowUpKind.OnSuccess));
            run.Batch?.AwaitsFollowUpOf.Add(run);
        }
        else if (mayOweOnDead && !run.Spec.Spec.OnDead.IsEmpty && state is RunState.Dead or RunState.Unknown)
        {
            NewlyOwed.Add((run, FollowUpKind.OnDead));
            run.Batch?.AwaitsFollowUpOf.Add(run);
        }

        if (run.Batch is { } batch)
        {
            batch.Outcomes.Add((ExpiresMs(run), state is RunState.Dead or RunState.Unknown));
            NoteProgress(batch, run);
        }

        if (Keys.End(run) is { } held)
        {
            LetGo(held);
        }
    }

    // Failures are listed by time, so after a rewind a new failure takes the time of the latest one that is listed.
    private long FailureTimeOf(ModelRun run) => Rewinds == 0
        ? ClockMs
        : Runs.Values.Where(other => other != run && other is { IsLive: true, HasFailed: true })
            .Select(static other => other.FailedMs).Append(ClockMs).Max();

    /// <summary>Whether a lease that ended like this was lost, so that the next lease may repeat its work.</summary>
    public bool IsLost(AttemptOutcome end) => end is AttemptOutcome.WorkerLost or AttemptOutcome.TimedOut
        || (end == AttemptOutcome.WorkerLostBeforeStart && FeatureLevel >= 2);

    /// <summary>Ends a lease without finishing its run.</summary>
    public void EndAttempt(ModelRun run, AttemptOutcome end, ReadOnlyMemory<byte> error, bool usesAttempt = false)
    {
        AttemptOutcome[] failures = [AttemptOutcome.Failed, AttemptOutcome.WorkerLost, AttemptOutcome.TimedOut];
        failures = usesAttempt ? [.. failures, AttemptOutcome.RateLimited] : failures;
        run.Queue.ConsecutiveFailures += failures.Contains(end) ? 1 : 0;
        if (failures.Contains(end))
        {
            run.Queue.Work.Note(ModelWork.Failed, ClockMs);
        }

        HasFailures |= failures.Contains(end);
        run.HasFailed = failures.Contains(end)
            || (run.HasFailed
                && end is not (AttemptOutcome.Snoozed or AttemptOutcome.RateLimited or AttemptOutcome.Suspended));
        run.HasLostLease |= IsLost(end);
        run.Vanishes += end == AttemptOutcome.WorkerLost ? 1 : 0;
        run.FailedMs = failures.Contains(end) ? FailureTimeOf(run) : run.FailedMs;
        Remember(run, new AttemptRecord
        {
            Token = run.Token,
            RunSeq = run.Seq,
            LeasedMs = run.LeasedMs,
            EndedMs = ClockMs,
            Outcome = end,
            Session = run.Holder,
            PreviousToken = run.History.LastOrDefault().Token,
            ErrorMessage = error,
        });
    }

    /// <summary>Copies the last lease to the attempt history before the run's outcome is replaced.</summary>
    public void KeepLastLease(ModelRun run)
    {
        if (run.Token.IsNone || run.Token == run.History.LastOrDefault().Token)
        {
            return;
        }

        Remember(run, new AttemptRecord
        {
            Token = run.Token,
            RunSeq = run.Seq,
            LeasedMs = run.LeasedMs,
            EndedMs = run.FinishedMs,
            Outcome = run.End == AttemptOutcome.None ? AttemptOutcome.Failed : run.End,
            Session = run.Holder,
            PreviousToken = run.History.LastOrDefault().Token,
            ErrorMessage = run.Detail,
        });
    }

    /// <summary>Cancels a leased run without waiting for its handler.</summary>
    public void CancelLeased(ModelRun run)
    {
        if (FeatureLevel >= 3)
        {
            Remember(run, new AttemptRecord
            {
                Token = run.Token,
                RunSeq = run.Seq,
                LeasedMs = run.LeasedMs,
                EndedMs = ClockMs,
                Outcome = AttemptOutcome.Cancelled,
                Session = run.Holder,
                PreviousToken = run.History.LastOrDefault().Token,
            });
        }

        (run.Token, run.AckType) = (FencingToken.None, AckType.None);
        Finish(run, RunState.Cancelled);
    }

    public void Remember(ModelRun run, AttemptRecord attempt)
    {
        run.History.RemoveAll(known => known.Token == attempt.Token);
        run.History.Add(attempt);
        ChangedAttempts.Add(attempt);
    }

    /// <summary>Schedules a deadline check for a block of leases, unless all of its leases have ended.</summary>
    public void Watch(ModelBlock block)
    {
        if (block.IsKnown)
        {
            _deadlines.Enqueue(block, block.DeadlineMs);
        }
    }

    /// <summary>Postpones the deadlines of all leases.</summary>
    public void PutOffDeadlines(long byMs)
    {
        ModelBlock[] blocks = [.. _deadlines.UnorderedItems.Select(static item => item.Element)];
        _deadlines.Clear();
        foreach (var block in blocks)
        {
            block.FirstDeadlineMs += byMs;
            block.DeadlineMs += byMs;
            Watch(block);
        }
    }

    /// <summary>Removes and returns the overdue lease blocks, in grant order.</summary>
    public List<ModelBlock> TakeOverdue(long nowMs)
    {
        var overdue = new List<ModelBlock>();
        while (_deadlines.TryPeek(out var block, out var deadlineMs) && deadlineMs <= nowMs)
        {
            overdue.Add(_deadlines.Dequeue());
        }

        overdue.Sort((one, other) => one.FirstToken.CompareTo(other.FirstToken));
        return overdue;
    }

    // Returns a run's position among runs with the same due time. New jobs keep their submit order. Runs requeued by
    // the same command share a position, because their order is unspecified.
    private long PlaceOf(bool isNew) => isNew ? ++_order : _orderOfCommand;

    private static (long DueMs, int Rank, long Order, long Seq) Waiting(ModelRun run) =>
        (run.WaitsUntilMs, run.IsAligned ? 0 : 1, run.Order, run.Seq);

    private void Enter(ModelRun run, RunState state)
    {
        Leave(run);
        Changed.Add(run);
        run.State = state;

        // A suspended run that becomes ready has reached its timeout.
        Waits.End(state == RunState.Ready ? run.Suspension : null, SteadyMs);
        run.Queue.AddCount(state, 1);
        run.Queue.Order.NoteState(run, _orderOfCommand);
        Follow(run);
        if (run.Spec.Spec.StartDeadlineMs > 0)
        {
            _ = run.IsWaiting ? Hurried.Add(run) : Hurried.Remove(run);
        }
    }

    private void NoteWork(ModelQueue queue, RunState state, bool isFailure)
    {
        string[] work = state == RunState.Succeeded ? [ModelWork.Succeeded]
            : state == RunState.Expired ? [ModelWork.Expired]
            : isFailure ? [ModelWork.Failed, ModelWork.Dead]
            : [];
        foreach (var what in work)
        {
            queue.Work.Note(what, ClockMs);
        }
    }

    // Updates a run's schedule after the run's state has changed. This maintains the schedule's list of unfinished runs
    // and its count of consecutive dead runs, which can pause the schedule.
    private void Follow(ModelRun run)
    {
        if (UpdateOwner(run) is not { } schedule)
        {
            return;
        }

        if (run.HasLeftSchedule)
        {
            run.HasLeftSchedule = run.IsLive;
            return;
        }

        if (run.IsLive)
        {
            schedule.Running[run.Seq] = run;
            if (schedule.HasFixedDelay)
            {
                ScheduleTransitions.Disarm(schedule, ClockMs);
            }

            return;
        }

        var batch = BatchOpenedBy(run);
        if (batch is { IsQuiet: false })
        {
            // The batch still has unfinished jobs, so the schedule keeps listing the run as running.
            run.HasEndedForSchedule |= schedule.Running.ContainsKey(run.Seq);
            return;
        }

        var isCorrected = !schedule.Running.Remove(run.Seq);
        if (!isCorrected)
        {
            schedule.NoteFinish(ClockMs);
            batch?.RunMs = (int)Math.Clamp(ClockMs - batch.RunStartedMs, 0, int.MaxValue);
        }

        var (end, runMs) = batch is null ? (run.State, run.RunMs) : (batch.RunOutcome, batch.RunMs);
        if (isCorrected && (!run.HasEndedForSchedule || end == batch?.Recorded))
        {
            return;
        }

        batch?.Recorded = end;
        run.HasEndedForSchedule = true;
        schedule.NoteEnd(run.Seq, end, runMs);
        schedule.Days.Add(run.Day, ModelDays.OutcomeOf(end), runs: 0, runMs);
        run.Day = 0;
        if (end == RunState.Succeeded)
        {
            schedule.SucceededMs = ClockMs;
            schedule.ExpectedSinceMs = null;
            schedule.Failures = 0;
        }
        else if (!isCorrected && end is RunState.Dead or RunState.Unknown)
        {
            schedule.FailedMs = ClockMs;
            schedule.Failures++;
            if (schedule.Failures == schedule.Spec.Rules.PauseAfterFailures && !schedule.IsPaused)
            {
                ScheduleTransitions.Pause(schedule, ClockMs);
                WriteDown(schedule, ended: 0);
            }
        }
    }

    /// <summary>
    /// Records in the change history that a schedule was paused, resumed or deleted. Each change takes a number from
    /// the same sequence as runs. Changes to backfills are not recorded.
    /// </summary>
    /// <param name="schedule">The schedule that was changed.</param>
    /// <param name="ended">The revision that was deleted; 0 for none.</param>
    public void WriteDown(ModelSchedule schedule, long ended)
    {
        if (!schedule.IsBackfill)
        {
            Changes.Add(Namespaces[schedule.Namespace], schedule, ++LastSeq, ended, ClockMs - SteppedMs);
        }
    }

    private void Leave(ModelRun run)
    {
        switch (run.State)
        {
            case RunState.Scheduled:
                _scheduled.Remove(Waiting(run));
                break;
            case RunState.Ready:
                run.Queue.RemoveReady(run);
                break;
            case RunState.Leased:
                run.Session!.Leased.Remove(run);
                run.Session = null;
                run.Block = null;
                run.IsCancelling = false;
                break;
        }

        run.MayBeReady = false;
        if (run.State != RunState.None)
        {
            run.Queue.AddCount(run.State, -1);
        }
    }

    private bool IsBelowFloors(ModelRun run)
    {
        var isPushedOut = run.NumberInQueue <= run.Queue.LastOutcome - Limits.MaxOutcomesPerQueue
            || run.NumberInCluster <= LastOutcome - Limits.MaxOutcomesPerCluster;
        return isPushedOut && run.NumberInQueue != long.MaxValue
            && ClockMs - SteppedMs >= run.EndedMs + (long)TimeSpan.FromHours(1).TotalMilliseconds;
    }
}
