namespace Sched.Tests.Checker.Rules;

/// <summary>Indexes all jobs by name, runs by sequence number, and leases by fencing token.</summary>
internal sealed class JobTable
{
    private readonly Dictionary<string, JobFacts> _jobs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, QueueFacts> _queues = new(StringComparer.Ordinal);
    private readonly Dictionary<long, RunFacts> _runs = [];
    private readonly Dictionary<long, LeaseFacts> _leases = [];

    public IEnumerable<JobFacts> Jobs => _jobs.Values;

    public JobFacts this[string name]
    {
        get
        {
            if (!_jobs.TryGetValue(name, out var job))
            {
                _jobs.Add(name, job = new JobFacts(name));
            }

            return job;
        }
    }

    public QueueFacts QueueOf(string name)
    {
        if (!_queues.TryGetValue(name, out var queue))
        {
            _queues.Add(name, queue = new QueueFacts(name));
        }

        return queue;
    }

    /// <summary>Handles a namespace deletion. The name can be reused, with new queues and jobs.</summary>
    public void Forget(string space)
    {
        foreach (var queue in _queues.Keys.Where(IsThere).ToArray())
        {
            _queues.Remove(queue);
        }

        foreach (var job in _jobs.Values.Where(job => IsThere(job.Name)))
        {
            Rule.Hold("P1", job.Run is not { IsLive: true }, $"{job.Run} was lost with its namespace.");
            job.Forget();
        }

        bool IsThere(string name) => name.StartsWith($"{space}/", StringComparison.Ordinal);
    }

    public void Add(RunFacts run)
    {
        _runs.Add(run.Seq, run);
        run.Job.Run = run;
    }

    public void Add(LeaseFacts lease)
    {
        _leases.Add(lease.Token, lease);
        lease.Run.Lease = lease;
    }

    public RunFacts RunOf(long seq)
    {
        var isKnown = _runs.TryGetValue(seq, out var run);
        Rule.Hold("P1", isKnown, $"Run {seq} belongs to no submit.");
        return run!;
    }

    public LeaseFacts? FindLease(long token) => _leases.GetValueOrDefault(token);
}
