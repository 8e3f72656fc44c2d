namespace Sched.Engine.Applier;

/// <summary>
/// Caches jobs that will soon be leased, to avoid disk reads. The apply thread adds new submissions, and the leader
/// adds prefetched jobs. On followers the cache is stopped and empty. New jobs go into the young generation. The old
/// generation is dropped when the young one is full, and at least every 30 seconds.
/// </summary>
public sealed class JobCache(long maxBytes = JobCache.DefaultMaxBytes)
{
    /// <summary>Enough for about 300,000 small jobs.</summary>
    public const long DefaultMaxBytes = 192L * 1024 * 1024;

    // The approximate bytes used per cached job for its record and its dictionary entry.
    private const int OverheadBytesPerJob = 320;

    // Above this capacity, a mostly empty dictionary is shrunk. After a burst of jobs it can waste tens of megabytes.
    private const int ShrinkCapacityThreshold = 16_384;

    private readonly Lock _jobsLock = new();
    private Dictionary<long, JobRecord> _youngGeneration = [];
    private Dictionary<long, JobRecord> _oldGeneration = [];
    private long _youngBytes;
    private volatile bool _isEnabled;

    public long MaxBytes => maxBytes;

    /// <summary>While false, <see cref="Add"/> does nothing.</summary>
    public bool IsEnabled => _isEnabled;

    /// <summary>Starts caching jobs.</summary>
    public void Enable() => _isEnabled = true;

    /// <summary>Drops all jobs and stops caching.</summary>
    public void DisableAndClear()
    {
        lock (_jobsLock)
        {
            _isEnabled = false;
            _youngGeneration = [];
            _oldGeneration = [];
            _youngBytes = 0;
        }
    }

    public void Add(in JobRecord job)
    {
        lock (_jobsLock)
        {
            if (!_isEnabled)
            {
                return;
            }

            if (_youngBytes + EstimateBytes(in job) > maxBytes / 2)
            {
                RotateGenerations();
            }

            if (_youngGeneration.TryAdd(job.Seq, job))
            {
                _youngBytes += EstimateBytes(in job);
            }
        }
    }

    /// <summary>
    /// Evicts the jobs that were added before the previous call to this method. An evicted job is read from the store
    /// when it is leased.
    /// </summary>
    public void EvictOldGeneration()
    {
        lock (_jobsLock)
        {
            RotateGenerations();
        }
    }

    public bool Contains(long seq)
    {
        lock (_jobsLock)
        {
            return _youngGeneration.ContainsKey(seq) || _oldGeneration.ContainsKey(seq);
        }
    }

    /// <summary>
    /// Removes a job from the cache and returns it. If the job is retried, it is read from the store.
    /// </summary>
    public bool TryTake(long seq, out JobRecord job)
    {
        lock (_jobsLock)
        {
            if (!TryTake(_youngGeneration, seq, out job))
            {
                return TryTake(_oldGeneration, seq, out job);
            }

            _youngBytes -= EstimateBytes(in job);
            return true;
        }
    }

    private void RotateGenerations()
    {
        var isMostlyEmpty =
            _oldGeneration.Count < _oldGeneration.Capacity / 4 && _oldGeneration.Capacity > ShrinkCapacityThreshold;
        _oldGeneration.Clear();
        (_youngGeneration, _oldGeneration) = (isMostlyEmpty ? [] : _oldGeneration, _youngGeneration);
        _youngBytes = 0;
    }

    private static bool TryTake(Dictionary<long, JobRecord> generation, long seq, out JobRecord job)
    {
        var isFound = generation.Remove(seq, out job);
        if (isFound && generation.Count == 0 && generation.Capacity > ShrinkCapacityThreshold)
        {
            generation.TrimExcess();
        }

        return isFound;
    }

    private static int EstimateBytes(in JobRecord job) =>
        OverheadBytesPerJob + job.Id.Length + job.Spec.VariableFieldBytes;
}
