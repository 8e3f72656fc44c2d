namespace Sched.Tests.Model;

/// <summary>
/// The ready runs of one priority in a queue: the runs that workers returned, and one subqueue per fairness key (jobs
/// without a key use the empty key). The model does not predict which subqueue is served next. It only checks that no
/// key gets more than one turn's worth of runs while other keys wait.
/// </summary>
internal sealed class ModelBand
{
    private readonly Dictionary<string, ReadyLine> _lines = [];

    // For each pair of fairness keys: how many runs were granted to Served while Waiting had runs ready, and whether
    // Served has used up its turn.
    private readonly Dictionary<(string Waiting, string Served), (int Count, bool IsOver)> _overtaken = [];

    public ReadyLine Returned { get; } = new();
    public HashSet<ModelRun> Loose { get; } = [];

    /// <summary>
    /// Runs that may still have a stale entry in the engine's ready list. That entry could be served first, so the
    /// model lets these runs be granted out of order.
    /// </summary>
    public HashSet<ModelRun> Twins { get; } = [];

    /// <summary>
    /// Runs that the engine may have skipped while granting leases. Other runs may be granted ahead of them.
    /// </summary>
    public HashSet<ModelRun> Passed { get; } = [];

    public bool IsEmpty => HasNoLine && Loose.Count == 0;

    /// <summary>
    /// True if no returned runs are waiting and all subqueues are empty. Ignores runs whose queue position the model
    /// does not know.
    /// </summary>
    public bool HasNoLine => Returned.IsEmpty && _lines.Count == 0;

    /// <summary>Upper bound on the ready time of the next run to be granted.</summary>
    public long LatestMs
    {
        get
        {
            var latestMs = Twins.Count == 0 ? long.MinValue : Twins.Max(run => run.ReadyMs);
            if (!Returned.IsEmpty)
            {
                return Math.Max(latestMs, Returned.HeadMs);
            }

            foreach (var line in _lines.Values)
            {
                latestMs = Math.Max(latestMs, line.HeadMs);
            }

            return latestMs;
        }
    }

    /// <summary>The earliest ready time among the heads of all subqueues; null if unknown.</summary>
    public long? OldestMs => Loose.Count > 0 || Twins.Count > 0
        ? null
        : _lines.Values.Append(Returned).Where(static line => !line.IsEmpty).Min(static line => line.HeadMs);

    /// <summary>The runs that may be granted next from this band.</summary>
    public IEnumerable<ModelRun> Heads =>
        Returned.IsEmpty ? _lines.Values.SelectMany(line => line.Heads) : Returned.Heads;

    public void Add(ModelRun run, bool isReturned)
    {
        if (run.HasTwin)
        {
            Twins.Add(run);
        }

        if (isReturned)
        {
            Returned.Add(run);
            return;
        }

        if (!_lines.TryGetValue(run.Key, out var line))
        {
            _lines.Add(run.Key, line = new ReadyLine());
        }

        line.Add(run);
    }

    /// <summary>
    /// Adds a returned run that keeps its original place. With a twin, the engine may have it in two places.
    /// </summary>
    public void AddInOriginalOrder(ModelRun run)
    {
        if (run.HasTwin)
        {
            Twins.Add(run);
            Passed.Add(run);
        }
        else
        {
            Returned.AddToFront(run);
        }
    }

    /// <summary>
    /// Moves the loose runs, whose position was unknown, into their subqueues. Call this once all runs with the same
    /// due time are ready. They stay loose if a later run has already entered the subqueue.
    /// </summary>
    public void SettleLoose()
    {
        foreach (var key in Loose.GroupBy(run => run.Key).ToList())
        {
            var line = _lines.GetValueOrDefault(key.Key) ?? new ReadyLine();
            if (line.IsEmpty || line.TailMs <= key.First().ReadyMs)
            {
                line.AddUnordered(key);
                _lines[key.Key] = line;
                Loose.ExceptWith(key);
            }
        }

        _overtaken.Clear();
    }

    public bool Remove(ModelRun run)
    {
        Twins.Remove(run);
        if (Loose.Remove(run) || Passed.Remove(run) || Returned.Remove(run))
        {
            return true;
        }

        if (!_lines.TryGetValue(run.Key, out var line) || !line.Remove(run))
        {
            return false;
        }

        if (line.IsEmpty)
        {
            _lines.Remove(run.Key);
            Forget(run.Key);
        }

        return true;
    }

    /// <summary>
    /// Records that a run was granted. Throws if its key got more than its fair share while other keys were waiting.
    /// </summary>
    public void Serve(ModelRun run, int runsPerTurn)
    {
        if (Loose.Count > 0 || (!Returned.IsEmpty && Returned.Heads.Contains(run)))
        {
            return;
        }

        Forget(run.Key);
        foreach (var waiting in _lines.Keys.Where(key => key != run.Key))
        {
            var pair = (waiting, run.Key);
            var (count, isOver) = _overtaken.GetValueOrDefault(pair);
            if (isOver)
            {
                throw new ModelMismatchException(
                    $"{run}: key '{run.Key}' was served {count + 1} times while key '{waiting}' waited.");
            }

            _overtaken[pair] = (count + 1, count + 1 >= runsPerTurn);
        }
    }

    /// <summary>
    /// Resets the counts of how often other keys were served ahead of this key. Called when this key is served.
    /// </summary>
    public void Forget(string key)
    {
        foreach (var pair in _overtaken.Keys.Where(pair => pair.Waiting == key).ToList())
        {
            _overtaken.Remove(pair);
        }
    }
}
