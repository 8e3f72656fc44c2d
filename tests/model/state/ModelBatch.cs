using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>A batch with all its jobs.</summary>
internal sealed class ModelBatch(string space, string name, OpenBatch open, long number)
{
    private static readonly TimeSpan SuccessKept = TimeSpan.FromDays(1);
    private static readonly TimeSpan FailureKept = TimeSpan.FromDays(14);

    public string Namespace => space;
    public string Name => name;
    public long Number => number;
    public ulong ContentHash => open.Batch.ContentHash;
    public HashSet<ModelRun> Members { get; } = [];

    /// <summary>The jobs of the batch that were cancelled while in the dead or unknown state.</summary>
    public HashSet<ModelRun> Dismissed { get; } = [];

    /// <summary>The batch's jobs that still have a pending follow-up.</summary>
    public HashSet<ModelRun> AwaitsFollowUpOf { get; } = [];

    public int Rejected { get; set; }

    /// <summary>The schedule run that opened the batch and is its first job.</summary>
    public ModelRun? Run { get; init; }

    /// <summary>When the last attempt of the run that opened the batch started.</summary>
    public long RunStartedMs { get; set; }

    /// <summary>The time from the start of the schedule run until the batch first had no unfinished jobs.</summary>
    public int RunMs { get; set; }

    /// <summary>The batch's outcome as last recorded in its schedule's history.</summary>
    public RunState Recorded { get; set; }

    public bool IsClosed { get; set; }
    public bool IsCancelled { get; set; }
    public bool IsDone { get; set; }
    public bool IsAccepted { get; set; }
    public long EndedMs { get; set; }

    /// <summary>For each finished job: when its outcome expires, and whether it was dead or unknown.</summary>
    public List<(long ExpiresMs, bool IsDead)> Outcomes { get; } = [];

    /// <summary>The follow-ups that have not been triggered yet.</summary>
    public HashSet<FollowUpKind> Wants { get; } =
    [
        .. open.Batch.Spec.OnDead.IsEmpty ? [] : (FollowUpKind[])[FollowUpKind.OnBatchEnd],
        .. open.Batch.Spec.OnSuccess.IsEmpty ? [] : (FollowUpKind[])[FollowUpKind.OnBatchSuccess],
    ];

    public bool IsOver => IsDone || IsCancelled;

    /// <summary>
    /// True if all jobs have finished and no follow-up is pending. A run that is still being submitted has no state and
    /// counts as unfinished.
    /// </summary>
    public bool IsQuiet => AwaitsFollowUpOf.Count == 0 && Members.All(static run => run.State > RunState.Leased);

    public bool AcceptsJobs => !IsCancelled && !(IsDone && IsQuiet);

    public bool HasDead => Members.Any(static run => run.State is RunState.Dead or RunState.Unknown);

    public bool HasFailed
    {
        get
        {
            var allowed = Members.All(
                run => run.State is <= RunState.Leased or RunState.Succeeded || Dismissed.Contains(run));
            var work = Members.Where(run => run != Run && run.Spec.SourceFollowUp is null).ToArray();
            var didNothing = IsClosed && IsQuiet && work.Length > 0 && work.All(Dismissed.Contains);
            return !IsCancelled && !IsAccepted && (!allowed || Rejected > 0 || didNothing);
        }
    }

    /// <summary>
    /// The combined outcome of the schedule run and its batch, as recorded in the schedule's history.
    /// </summary>
    public RunState RunOutcome => Run!.State switch
    {
        RunState.Dead or RunState.Unknown => Run.State,
        _ when IsCancelled => HasDead ? RunState.Dead : RunState.Cancelled,
        RunState.Succeeded => HasFailed ? RunState.Dead : RunState.Succeeded,
        _ => HasDead ? RunState.Dead : Run.State,
    };

    public WaitTarget AsTarget => new(number, IsBatch: true);

    public TargetStatus Status =>
        !IsOver || !IsQuiet ? TargetStatus.Pending
        : IsCancelled || Run is { State: RunState.Cancelled } ? TargetStatus.Cancelled
        : Run is { State: RunState.Expired } ? TargetStatus.Expired
        : HasFailed || Run is { State: not RunState.Succeeded } ? TargetStatus.Failed
        : TargetStatus.Succeeded;

    /// <summary>The status that was last reported to the batch's waiters.</summary>
    public TargetStatus ReportedStatus { get; set; } = TargetStatus.Pending;

    public int BytesOf(FollowUpKind kind) =>
        (kind == FollowUpKind.OnBatchEnd ? open.Batch.Spec.OnDead : open.Batch.Spec.OnSuccess).Length;

    public bool HasExpired(long steadyMs) => IsOver && IsQuiet && !Members.Any(static run => run.IsBlocking)
        && steadyMs >= EndedMs + (long)(HasFailed ? FailureKept : SuccessKept).TotalMilliseconds
        && Outcomes.All(outcome => steadyMs >= outcome.ExpiresMs || (outcome.IsDead && !HasDead));
}
