using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for undoing a bulk cancellation. The model's runs are too few to reach the cap on retained jobs, or the limit
/// on the jobs that one time advance releases.
/// </summary>
internal sealed class UndoRules(ModelState state, CancelRules cancels)
{
    private const long DayMs = 24 * 3_600_000L;
    private const long GraceMs = 600_000;

    private readonly Dictionary<(string Namespace, string Id), ModelCancellation> _cancellations = [];
    private readonly List<ModelCancellation> _expired = [];

    public ModelCancellation? Find(string space, string id) =>
        _cancellations.GetValueOrDefault((space, id)) is { } found && state.SteadyMs < found.ExpiresMs ? found : null;

    public IEnumerable<(string Namespace, string Id)> Names => _cancellations.Keys;

    public ModelCancellation NoteCancelStep(long number, StartBulkOperation start)
    {
        Expire(each => each.Key == (start.Namespace, start.Id) && each.Value.Number != number);
        _cancellations.TryAdd((start.Namespace, start.Id), new ModelCancellation(number, start.Id));
        var cancellation = _cancellations[(start.Namespace, start.Id)];
        cancellation.ExpiresMs = state.SteadyMs + DayMs;
        return cancellation;
    }

    /// <summary>Returns null if the undo's cancellation has expired.</summary>
    public ModelCancellation? NoteUndoStep(long number, StartBulkOperation start)
    {
        if (Find(start.Namespace, start.Change.CancellationId) is not { } cancellation || cancellation.Number > number)
        {
            return null;
        }

        cancellation.ExpiresMs = Math.Max(cancellation.ExpiresMs, state.SteadyMs + GraceMs);
        return cancellation;
    }

    public void RemoveNamespace(string space) => Expire(each => each.Key.Namespace == space);

    public void Discard(ModelCancellation cancellation) => Expire(each => each.Value.Number == cancellation.Number);

    public void ReleaseExpired()
    {
        Expire(each => each.Value.ExpiresMs <= state.SteadyMs);
        foreach (var (run, _, _) in _expired.SelectMany(static each => each.Runs))
        {
            run.IsUndoable = false;
        }

        _expired.Clear();
    }

    public ResultCode Cancel(ModelCancellation cancellation, ModelRun run, bool isForced, EffectsReader effects)
    {
        var reason = run.State == RunState.Cancelled && state.FeatureLevel >= 3 ? UndoSkipReason.CancelledAgain
            : !run.IsLive ? UndoSkipReason.WasLeased
            : run.Schedule is not null ? UndoSkipReason.ScheduleRun
            : run.Group is not null || run.HasChildren ? UndoSkipReason.InFamily
            : run.Batch is not null ? UndoSkipReason.InBatch
            : run.LeasedMs > 0 || run.History.Count > 0 || !run.Token.IsNone || run.MayHaveStarted
                ? UndoSkipReason.WasLeased
            : run.Saved?.Signals.Count > 0 ? UndoSkipReason.HadSignals
            : run.Dependencies is not null ? UndoSkipReason.HasDependencies
            : state.Waits.IsPinned(run) ? UndoSkipReason.HasDependents
            : state.Keys.WouldReturnKey(run) ? UndoSkipReason.UniqueKeyShared
            : UndoSkipReason.None;
        var dueMs = run.IsPaused ? run.FirstDueMs
            : run.State == RunState.Scheduled ? run.WaitsUntilMs
            : run.WasTouched ? run.ReadyMs
            : Math.Min(Math.Max(run.DueMs, run.SubmittedMs), state.ClockMs);
        var code = cancels.Cancel(run, isForced, effects);
        if (reason == UndoSkipReason.None)
        {
            (run.IsUndoable, run.FirstDueMs) = (true, Math.Min(run.FirstDueMs, dueMs));
            cancellation.Runs.Add((run, dueMs, run.DelayEra));
        }
        else if (code == ResultCode.Done)
        {
            cancellation.CountSkip(reason);
        }

        return code;
    }

    public static void SkipCorruptRun(ModelCancellation cancellation, long seq)
    {
        var next = cancellation.RunsInOrder.FirstOrDefault();
        if (next.Run?.Seq == seq)
        {
            next.Run.WithdrawUndo(UndoSkipReason.Corrupt);
            cancellation.CountSkip(next.Run.WhyNotUndoable);
            cancellation.Runs.Remove(next);
        }
    }

    /// <summary>Returns the number of restored runs, and whether a limit has ended the undo.</summary>
    public (int Restored, bool IsRejected) Restore(ModelCancellation cancellation, ReadOnlySpan<long> seqs)
    {
        var restored = 0;
        foreach (var seq in seqs)
        {
            var next = cancellation.RunsInOrder.FirstOrDefault();
            if (next.Run?.Seq != seq)
            {
                break;
            }

            var reason = !next.Run.IsUndoable ? next.Run.WhyNotUndoable
                : state.Keys.HasLostKey(next.Run) ? UndoSkipReason.UniqueKeyUsed
                : UndoSkipReason.None;
            if (reason != UndoSkipReason.None)
            {
                cancellation.CountSkip(reason);
            }
            else if (!TryRestore(next.Run, next.DueMs, next.DelayEra))
            {
                return (restored, true);
            }

            restored += reason == UndoSkipReason.None ? 1 : 0;
            next.Run.IsUndoable = false;
            cancellation.Runs.Remove(next);
            if (reason == UndoSkipReason.None)
            {
                state.ExpireIfTooLate(next.Run);
            }
        }

        return (restored, false);
    }

    private bool TryRestore(ModelRun run, long dueMs, int delayEra)
    {
        var space = state.Namespaces[run.Queue.Namespace];
        if (space.UsageOf(state).Jobs >= space.Limits.Jobs
            || (run.Queue.IsDeleted ? space.FindOrRecreate(run.Queue) : run.Queue) is not { } queue)
        {
            return false;
        }

        ModelState.Rehome(run, queue);
        dueMs = delayEra == -1 ? Math.Min(dueMs, state.ClockMs) : dueMs;
        dueMs = queue.Order.AppliesTo(run) ? Math.Min(dueMs + 1, ModelRun.HeldMs - 1) : dueMs;
        var isReady = dueMs <= state.WheelTimeMs;
        run.DelayEra = delayEra == -1 && isReady ? -1 : delayEra == -1 || delayEra == state.Era ? state.Era : 0;
        (run.WasTouched, run.FirstDueMs) = (true, Math.Min(run.FirstDueMs, dueMs));
        state.PutBack(run, dueMs, isReady);
        state.Keys.Take(run);
        return true;
    }

    private void Expire(Func<KeyValuePair<(string Namespace, string Id), ModelCancellation>, bool> hasExpired)
    {
        foreach (var (key, cancellation) in _cancellations.Where(hasExpired).ToArray())
        {
            _cancellations.Remove(key);
            _expired.Add(cancellation);
        }
    }
}
