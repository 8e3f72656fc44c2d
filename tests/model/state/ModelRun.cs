using System.Text;
using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>The reference model's representation of a run.</summary>
internal sealed class ModelRun
{
    /// <summary>Sentinel due time for a run that is blocked by another run. It is later than any valid time.</summary>
    public const long HeldMs = (1L << 40) - 1;

    private int? _sizeClass;
    private string? _key;
    private readonly HashSet<(ModelQueue Queue, long Ms)> _places = [];

    public required long Seq { get; init; }

    /// <summary>The current queue. It differs from the first queue if the run was moved.</summary>
    public required ModelQueue Queue { get; set; }

    /// <summary>The queue that the run was submitted to, as stored in its job record.</summary>
    public required ModelQueue FirstQueue { get; init; }

    /// <summary>The client-supplied ID, or an ID derived from the run's sequence number.</summary>
    public required string Id { get; init; }

    public required bool HasClientId { get; init; }
    public required NewJob Spec { get; init; }

    /// <summary>The schedule that started this run; null if the run was submitted directly.</summary>
    public ModelSchedule? Schedule { get; init; }

    /// <summary>
    /// The schedule that currently owns the run. After a requeue, this may be a newer schedule with the same name as
    /// the one that started the run.
    /// </summary>
    public ModelSchedule? Owner
    {
        get => field ?? Schedule;
        set;
    }

    /// <summary>True if its schedule was deleted while its handler was running.</summary>
    public bool HasLeftSchedule { get; set; }

    /// <summary>
    /// True if the run has finished at least once while its schedule owned it. It stays true if the run is requeued.
    /// </summary>
    public bool HasEndedForSchedule { get; set; }

    /// <summary>Whether the run's own job had finished when its schedule adopted it, together with its batch.</summary>
    public bool HasOutcomeFromBeforeAdoption { get; set; }

    /// <summary>
    /// Whether a schedule that adopts the finished run cannot list it: it finished as an orphan at feature level 1, or
    /// it belonged to a backfill, whose delete is not in the history.
    /// </summary>
    public bool IsUnlistedOrphan { get; set; }

    public long FireTimeMs { get; init; }

    /// <summary>The requested due time, with any delay already converted to an absolute time.</summary>
    public required long DueMs { get; init; }

    public required long SubmittedMs { get; init; }

    /// <summary>When the run was first due. Its age and start deadline are measured from this time.</summary>
    public long FirstDueMs { get; set; }

    /// <summary>How much of the start deadline had passed when the run was submitted.</summary>
    public long LatenessMs { get; set; }

    /// <summary>
    /// For a waiting run with a relative due time, the clock era in which that time was computed. 0 for an absolute due
    /// time; -1 if the run was ready immediately. Each clock rewind or large clock correction starts a new era.
    /// </summary>
    public int DelayEra { get; set; }

    /// <summary>
    /// True if the run was ever leased or changed. Until then, the engine keeps the run's submit and due times only in
    /// its stored job record, not in memory.
    /// </summary>
    public bool WasTouched { get; set; }

    public RunState State { get; set; }
    public bool IsCancelling { get; set; }

    /// <summary>While scheduled: when it becomes ready.</summary>
    public long WaitsUntilMs { get; set; }

    /// <summary>
    /// Whether a scheduled run is a plain job due exactly on the minute. Such runs become ready before others with the
    /// same due time.
    /// </summary>
    public bool IsAligned { get; set; }

    /// <summary>
    /// For a waiting run, its position among the runs with the same due time. Runs that one command returned to the
    /// queue share a position.
    /// </summary>
    public long Order { get; set; }

    /// <summary>
    /// True if the run's position in its queue is ambiguous. If a run is queued twice with the same queue and time, the
    /// engine may use either position.
    /// </summary>
    public bool HasTwin { get; private set; }

    /// <summary>While ready: when it became ready.</summary>
    public long ReadyMs { get; set; }

    /// <summary>
    /// True if the engine is partway through the runs due at the same time as this one. The model counts the run as
    /// scheduled, but the engine may already have made it ready.
    /// </summary>
    public bool MayBeReady { get; set; }

    public int Attempts { get; set; }
    public int FreeReturns { get; set; }
    public int UnsupportedReturns { get; set; }
    public int RateLimitedReturns { get; set; }

    /// <summary>Number of workers that were lost while holding this run.</summary>
    public int Vanishes { get; set; }

    /// <summary>Sequence number of the run that replaced this run; 0 for none.</summary>
    public long ReplacedBy { get; set; }

    /// <summary>True once a handler has started it, or may have.</summary>
    public bool MayHaveStarted { get; set; }

    /// <summary>The last fencing token. It stays valid after lease expiry, but not after revocation.</summary>
    public FencingToken Token { get; set; }

