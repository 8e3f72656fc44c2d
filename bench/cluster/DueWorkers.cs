using Sched.JepsenStyle;
using Sched.Sdk;

namespace Sched.ClusterBench;

/// <summary>In-process workers. By default, their handlers do nothing.</summary>
internal sealed record DueWorkers
{
    public static readonly string[] OptionNames = ["--lead-secs", "--workers", "--slots", "--prefetch", "--limit-secs"];

    /// <summary>
    /// The time from the first submit until the first job is due. It must be long enough to submit all jobs.
    /// </summary>
    public TimeSpan Lead { get; init; } = TimeSpan.FromSeconds(10);

    public int Workers { get; init; } = 3;

    public int Slots { get; init; } = new JobWorkerOptions().Slots;

    /// <summary>The prefetch count; null for the adaptive default.</summary>
    public int? Prefetch { get; init; }

    /// <summary>How long to wait for jobs to finish after the last due time.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromMinutes(2);

    public JobHandler Handler { get; init; } = static (_, _) => ValueTask.FromResult(JobResult.Success());

    public static DueWorkers From(Arguments options, int leadSecs) => new()
    {
        Lead = TimeSpan.FromSeconds(options.Number("--lead-secs", leadSecs, 1, 3_600)),
        Workers = options.Number("--workers", 3, 1, 64),
        Slots = options.Number("--slots", new JobWorkerOptions().Slots, 1, 2_048),
        Prefetch = options.Text("--prefetch") is null ? null : options.Number("--prefetch", 0, 0, 2_048),
        Limit = TimeSpan.FromSeconds(options.Number("--limit-secs", 120, 1, 3_600)),
    };

    public IEnumerable<JobWorker> Create(
        string[] endpoints, string namespaceName, string queue, IJobObserver? observer = null) =>
        Enumerable.Range(1, Workers).Select(number => new JobWorker(
            new JobWorkerOptions
            {
                Endpoints = endpoints,
                Namespace = namespaceName,
                Queues = [queue],
                Name = $"load-{number}",
                Slots = Slots,
                Prefetch = Prefetch,
                Observer = observer,
            },
            Handler));
}
