using Sched.Engine;

namespace Sched.Tests.Model;

/// <content>Jobs and batches as the targets of waits.</content>
internal sealed partial class ModelState
{
    public ModelWaits Waits { get; } = new();

    /// <summary>True if the run's ID is reserved, and other jobs can wait for the run.</summary>
    public bool IsReserved(ModelRun run) =>
        Exists(run) || run.Batch is not null || Waits.IsPinned(run) || run.IsUndoable;

    /// <summary>Returns the rejection for the first target that cannot be waited for, or Done.</summary>
    public ResultCode CheckTargets(WaitTarget[] targets) =>
        targets.Select(CheckTarget).FirstOrDefault(static code => code != ResultCode.Done, ResultCode.Done);

    public long BytesFor(WaitTarget[] targets) => Waits.BytesFor(targets.Length, JobsAmong(targets));

    /// <summary>Returns a wait for existing targets, with their current statuses.</summary>
    public ModelWait CreateWait(ModelRun run, WaitKind kind, WaitTarget[] targets, long minMs = 0) =>
        new(run, kind, targets, Array.ConvertAll(targets, StatusOf)) { NotBeforeMs = SteadyMs + minMs };

    public void AddWait(ModelWait wait)
    {
        foreach (var job in JobsAmong(wait.Targets))
        {
            job.WithdrawUndo(UndoSkipReason.HasDependents);
        }

        Waits.Add(wait, JobsAmong(wait.Targets.Distinct()), SteadyMs);
    }

    /// <summary>Reports a run's status to its waiters. Call this after it has finished or was requeued.</summary>
    public void ReportStatus(ModelRun run) => Waits.NoteChange(run.AsTarget, StatusOf(run));

    /// <summary>Reports a batch's status to its waiters, if the status has changed.</summary>
    public void ReportStatus(ModelBatch batch)
    {
        if (batch.Status != batch.ReportedStatus)
        {
            batch.ReportedStatus = batch.Status;
            Waits.NoteChange(batch.AsTarget, batch.Status);
        }
    }

    /// <summary>Lets a dependent start. If it is not due yet, it only continues to wait for its due time.</summary>
    /// <param name="run">The dependent.</param>
    /// <param name="actual">Its state in the engine at the end of the entry.</param>
    public void ReleaseDependent(ModelRun run, RunState actual)
    {
        if (!run.IsPaused)
        {
            return;
        }

        if ((run.DelayEra != 0 || run.FirstDueMs <= ClockMs) && PassesThroughWheel(run, actual))
        {
            run.DelayEra = Era;
            Schedule(run, ClockMs);
        }
        else
        {
            LetGo(run);
        }
    }

    /// <summary>
    /// In an ordered queue, a job that is due must pass through the timing wheel if an overdue job of its key is still
    /// there. The engine may also do so whenever the wheel is behind the clock.
    /// </summary>
    public bool PassesThroughWheel(ModelRun run, RunState actual) =>
        run.Queue.Order.AppliesTo(run) && WheelTimeMs < ClockMs
        && (Keys.AwaitedBy(run) is not { } older || WaitsInLine(run, older))
        && (actual == RunState.Scheduled || Runs.Values.Any(other => other.Queue == run.Queue
            && other is { State: RunState.Scheduled, MayBeReady: false } && other.Key == run.Key
            && other.WaitsUntilMs <= ClockMs));

    /// <summary>Begins the end of a log entry. The runs that it makes ready may be granted in any order.</summary>
    public void BeginSettling() => _orderOfCommand = ++_order;

    private void NoteFinishForWaits(ModelRun run)
    {
        ReportStatus(run);
        NoteFinishForFamily(run);
        if (!run.KeepsPayload)
        {
            run.AtEnd = run.Saved is null ? run.AtEnd : (run.Saved, SteadyMs);
            Forget(run);
        }
    }

    private ModelRun[] JobsAmong(IEnumerable<WaitTarget> targets) =>
        [.. targets.Where(static target => !target.IsBatch).Select(target => Runs[target.Seq])];

    private ModelBatch? FindBatch(WaitTarget target) => Batches.Find(batch => batch.Number == target.Seq);

    private ResultCode CheckTarget(WaitTarget target)
    {
        if (!target.IsBatch)
        {
            var isKnown = Runs.TryGetValue(target.Seq, out var run) && run.State != RunState.None && IsReserved(run);
            return isKnown ? ResultCode.Done : ResultCode.TargetNotFound;
        }

        return FindBatch(target) switch
        {
            null => ResultCode.TargetNotFound,
            { IsClosed: false, IsOver: false } => ResultCode.BatchOpen,
            _ => ResultCode.Done,
        };
    }

    private TargetStatus StatusOf(WaitTarget target) =>
        target.IsBatch ? FindBatch(target)!.Status : StatusOf(Runs[target.Seq]);

    private TargetStatus StatusOf(ModelRun run) => run.State switch
    {
        RunState.Dead or RunState.Unknown => Exists(run) ? TargetStatus.Failed : TargetStatus.Gone,
        _ when run.IsDeleted => TargetStatus.Deleted,
        RunState.Succeeded => TargetStatus.Succeeded,
        RunState.Cancelled => TargetStatus.Cancelled,
        RunState.Expired => TargetStatus.Expired,
        _ => TargetStatus.Pending,
    };
}
