namespace Sched.Engine.Applier;

/// <summary>
/// Caches jobs that will soon be leased, to avoid disk reads. The apply thread adds new submissions, and the leader
/// adds prefetched jobs. On followers the cache is stopped and empty. New jobs go into the young generation. The old
/// generation is dropped when the young one is full, and at least every 30 seconds.
/// </summary>
public sealed class JobCache(long bytesMax = JobCache.BytesMaxDefault)
{
    /// <summary>Enough for about 300,000 small jobs.</summary>
    public const long BytesMaxDefault = 192L * 1024 * 1024;

    // The approximate bytes used per cached job for its record and its dictionary entry.
    private const int BytesPerJob = 320;

    // Above this capacity, a mostly empty dictionary is shrunk. After a burst of jobs it can waste tens of megabytes.
    private const int EmptyTableMax = 16_384;

    private readonly Lock _jobsLock = new();
    private Dictionary<long, JobRecord> _young = [];
    private Dictionary<long, JobRecord> _old = [];
    private long _youngBytes;
    private volatile bool _isRunning;

    public long BytesMax => bytesMax;

    /// <summary>While false, <see cref="Add"/> does nothing.</summary>
    public bool IsRunning => _isRunning;

    /// <summary>Starts caching jobs.</summary>
    public void Start() => _isRunning = true;

    /// <summary>Drops all jobs and stops caching.</summary>
    public void Stop()
    {
        lock (_jobsLock)
        {
            _isRunning = false;
            _young = [];
            _old = [];
            _youngBytes = 0;
        }
    }

    public void Add(in JobRecord job)
    {
        lock (_jobsLock)
        {
            if (!_isRunning)
            {
                return;
            }

            if (_youngBytes + BytesOf(in job) > bytesMax / 2)
            {
                Rotate();
            }

            if (_young.TryAdd(job.Seq, job))
            {
                _youngBytes += BytesOf(in job);
            }
        }
    }

    /// <summary>
    /// Evicts the jobs that were added before the previous call to this method. An evicted job is read from the store
    /// when it is leased.
    /// </summary>
    public void EvictOld()
    {
        lock (_jobsLock)
        {
            Rotate();
        }
    }

    public bool Has(long seq)
    {
        lock (_jobsLock)
        {
            return _young.ContainsKey(seq) || _old.ContainsKey(seq);
        }
    }

    /// <summary>
    /// Removes a job from the cache and returns it. If the job is retried, it is read from the store.
    /// </summary>
    public bool TryTake(long seq, out JobRecord job)
    {
        lock (_jobsLock)
        {
            if (!TryTake(_young, seq, out job))
            {
                return TryTake(_old, seq, out job);
            }

            _youngBytes -= BytesOf(in job);
            return true;
        }
    }

    private void Rotate()
    {
        var isMostlyEmpty = _old.Count < _old.Capacity / 4 && _old.Capacity > EmptyTableMax;
        _old.Clear();
        (_young, _old) = (isMostlyEmpty ? [] : _old, _young);
        _youngBytes = 0;
    }

    private static bool TryTake(Dictionary<long, JobRecord> generation, long seq, out JobRecord job)
    {
        var isFound = generation.Remove(seq, out job);
        if (isFound && generation.Count == 0 && generation.Capacity > EmptyTableMax)
        {
            generation.TrimExcess();
        }

        return isFound;
    }

    private static int BytesOf(in JobRecord job) =>
        BytesPerJob + job.Id.Length + job.Spec.Bytes;
}
