namespace Sched.Tests.Model;

/// <summary>The jobs of a namespace that have precedence, get it back from a descendant, or have lost it.</summary>
internal sealed class ModelPrecedence
{
    public const long TimeoutMs = 600_000;

    private readonly Dictionary<ModelRun, long> _activeMs = [];

    /// <summary>The last of these jobs has precedence.</summary>
    public List<ModelRun> Holders { get; } = [];

    public List<ModelRun> Lapsed { get; } = [];

    /// <summary>The namespace's usage when its ceiling was last set.</summary>
    public (long SteadyMs, long Jobs, long Bytes)? Baseline { get; set; }

    public bool IsAvailableTo(ModelRun[] path) => Holders.Count == 0 || path.Contains(Holders[^1]);

    public void Grant(ModelRun run)
    {
        if (!Holders.Contains(run))
        {
            Holders.Add(run);
        }
    }

    /// <summary>Records that the last job of a path has saved, been admitted or finished.</summary>
    public void NoteActivity(ModelRun[] path, long steadyMs)
    {
        foreach (var holder in Holders.Intersect(path))
        {
            _activeMs[holder] = steadyMs;
        }
    }

    public void Remove(ModelRun run)
    {
        Holders.Remove(run);
        Lapsed.Remove(run);
    }

    /// <summary>Returns whether a job has lost its precedence.</summary>
    public bool Expire(long steadyMs)
    {
        var count = Holders.Count;
        while (Holders is [.., var holder]
            && steadyMs - _activeMs[holder] >= TimeoutMs << Math.Min(Lapsed.Count, 7))
        {
            Holders.Remove(holder);
            if (!Lapsed.Contains(holder))
            {
                Lapsed.Add(holder);
            }
        }

        return Holders.Count < count;
    }
}
