using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>A key's override, and the leases to which it certainly applied.</summary>
/// <param name="Limits">Null if the key had no override.</param>
/// <param name="FirstToken">Leases from this fencing token on were granted after the override was set.</param>
/// <param name="Replaced">When the next override was requested.</param>
internal sealed record KeyOverride(
    KeyLimits? Limits, DateTimeOffset Requested, long FirstToken, DateTimeOffset Replaced)
{
    public bool Covers(HandlerRun run) => run.Token >= FirstToken && run.Start < Replaced;
}

/// <summary>
/// The part of a history that concerns one fairness key in <see cref="Queues.Plain"/>. The workload sets a key's first
/// override before it submits the key's first job, and changes or deletes it at most once.
/// </summary>
internal sealed class KeyHistory
{
    /// <summary>The version with which the workload changes or deletes an override.</summary>
    public const long ChangeVersion = 2;

    private readonly int _defaultConcurrency;

    private KeyHistory(Observations seen, string name, JobHistory[] jobs)
    {
        (Name, Jobs) = (name, jobs);
        var queue = seen.CallsOf<PutQueueRequest>().FirstOrDefault(static each => each.Request.Name == Queues.Plain);
        _defaultConcurrency = queue.Request?.Limits?.MaxConcurrencyPerKey ?? 0;
        var puts = seen.CallsOf<PutKeyOverrideRequest>().Where(each => each.Request.Key == name)
            .ToLookup(static each => each.Request.Version == ChangeVersion, static each => each.Call);
        Call[] changes =
        [
            .. puts[true],
            .. from each in seen.CallsOf<DeleteKeyOverrideRequest>() where each.Request.Key == name select each.Call,
        ];
        var changed = changes.FirstOrDefault()?.Start ?? DateTimeOffset.MaxValue;
        var first = puts[false].FirstOrDefault();
        Overrides =
        [
            new(LimitsOf(first), first?.Start ?? default, FirstToken: 0, changed),
            .. changes.TakeLast(1).Select(last =>
                new KeyOverride(LimitsOf(last), changed, seen.FirstTokenAfter(last.End), DateTimeOffset.MaxValue)),
        ];

        static KeyLimits? LimitsOf(Call? call) => (call?.Request as PutKeyOverrideRequest)?.Limits;
    }

    public string Name { get; }

    /// <summary>The jobs with this key that a read found, in any queue.</summary>
    public JobHistory[] Jobs { get; }

    public KeyOverride[] Overrides { get; }

    /// <summary>The highest concurrency that the key ever had; 0 for no limit.</summary>
    public int MaxConcurrency => Overrides.Max(ConcurrencyOf);

    public IEnumerable<(JobHistory Job, HandlerRun Run)> Runs =>
        from job in Jobs from run in job.Runs where run.Queue == Queues.Plain select (job, run);

    public static IEnumerable<KeyHistory> AllOf(Observations seen) =>
        from job in seen.Jobs
        where job.Final is { Spec.Key.Length: > 0 }
        group job by job.Final!.Spec.Key into jobs
        select new KeyHistory(seen, jobs.Key, [.. jobs]);

    /// <summary>The highest concurrency that can have applied when a lease was granted; 0 for no limit.</summary>
    public int MaxConcurrencyAt(HandlerRun run) =>
        Array.Find(Overrides, each => each.Covers(run)) is { } known ? ConcurrencyOf(known) : MaxConcurrency;

    private int ConcurrencyOf(KeyOverride each) =>
        each.Limits is { MaxConcurrency: > 0 } limits ? limits.MaxConcurrency : _defaultConcurrency;
}
