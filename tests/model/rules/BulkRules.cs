using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// Rules for bulk operations: each step acts like the single-job commands, but skips runs that were submitted or failed
/// after the operation started. From level 3, a removal or move changes no run until it has marked them all.
/// </summary>
internal sealed class BulkRules(
    ModelState state, ChangeRules changes, CancelRules cancels, UndoRules undo, ErasureRules erasure)
{
    private readonly List<ModelBulk> _changes = [];
    private long _last;

    public void Check(Command command, Result result, EffectsReader effects)
    {
        switch (command)
        {
            case StartBulkOperation start:
                Check(start, result);
                break;
            case BulkStep step:
                Check(step, result, effects);
                break;
            case StopBulkOperation stop:
                var stopped = Find(stop.Namespace, stop.Id);
                Expect.Code(result, stopped is null ? ResultCode.BulkOperationNotFound : ResultCode.Done);
                End(stopped);
                break;
        }
    }

    /// <summary>Starts a bulk operation, ignoring the limits.</summary>
    public void Insist(StartBulkOperation start)
    {
        if (!IsCancelling(start))
        {
            _changes.Add(new ModelBulk(
                ++_last, start, state.ClockMs, state.LastSeq, state.LastOutcome, FencingToken.None));
        }
    }

    /// <summary>Describes a bulk operation's state, so that the audit rules can detect a change.</summary>
    public string Describe(string space, string id) =>
        Find(space, id) is { } change ? $"{change.EndedMs is null}" : "none";

    /// <summary>Removes the finished bulk operations whose retention period has ended.</summary>
    public void Expire()
    {
        _changes.RemoveAll(change => state.ClockMs - change.EndedMs >= Limits.BulkOperationRetentionMs);
        undo.ReleaseExpired();
    }

    /// <summary>The running operations, each with the number of its next step.</summary>
    public IEnumerable<(long Number, StartBulkOperation Start, long NextStep)> Running => _changes
        .Where(static change => change.EndedMs is null)
        .Select(static change => (change.Number, change.Start, change.Steps + 1));

    /// <summary>The runs that an operation has yet to sweep; null while it searches.</summary>
    public long[]? ListUnswept(long number) =>
        _changes.Find(change => change.Number == number) is { IsSweeping: true } bulk ? [.. MarksOf(bulk)] : null;

    /// <summary>Deleting a namespace removes its bulk operations.</summary>
    public void Note(Command command, Result result)
    {
        if (command is DeleteNamespace { Name: var space } && result.Code == ResultCode.Done)
        {
            _changes.RemoveAll(change => change.Start.Namespace == space);
            undo.RemoveNamespace(space);
        }
    }

    private void Check(StartBulkOperation start, Result result)
    {
        Expect.Code(result, Start(start));
        if (result.Code == ResultCode.Done)
        {
            Expect.Number(result.ReturnValue, _last, "The number of the change");
        }
    }

    /// <summary>Starts a bulk operation, or returns the reason for rejecting it.</summary>
    public ResultCode Start(StartBulkOperation start)
    {
        if (!state.Namespaces.TryGetValue(start.Namespace, out var space))
        {
            return ResultCode.NamespaceNotFound;
        }

        if (start.Scope.BatchNumber != 0 && IsCancelling(start))
        {
            return ResultCode.Duplicate;
        }

        if (Find(start.Namespace, start.Id) is { } known)
        {
            var isSame = known.Start with { Filter = default, Total = 0 } == start with { Filter = default, Total = 0 }
                && known.Start.Filter.Span.SequenceEqual(start.Filter.Span);
            return isSame ? ResultCode.Duplicate : ResultCode.BulkOperationIdReused;
        }

        if (undo.Find(start.Namespace, start.Id) is not null)
        {
            return ResultCode.BulkOperationIdReused;
        }

        var namesCancellation = start.Change.Kind is BulkKind.Undo or BulkKind.Discard;
        if (namesCancellation && undo.Find(start.Namespace, start.Change.CancellationId) is null)
        {
            return ResultCode.BulkOperationNotFound;
        }

        _changes.RemoveAll(change => change.Start.Namespace == start.Namespace
            && state.ClockMs - change.EndedMs >= Limits.BulkOperationRetentionMs);
        var cancelsBatch = start.Scope.BatchNumber != 0;
        var running = _changes.Count(change => change.Start.Namespace == start.Namespace && change.EndedMs is null
            && (change.Start.Scope.BatchNumber != 0) == cancelsBatch);
        if (running >= (cancelsBatch ? Limits.MaxRunningBatchCancellations : Limits.MaxRunningBulkOperations))
        {
            space.Marks.Remove(start.Id);
            return ResultCode.TooManyBulkOperations;
        }

        _changes.Add(new ModelBulk(++_last, start, state.ClockMs, state.LastSeq, state.LastOutcome, state.LastToken));
        if (start.Change.Kind == BulkKind.UndoableCancel)
        {
            undo.NoteCancelStep(_last, start);
        }
        else if (namesCancellation && undo.NoteUndoStep(_last, start) is { } cancellation)
        {
            End(_changes.Find(change => change.Number == cancellation.Number));
            if (start.Change.Kind == BulkKind.Discard)
            {
                undo.Discard(cancellation);
                End(_changes[^1]);
            }
        }

        return ResultCode.Done;
    }

    private void Check(BulkStep step, Result result, EffectsReader effects)
    {
        var bulk = _changes.Find(change => change.Number == step.Change && change.EndedMs is null);
        if (bulk is null || step.Step != bulk.Steps + 1)
        {
            Expect.Code(result, ResultCode.StepRejected);
            return;
        }

        Expect.Code(result, ResultCode.Done);
        bulk.Steps++;
        state.LacksCommandRole = bulk.Start.Restrictions.LacksCommandRole;
        var changed = 0;
        var deferred = Array.ConvertAll(result.Items, static item => item.RunSeq);
        if (deferred.Length > 0
            && (state.FeatureLevel < FeatureLevels.Version1 || !step.Runs.AsSpan(1).EndsWith(deferred)))
        {
            throw new ModelMismatchException($"The runs [{string.Join(", ", deferred)}] must not be deferred.");
        }

        if (bulk.Start.Change.Kind == BulkKind.Undo)
        {
            CheckUndoStep(bulk, step.Runs.AsSpan(..^deferred.Length), step.Cursor.Span, result);
            return;
        }

        if (bulk.Start.Change.Kind == BulkKind.Erase)
        {
            CheckErasureStep(bulk, step, deferred.Length, result, effects);
            return;
        }

        var cancellation = bulk.Start.Change.Kind == BulkKind.UndoableCancel
            ? undo.NoteCancelStep(bulk.Number, bulk.Start)
            : null;
        var runs = step.Runs[..^deferred.Length].Select(seq => state.Runs.GetValueOrDefault(seq)).OfType<ModelRun>();
        var (marks, isLast) = (MarksOf(bulk), step.Cursor.IsEmpty && deferred.Length == 0);
        var usesMarks = state.FeatureLevel >= 3 && (IsRemoval(bulk) || bulk.Start.Change.Kind == BulkKind.Move);
        var sweeps = bulk.IsSweeping || (isLast && marks.Count == 0);
        if (usesMarks && !bulk.IsSweeping)
        {
            marks.UnionWith([.. runs.Where(run => IsSelected(bulk, run)).Select(static run => run.Seq)]);
        }

        foreach (var run in runs.Where(run =>
            usesMarks ? sweeps && marks.Remove(run.Seq) && IsStillMeant(bulk, run) : IsSelected(bulk, run)))
        {
            var code = cancellation is null
                ? Change(bulk, run, effects)
                : undo.Cancel(cancellation, run, bulk.Start.Change.IsForced, effects);
            changed += code == ResultCode.Done ? 1 : 0;
        }

        if (bulk.IsSweeping && deferred.Length == 0 && step.Cursor.Length == sizeof(long))
        {
            marks.RemoveWhere(seq => seq <= BitConverter.ToInt64(step.Cursor.Span));
        }

        Expect.Number(result.ReturnValue, changed, "The number of changed runs");
        bulk.IsSweeping |= isLast;
        if (bulk.IsSweeping && marks.Count == 0)
        {
            End(bulk);
            _changes.RemoveAll(change => change == bulk && change.Start.Scope.BatchNumber != 0);
        }
    }

    // A search follows each sweep, and only a search that leaves no marks ends the erasure.
    private void CheckErasureStep(ModelBulk bulk, BulkStep step, int deferred, Result result, EffectsReader effects)
    {
        var (marks, seqs, changed) = (MarksOf(bulk), step.Runs[..^deferred], 0);
        if (bulk.IsSweeping)
        {
            var space = state.Namespaces[bulk.Start.Namespace];
            changed = seqs.Count(seq => marks.Remove(seq) && erasure.Erase(space, seq, effects));
            if (deferred == 0 && step.Cursor.Length == sizeof(long))
            {
                marks.RemoveWhere(seq => seq <= BitConverter.ToInt64(step.Cursor.Span));
            }

            bulk.IsSweeping = marks.Count > 0;
        }
        else
        {
            marks.UnionWith(seqs.Where(seq => seq > 0 && seq <= state.LastSeq));
            var isLast = step.Cursor.IsEmpty && deferred == 0;
            bulk.IsSweeping = isLast && marks.Count > 0;
            End(isLast && marks.Count == 0 ? bulk : null);
        }

        Expect.Number(result.ReturnValue, changed, "The number of erased runs");
    }

    private SortedSet<long> MarksOf(ModelBulk bulk)
    {
        var marks = state.Namespaces[bulk.Start.Namespace].Marks;
        marks.TryAdd(bulk.Start.Id, []);
        return marks[bulk.Start.Id];
    }

    private static bool IsRemoval(ModelBulk bulk) =>
        bulk.Start.Change.Kind is BulkKind.Cancel or BulkKind.UndoableCancel or BulkKind.Delete;

    private static bool IsUnrestrictedCancel(ModelBulk bulk) =>
        bulk.Start is { Change.Kind: BulkKind.Cancel or BulkKind.UndoableCancel, Scope.IsFailedOnly: false };

    // A removal also selects the runs that an undo could restore.
    private bool IsSelected(ModelBulk bulk, ModelRun run) => run.Seq <= bulk.LastSeq && IsInQueue(bulk, run)
        && ((state.FeatureLevel >= 3 && run.IsUndoable && IsRemoval(bulk) && !bulk.Start.Scope.IsFailedOnly
                && Selects(bulk, RunState.Scheduled, RunState.Ready, RunState.Cancelled))
            || (state.Exists(run) && Selects(bulk, run.State) && IsMeant(bulk, run) && !IsChanged(bulk, run)));

    // What the removal of an earlier run has done to a marked run does not save it.
    private bool IsStillMeant(ModelBulk bulk, ModelRun run) => !state.Exists(run)
        ? run.IsUndoable && IsRemoval(bulk)
        : run.State == RunState.Cancelled || (run.KeepsPayload && IsUnrestrictedCancel(bulk))
            || (IsInQueue(bulk, run) && IsMeant(bulk, run)
                && (run.IsWaiting ? Selects(bulk, RunState.Scheduled, RunState.Ready) : Selects(bulk, run.State)));

    private static bool Selects(ModelBulk bulk, params RunState[] states) =>
        bulk.Start.Scope.StateMask == 0 || states.Any(each => (bulk.Start.Scope.StateMask >> (int)each & 1) != 0);

    private static bool IsInQueue(ModelBulk bulk, ModelRun run) =>
        run.Queue.Namespace == bulk.Start.Namespace && !run.Queue.IsNamespaceDeleted
        && (bulk.Start.Scope.QueueName is "" || bulk.Start.Scope.QueueName == run.Queue.Name);

    private static bool IsChanged(ModelBulk bulk, ModelRun run) => bulk.Start.Change switch
    {
        { Kind: BulkKind.Cancel or BulkKind.UndoableCancel, IsForced: false } => run.IsCancelling,
        { Kind: BulkKind.Move, Queue: var queue } => queue == run.Queue.Name,
        _ => false,
    };

    private void CheckUndoStep(ModelBulk bulk, ReadOnlySpan<long> seqs, ReadOnlySpan<byte> cursor, Result result)
    {
        var cancellation = undo.NoteUndoStep(bulk.Number, bulk.Start);
        var isSkip = seqs.IsEmpty && cursor.Length == sizeof(long);
        if (isSkip && cancellation is not null)
        {
            UndoRules.SkipCorruptRun(cancellation, BitConverter.ToInt64(cursor));
        }

        var (restored, isRejected) = cancellation is null ? default : undo.Restore(cancellation, seqs);
        Expect.Number(result.ReturnValue, restored, "The number of restored runs");
        if (isRejected || (seqs.IsEmpty && !isSkip) || cancellation is null or { Runs.Count: 0 })
        {
            End(bulk);
        }
    }

    // Returns whether an equivalent batch cancellation is already running. Removes an earlier one if it has ended or if
    // a forced cancellation supersedes it.
    private bool IsCancelling(StartBulkOperation start)
    {
        var known = Find(start.Namespace, start.Id);
        var suffices = known is { EndedMs: null } && (known.Start.Change.IsForced || !start.Change.IsForced);
        _changes.RemoveAll(change => change == known && !suffices);
        return suffices;
    }

    private ModelBulk? Find(string space, string id) =>
        _changes.Find(change => change.Start.Namespace == space && change.Start.Id == id);

    private void End(ModelBulk? change)
    {
        if (change is { EndedMs: null })
        {
            change.EndedMs = state.ClockMs;
            state.Namespaces[change.Start.Namespace].Marks.Remove(change.Start.Id);
        }
    }

    private bool IsMeant(ModelBulk bulk, ModelRun run)
    {
        var lastAttempt = run.History.LastOrDefault().Token;
        var lastLease = run.IsLive || lastAttempt > run.Token ? lastAttempt : run.Token;
        var hasFailed = run.HasFailed || run.State is RunState.Dead or RunState.Unknown;
        var failedMs = run.HasFailed ? run.FailedMs : run.FinishedMs;
        var hasFailedSince = hasFailed && (lastLease.Value > bulk.LastToken.Value
            || (failedMs > bulk.StartedMs && (state.FeatureLevel < 2 || state.Rewinds == 0)));
        return (!bulk.Start.Scope.IsFailedOnly || hasFailed)
            && (run.IsLive || run.NumberInCluster is > 0 and var number && number <= bulk.LastOutcome)
            && (!hasFailedSince || IsUnrestrictedCancel(bulk));
    }

    private ResultCode Change(ModelBulk bulk, ModelRun run, EffectsReader effects) => bulk.Start.Change.Kind switch
    {
        BulkKind.Requeue => changes.Requeue(run, bulk.StartedMs, bulk.Start.Change.IsForced, startsOver: false),
        BulkKind.StartOver => changes.Requeue(run, bulk.StartedMs, bulk.Start.Change.IsForced, startsOver: true),
        BulkKind.Cancel => cancels.Cancel(run, bulk.Start.Change.IsForced, effects),
        BulkKind.Delete => changes.Delete(run),
        _ => changes.Move(
            run, state.Namespaces[bulk.Start.Namespace], bulk.Start.Change.Queue, bulk.Start.Change.IsForced),
    };

    private sealed class ModelBulk(
        long number,
        StartBulkOperation start,
        long startedMs,
        long lastSeq,
        long lastOutcome,
        FencingToken lastToken)
    {
        public long Number { get; } = number;
        public StartBulkOperation Start { get; } = start;
        public long StartedMs { get; } = startedMs;
        public long LastSeq { get; } = lastSeq;
        public long LastOutcome { get; } = lastOutcome;
        public FencingToken LastToken { get; } = lastToken;
        public long Steps { get; set; }
        public bool IsSweeping { get; set; }
        public long? EndedMs { get; set; }
    }
}
