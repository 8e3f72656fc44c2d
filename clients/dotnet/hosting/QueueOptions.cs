using Sched.Sdk;

namespace Sched.Hosting;

/// <summary>
/// Queue options that an application declares in code. The limits apply across the cluster. A limit that an operator
/// sets overrides the declared one.
/// </summary>
/// <example>
/// <code>
/// builder.AddSched(sched =&gt; sched.Queues["crm"] = new()
/// {
///     MaxConcurrencyPerKey = 1,
///     KeyRate = new RateLimit { Count = 2 },
/// });
/// </code>
/// </example>
public sealed class QueueOptions
{
    /// <summary>
    /// Strict order per <see cref="JobRequest.Key"/>, applied before the application's first job. If the queue has
    /// another ordering, or is unordered and has unfinished jobs, the health check fails. Default:
    /// <see cref="QueueOrdering.None"/>, which leaves the queue's ordering as it is.
    /// </summary>
    public QueueOrdering Ordering { get; set; }

    /// <summary>If false, this process's worker does not serve the queue. Default: true.</summary>
    public bool RunWorker { get; set; } = true;

    /// <summary>The maximum number of concurrent jobs, at least 1. Default: null, no limit.</summary>
    public int? MaxConcurrency { get; set => field = AtLeastOne(value); }

    /// <summary>The rate at which jobs may start. Default: null, no limit.</summary>
    public RateLimit? Rate { get; set; }

    /// <summary>
    /// The maximum number of concurrent jobs per <see cref="JobRequest.Key"/>, at least 1. Default: null, no limit.
    /// </summary>
    public int? MaxConcurrencyPerKey { get; set => field = AtLeastOne(value); }

    /// <summary>The rate at which the jobs of one <see cref="JobRequest.Key"/> may start. Default: null.</summary>
    public RateLimit? KeyRate { get; set; }

    /// <summary>
    /// The number of dedicated slots for this queue in this process, at least 1, in addition to
    /// <see cref="SchedOptions.Slots"/>. Default: null, the queue shares those slots. Requires <see cref="RunWorker"/>.
    /// </summary>
    public int? Slots { get; set; }

    internal bool HasPolicy => Ordering != QueueOrdering.None || Limits != new QueueLimits();

    internal QueueLimits Limits => new()
    {
        MaxConcurrency = MaxConcurrency,
        Rate = Rate,
        MaxConcurrencyPerKey = MaxConcurrencyPerKey,
        KeyRate = KeyRate,
    };

    private static int? AtLeastOne(int? value) => value is < 1
        ? throw new ArgumentOutOfRangeException(
            nameof(value), value, "A concurrency limit must be at least 1. For no limit, use null.")
        : value;
}
