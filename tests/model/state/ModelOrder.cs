using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>
/// The strict order of one queue's keys. It does not predict which run is next, but rejects a lease that breaks the
/// order.
/// </summary>
internal sealed class ModelOrder(ModelQueue queue)
{
    // For each key, the run that was leased last, for as long as it keeps its place.
    private readonly Dictionary<string, ModelRun> _started = [];

    // The ready runs with a key, and the command that made each of them ready.
    private readonly Dictionary<ModelRun, long> _ready = [];

    // The unfinished follow-ups that go before the run that blocked their key, oldest first.
    private readonly List<ModelRun> _passing = [];

    public KeyOrdering Ordering { get; set; }

    /// <summary>The finished runs that block their keys.</summary>
    public IEnumerable<ModelRun> Blocking => _started.Values.Where(static run => !run.IsLive);

    public bool AppliesTo(ModelRun run) => Ordering != KeyOrdering.None && run.Key.Length > 0;

    public bool HasStarted(ModelRun run) => _started.GetValueOrDefault(run.Key) == run;

    public bool IsPassing(ModelRun run) => _passing.Contains(run);

    /// <summary>Whether a follow-up goes before this run.</summary>
    public bool IsPassed(ModelRun run) => _passing.Exists(each => each.Key == run.Key);

    public void NoteSubmitted(ModelRun run)
    {
        if (_started.GetValueOrDefault(run.Key) is { IsLive: false } blocking && run.Spec.SourceFollowUp is { } cause
            && ((cause.Kind, cause.ParentSeq) == (FollowUpKind.OnDead, blocking.Seq)
                || (cause.Kind, cause.ParentSeq) == (FollowUpKind.OnBatchEnd, blocking.Batch?.Number)))
        {
            _passing.Add(run);
        }
    }

    /// <summary>Call this when a run has entered a state in this queue.</summary>
    public void NoteState(ModelRun run, long command)
    {
        if (!AppliesTo(run))
        {
            return;
        }

        _ready.Remove(run);
        if (run.State == RunState.Ready)
        {
            _ready.Add(run, command);
        }
        else if (run.State == RunState.Leased)
        {
            CheckLease(run);
        }
        else if (!run.IsLive && !(run.KeepsPayload && Ordering == KeyOrdering.Block && HasStarted(run)))
        {
            Remove(run);
        }
    }

    public void Remove(ModelRun run)
    {
        _ready.Remove(run);
        _passing.Remove(run);
        if (HasStarted(run))
        {
            _started.Remove(run.Key);
        }
    }

    /// <summary>Throws if a run that is about to be leased is not the first of its key.</summary>
    /// <param name="run">The run.</param>
    /// <param name="awaited">The older run with its unique key for which it must wait.</param>
    public void CheckIsFirst(ModelRun run, ModelRun? awaited)
    {
        if ((awaited ?? _passing.Find(each => each.Key == run.Key)) is { } first && first != run)
        {
            throw new ModelMismatchException($"{run} of {queue} was leased before {first} had finished.");
        }

        if (!AppliesTo(run) || HasStarted(run) || IsPassing(run) || run.HasTwin)
        {
            return;
        }

        foreach (var (other, command) in _ready.Where(each => each.Key.Key == run.Key && !each.Key.HasTwin))
        {
            // One command may make changed runs ready in any order.
            var isEarlier = command != _ready[run]
                ? command < _ready[run]
                : !other.WasTouched && !run.WasTouched
                    && (other.ReadyMs, other.Seq).CompareTo((run.ReadyMs, run.Seq)) < 0;
            if (isEarlier)
            {
                throw new ModelMismatchException($"{run} of {queue} was leased before {other} of the same key.");
            }
        }
    }

    private void CheckLease(ModelRun run)
    {
        if (!IsPassing(run) && !_started.TryAdd(run.Key, run) && !HasStarted(run))
        {
            throw new ModelMismatchException($"{run} of {queue} was leased while {_started[run.Key]} has its key.");
        }
    }
}
