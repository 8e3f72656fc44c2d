using Sched.Tests.BlackBox;
using Sched.V1;

namespace Sched.JepsenStyle.Soak;

/// <summary>Applies the black-box checker to every group of a history that does not fit in memory.</summary>
internal sealed class PartitionedCheck
{
    // Each thread holds one partition in memory.
    private const int MaxThreads = 4;

    // Guards all other members while the check runs.
    private readonly Lock _lock = new();
    private readonly CrossGroupRules _crossGroup = new();
    private readonly Dictionary<string, Violation> _violations = [];
    private readonly Dictionary<string, DateTimeOffset> _lastStartByClient = [];
    private int _partitions;

    /// <summary>The number of jobs that were read.</summary>
    public long Jobs { get; private set; }

    /// <summary>The number of handler runs of each client.</summary>
    public SortedDictionary<string, long> HandlerRuns { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of each client's handler runs that have received the results of their children.</summary>
    public SortedDictionary<string, long> ParentRuns { get; } = new(StringComparer.Ordinal);

    /// <summary>One finding of each violated rule, with the number of its findings in all groups.</summary>
    public IReadOnlyCollection<Violation> Violations => _violations.Values;

    /// <param name="progress">Receives the number of partitions that have been checked.</param>
    public static PartitionedCheck Run(string directory, Action<int> progress, CancellationToken cancellation)
    {
        var check = new PartitionedCheck();
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = Math.Min(MaxThreads, Environment.ProcessorCount),
            CancellationToken = cancellation,
        };
        Parallel.For(0, PartitionFormat.Partitions, options, partition =>
        {
            foreach (var history in PartitionReader.Read(PartitionFormat.PathOf(directory, partition)))
            {
                check.Add(history, GuaranteeChecker.Check(history));
            }

            progress(Interlocked.Increment(ref check._partitions));
        });
        check.Merge(check._crossGroup.Check());
        return check;
    }

    /// <summary>Returns the clients whose last handler started more than this long before the last of all.</summary>
    public string[] FindStalledClients(TimeSpan maxIdle) =>
    [
        .. _lastStartByClient.Where(each => _lastStartByClient.Values.Max() - each.Value > maxIdle)
            .Select(static each => each.Key).Order(StringComparer.Ordinal),
    ];

    private static string ClientOf(HandlerRun run) => run.Worker.Name.Split('-')[0];

    private static void CountByClient(IEnumerable<HandlerRun> runs, SortedDictionary<string, long> totals)
    {
        foreach (var (client, count) in runs.CountBy(ClientOf))
        {
            totals[client] = totals.GetValueOrDefault(client) + count;
        }
    }

    private void Add(History group, Violation[] violations)
    {
        lock (_lock)
        {
            Merge(violations);
            _crossGroup.Add(group);
            Jobs += group.Calls.Select(static call => call.Request).OfType<GetJobRequest>()
                .DistinctBy(static read => read.Id).Count();
            CountByClient(group.Runs, HandlerRuns);
            foreach (var run in group.Runs)
            {
                var client = ClientOf(run);
                var last = _lastStartByClient.GetValueOrDefault(client);
                _lastStartByClient[client] = run.Start > last ? run.Start : last;
            }

            // A step returns one value, and a group one for each child.
            CountByClient(
                group.Runs.Where(static run => run.Stages.Any(static stage => stage.Values is { Length: > 1 })),
                ParentRuns);
        }
    }

    private void Merge(IEnumerable<Violation> violations)
    {
        foreach (var violation in violations)
        {
            _violations[violation.Rule] = _violations.TryGetValue(violation.Rule, out var first)
                ? first with { Count = first.Count + violation.Count }
                : violation;
        }
    }
}