    /// <summary>The type of the first ack that was received for <see cref="Token"/>.</summary>
    public AckType AckType { get; set; }

    /// <summary>While leased: the session that holds it.</summary>
    public ModelSession? Session { get; set; }

    /// <summary>The session of the last lease, even if that lease has ended.</summary>
    public uint Holder { get; set; }

    public ModelBlock? Block { get; set; }

    /// <summary>The batch that the run belongs to.</summary>
    public ModelBatch? Batch { get; set; }

    public ModelWait? Dependencies { get; set; }

    /// <summary>The current or last suspension.</summary>
    public ModelWait? Suspension { get; set; }

    public ModelSavedState? Saved { get; set; }

    /// <summary>What the run had saved when it finished for good, and that time on the steady clock.</summary>
    public (ModelSavedState? Saved, long SteadyMs) AtEnd { get; set; }

    /// <summary>The group of a child, until that group is dropped.</summary>
    public ModelGroup? Group { get; set; }

    /// <summary>Whether an erasure has deleted the run, and so dropped its follow-ups.</summary>
    public bool IsErased { get; set; }

    public bool HasChildren { get; set; }

    /// <summary>The last lease since the run's progress that ended because the cluster rejected children.</summary>
    public (FencingToken Token, long DelayMs)? LastRetry { get; set; }

    public long LeasedMs { get; set; }
    public ReadOnlyMemory<byte> Detail { get; set; }

    /// <summary>The <see cref="Detail"/> of the last outcome, which a parent still sees after a deletion.</summary>
    public ReadOnlyMemory<byte> FinalDetail { get; set; }

    /// <summary>How long the last handler ran, if the worker reported it or the run belongs to a schedule.</summary>
    public int RunMs { get; set; }

    /// <summary>For an unfinished schedule run, the local date of its occurrence; 0 for all other runs.</summary>
    public int Day { get; set; }

    /// <summary>Leases that ended without finishing the run, newest last.</summary>
    public List<AttemptRecord> History { get; } = [];

    /// <summary>True if it is unfinished and its last attempt failed.</summary>
    public bool HasFailed { get; set; }

    /// <summary>When an attempt last failed.</summary>
    public long FailedMs { get; set; }

    /// <summary>True if a lease ended without an ack after its handler had started, or may have.</summary>
    public bool HasLostLease { get; set; }

    /// <summary>True if the run was leased again after a lost lease, so its handler may have run twice.</summary>
    public bool MayHaveRunTwice { get; set; }

    /// <summary>True if the run was deleted. Its record is kept for an hour, without details.</summary>
    public bool IsDeleted { get; set; }

    /// <summary>True while the run is cancelled, and retained for an undo.</summary>
    public bool IsUndoable { get; set; }

    /// <summary>Why <see cref="WithdrawUndo"/> was called.</summary>
    public UndoSkipReason WhyNotUndoable { get; private set; }

    /// <summary>How the run's last lease ended, if the worker did not ack it.</summary>
    public AttemptOutcome End { get; set; }

    public long FinishedMs { get; set; }

    /// <summary>The finish time on the steady clock, which ignores clock steps.</summary>
    public long EndedMs { get; set; }

    /// <summary>How many hours its record is retained after it finishes.</summary>
    public int KeptHours { get; set; }

    public long NumberInQueue { get; set; }
    public long NumberInCluster { get; set; }

    public int Priority => Spec.Spec.Priority;
    public string Key => _key ??= Encoding.UTF8.GetString(Spec.Spec.Key.Span);
    public bool IsLive => State is RunState.Scheduled or RunState.Ready or RunState.Leased;
    public bool IsWaiting => State is RunState.Scheduled or RunState.Ready;

    public WaitTarget AsTarget => new(Seq, IsBatch: false);
    public bool IsWaitingForDependencies => Dependencies is { HasEnded: false };
    public bool HasSavedState => Saved?.LastSave is not null;
    public bool HasSavedInLease => Saved?.LastSave?.Lease.Token == Token;
    public bool HasStateOrGroups => HasSavedState || Saved?.Groups.Count > 0;

    /// <summary>Whether the run is protected from replacement, and from the deletion of its schedule.</summary>
    public bool HasBegun => State == RunState.Leased || (IsLive && IsHalfDone);

    public bool IsHalfDone => HasStateOrGroups && Queue.Space.FeatureLevel >= 3;

    /// <summary>Whether no session may lease the run, because it is about to be removed.</summary>
    public bool IsHeld => Queue.Space.Marks.Values.Any(marks => marks.Contains(Seq))
        || (Queue.Space.FeatureLevel >= 3 && IsGivenUp);

