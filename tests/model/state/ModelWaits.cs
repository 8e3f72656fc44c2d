using Sched.Engine;

namespace Sched.Tests.Model;

/// <summary>All waits, saved states and pins, and the changes of targets that the waits have yet to see.</summary>
internal sealed class ModelWaits
{
    private const long BytesPerTarget = 64;
    private const long BytesPerPin = 4_096;

    private readonly List<ModelWait> _unended = [];
    private readonly Dictionary<ModelRun, int> _pins = [];
    private readonly Dictionary<ModelWait, ModelRun[]> _pinsByWait = [];
    private readonly List<ModelRun> _releasedPins = [];

    /// <summary>The waits that have not ended, oldest first.</summary>
    public IReadOnlyList<ModelWait> Unended => _unended;

    /// <summary>The runs that have a wait or saved state.</summary>
    public HashSet<ModelRun> Holders { get; } = [];

    /// <summary>Holders whose quota bytes the engine may have freed by the time of the current command.</summary>
    public HashSet<ModelRun> Uncounted { get; } = [];

    /// <summary>The changes of this log entry that no wait has seen yet, oldest first.</summary>
    public List<ModelChange> Changes { get; } = [];

    public bool IsPinned(ModelRun run) => _pins.ContainsKey(run);

    public bool IsAwaited(WaitTarget target) => _unended.Exists(wait => wait.Targets.Contains(target));

    /// <summary>Whether a batch is kept beyond its retention. A failed batch expires, which ends its waits.</summary>
    public bool Keeps(ModelBatch batch) =>
        batch.Status != TargetStatus.Failed && _pinsByWait.Keys.Any(wait => wait.Targets.Contains(batch.AsTarget));

    /// <summary>What the waits, saved states and pins of a namespace count toward its byte quota.</summary>
    public long BytesIn(string space)
    {
        bool IsInNamespace(ModelRun run) => run.Queue.Namespace == space && !run.Queue.IsNamespaceDeleted;

        return (_pins.Keys.Count(IsInNamespace) * BytesPerPin) + Holders.Except(Uncounted).Where(IsInNamespace).Sum(
            static run => (run.Saved?.QuotaBytes ?? 0)
                + (((run.Dependencies?.Targets.Count ?? 0) + (run.Suspension?.Targets.Count ?? 0)) * BytesPerTarget));
    }

    /// <summary>The references of a wait: one for each target, and a pin for each job.</summary>
    public static long ReferencesOf(WaitTarget[] targets) =>
        targets.Length + targets.Distinct().Count(static target => !target.IsBatch);

    /// <summary>A namespace's targets, pins and queued changes.</summary>
    public long ReferencesIn(string space) =>
        _pinsByWait.Keys.Where(wait => wait.Run.Queue.Namespace == space).Sum(static wait => wait.Targets.Count)
        + _pins.Where(pin => pin.Key.Queue.Namespace == space).Sum(static pin => pin.Value)
        + Changes.Count(change => change.Waits[0].Run.Queue.Namespace == space);

    /// <summary>What a wait for this many targets, among them these jobs, adds to the byte quota.</summary>
    public long BytesFor(int targets, IEnumerable<ModelRun> jobs) =>
        (targets * BytesPerTarget) + (jobs.Distinct().Count(job => !IsPinned(job)) * BytesPerPin);

    /// <summary>Adds a wait. If it is already decided, its run is cancelled or woken at the end of the entry.</summary>
    public void Add(ModelWait wait, ModelRun[] jobs, long steadyMs)
    {
        if (wait.Kind == WaitKind.Suspension)
        {
            Remove(wait.Run.Suspension);
            wait.Run.Suspension = wait;
        }
        else
        {
            wait.Run.Dependencies = wait;
        }

        Holders.Add(wait.Run);
        _pinsByWait[wait] = jobs;
        Array.ForEach(jobs, Pin);
        _unended.Add(wait);
        if (wait.IsSatisfied && wait.Kind != WaitKind.Suspension)
        {
            End(wait, steadyMs);
        }
        else if (wait.IsSatisfied || wait.MustCancel)
        {
            Changes.Add(new ModelChange(wait.Targets[0], wait.Statuses[0], [wait], IsForNewWait: true));
        }
    }

    public void End(ModelWait? wait, long steadyMs)
    {
        if (wait is { HasEnded: false })
        {
            (wait.HasEnded, wait.EndedMs) = (true, steadyMs);
            _unended.Remove(wait);
        }
    }

    /// <summary>Queues a change. It drops a queued requeue, and joins a queued change to the same status.</summary>
    public void NoteChange(WaitTarget target, TargetStatus status)
    {
        var waits = _unended.FindAll(wait => wait.Targets.Contains(target));
        if (waits.Count == 0)
        {
            return;
        }

        Changes.RemoveAll(change => IsMergeable(change) && change.Status == TargetStatus.Pending);
        var last = Changes.FindLastIndex(IsMergeable);
        if (last >= 0 && Changes[last].Status == status)
        {
            Changes[last] = Changes[last] with { Waits = waits };
        }
        else
        {
            Changes.Add(new ModelChange(target, status, waits, IsForNewWait: false));
        }

        bool IsMergeable(ModelChange change) => change.Target == target && !change.IsForNewWait;
    }

    /// <summary>Gives the last run of a path a saved state, unless it has one.</summary>
    public void AddSavedState(ModelRun[] path)
    {
        Holders.Add(path[^1]);
        path[^1].Saved ??= new ModelSavedState(path);
    }

    public void Pin(ModelRun run) => _pins[run] = _pins.GetValueOrDefault(run) + 1;

    /// <summary>Releases a pin at the end of the log entry.</summary>
    public void Unpin(ModelRun run) => _releasedPins.Add(run);

    /// <summary>Records that a requeue has reset a run's attempts.</summary>
    public void NoteRequeue(ModelRun run, bool startsOver)
    {
        if (run.Saved is not { } saved)
        {
            return;
        }

        saved.Suspensions = saved.EarlierFailures = 0;
        if (startsOver)
        {
            Remove(run.Suspension);
            run.Saved = new ModelSavedState(saved.Path) { Generation = saved.Generation + 1 };
            run.Suspension = null;
        }
    }

    /// <summary>Drops the waits and the saved state of a run that cannot run again.</summary>
    public void Forget(ModelRun run)
    {
        if (Holders.Remove(run))
        {
            Remove(run.Dependencies);
            Remove(run.Suspension);
            (run.Dependencies, run.Suspension, run.Saved) = (null, null, null);
        }
    }

    /// <summary>Removes the released pins, which last until the end of their log entry.</summary>
    public void EndEntry()
    {
        foreach (var run in _releasedPins)
        {
            if (--_pins[run] == 0)
            {
                _pins.Remove(run);
            }
        }

        _releasedPins.Clear();
    }

    private void Remove(ModelWait? wait)
    {
        if (wait is not null && _pinsByWait.Remove(wait, out var jobs))
        {
            End(wait, steadyMs: 0);
            _releasedPins.AddRange(jobs);
        }
    }
}

/// <summary>A target's new status, and the waits that existed when it changed.</summary>
internal sealed record ModelChange(WaitTarget Target, TargetStatus Status, List<ModelWait> Waits, bool IsForNewWait);