    private bool IsGivenUp => Group?.Stage == GroupStage.Cancelling || Parent is { IsGivenUp: true };

    /// <summary>Null unless the run is a child, and its group still belongs to its parent.</summary>
    public ModelRun? Parent => Group is { IsAttached: true } ? Group.Parent : null;

    /// <summary>The run's ancestors from the root, and then the run.</summary>
    public ModelRun[] Path => Saved?.Path ?? [.. Parent?.Path ?? [], this];

    /// <summary>Whether its parent has moved past it, or an ancestor has moved past its dead parent.</summary>
    public bool IsPassed => Group?.Stage == GroupStage.Passed || Parent is { IsLive: false, IsPassed: true };

    public bool IsBeingCancelled =>
        IsCancelling || Group?.Stage == GroupStage.Cancelling || Parent is { IsBeingCancelled: true };

    /// <summary>True if the run waits only for its dependencies, children, capacity or unique key.</summary>
    public bool IsPaused => State == RunState.Scheduled && WaitsUntilMs == HeldMs;

    /// <summary>
    /// The run's effective policy. Options that the job does not set are taken from its queue's policy, except for the
    /// delivery guarantee.
    /// </summary>
    public RunPolicy Policy
    {
        get
        {
            var asked = Spec.Spec.Policy ?? RunPolicy.Unset;
            var retries = asked.MaxAttempts == 0 ? Queue.Defaults : asked;
            if (Queue.Space.FeatureLevel >= 3)
            {
                retries = (asked is { BackoffMs: 0, Delays.IsEmpty: true } ? Queue.Defaults : asked) with
                {
                    MaxAttempts = retries.MaxAttempts,
                    MaxAgeMs = asked.MaxAgeMs == 0 ? Queue.Defaults.MaxAgeMs : asked.MaxAgeMs,
                };
            }

            var runTimeoutMs = asked.RunTimeoutMs == 0 ? Queue.Defaults.RunTimeoutMs : asked.RunTimeoutMs;
            return retries with { RunTimeoutMs = runTimeoutMs, Delivery = asked.Delivery };
        }
    }

    /// <summary>True if the run has finished without success and blocks its key in an ordered queue.</summary>
    public bool IsBlocking => !IsLive && Queue.Order.HasStarted(this);

    public bool IsAtMostOnce => Spec.Spec.Policy is { Delivery: Delivery.AtMostOnce };

    /// <summary>True while the run's payload must be retained.</summary>
    public bool KeepsPayload => State is RunState.Dead or RunState.Unknown;

    public bool IsPlain => Spec.Spec is { Policy: null, Unique: null, Key.IsEmpty: true, StartDeadlineMs: 0 }
        && Spec.Spec.OnSuccess.IsEmpty && Spec.Spec.OnDead.IsEmpty && Spec.Spec.After.IsEmpty && Schedule is null;

    public bool HasAttemptsLeft =>
        !IsAtMostOnce && Attempts < Policy.MaxAttempts && (Saved?.EarlierFailures ?? 0) + Attempts < 1_000;

    /// <summary>The smallest n for which 2^n is at least the size of the payload.</summary>
    public int SizeClass => _sizeClass ??= Enumerable.Range(0, 32).First(n => 1L << n >= Spec.Spec.VariableFieldBytes);

    public long Bytes => 1L << SizeClass;

    /// <summary>Makes a cancellation final, if it could be undone.</summary>
    public void WithdrawUndo(UndoSkipReason reason) =>
        (IsUndoable, WhyNotUndoable) = (false, IsUndoable ? reason : WhyNotUndoable);

    public ModelGroup? FindGroup(string name) => Saved?.Groups.Find(group => group.Request.Name == name);

    public bool IsSeenAs(RunState state) => state == State || (MayBeReady && state == RunState.Ready);

    /// <summary>True if the run has definitely not started and its start deadline has passed.</summary>
    public bool IsTooLateToStart(long nowMs) => IsWaiting && Attempts == 0 && Token.IsNone && !MayHaveStarted
        && Spec.Spec.StartDeadlineMs > 0 && FirstDueMs + Spec.Spec.StartDeadlineMs - LatenessMs <= nowMs;

    /// <summary>
    /// Records the time (due or ready) at which the run was queued. If it is queued twice with the same queue and time,
    /// its position is ambiguous.
    /// </summary>
    public void TakePlace(long ms) => HasTwin |= !_places.Add((Queue, ms));

    /// <summary>
    /// Marks the run's queue position as unknown, so that the model allows it to be granted in any order. Used, for
    /// example, for schedule runs, because separate scenario tests check their order.
    /// </summary>
    public void StandAnywhere() => HasTwin = true;

    public override string ToString() => $"run {Seq} ({State}, attempt {Attempts}, token {Token})";
}
