using System.Globalization;
using Sched.Engine;
using Sched.Tests.Checker;
using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Log;
using Sched.Wire.Format;

namespace Sched.Tests.Simulation.Histories;

/// <summary>
/// Quickly generates a valid history by running random clients and workers against the reference replica. Instead of
/// simulating nodes and a network, it injects their effects: late responses, lost responses and expired sessions.
/// </summary>
internal sealed class GeneratedCluster : IDisposable
{
    public const string Space = "default";

    private const int Clients = 4;
    private const int Workers = 3;
    private const int Nodes = 3;
    private const long Term = 1;

    private readonly PriorityQueue<Action, (long At, long Order)> _plans = new();
    private readonly ReferenceReplica _referenceReplica = new(new Counts());
    private readonly EntryWriter _writer = new();
    private readonly List<Event> _history = [];
    private readonly List<Proposed> _proposed = [];
    private readonly Dictionary<long, JobSubmitted> _runs = [];
    private readonly Dictionary<string, (string Queue, Move Move)> _jobs = new(StringComparer.Ordinal);
    private readonly long _clockErrorMs;
    private long _planned;
    private long _calls;
    private int _workers;
    private uint _sessions;
    private EntryApplied? _last;

    private GeneratedCluster(int seed)
    {
        Random = new Random(seed);
        _clockErrorMs = Random.Next(-200, 200) + 1_000;
    }

    public static string[] Queues { get; } = ["mail", "reports"];

    public Random Random { get; }

    /// <summary>The current time in ticks, the unit used by history events.</summary>
    public long Now { get; private set; } = TimeSpan.TicksPerSecond;

    public EntryApplied Last => _last!;

    /// <summary>Number of requests that clients may still send.</summary>
    public int OperationsLeft { get; set; }

    /// <summary>True once clients have stopped sending requests and the remaining jobs are draining.</summary>
    public bool IsDraining => OperationsLeft <= 0;

    public List<GeneratedWorker> Sessions { get; } = [];

    /// <summary>All jobs ever submitted.</summary>
    public List<NewJob> Jobs { get; } = [];

    /// <param name="operations">The minimum number of requests.</param>
    public static List<Event> Run(int seed, int operations)
    {
        using var cluster = new GeneratedCluster(seed);
        cluster.Commit([
            new Genesis(
                1_767_225_600_000, new HashKey(1, (ulong)seed), new Guid(1, 2, 3, new byte[8]),
                FeatureLevels.MaxSupported),
            new NewTerm(),
            .. Queues.Select(static queue => new PutQueue(Space, queue, new RunPolicy(3, 10, 100))),
        ]);

        // Wait two days between the two phases, so that the records of succeeded jobs expire and their IDs can be
        // reused.
        cluster.Play((operations + 1) / 2);
        cluster.Now += 2 * TimeSpan.TicksPerDay;
        cluster.Play((operations + 1) / 2);
        return cluster._history;
    }

    public void Saw(Event seen) => _history.Add(seen);

    public void After(int ms, Action action) =>
        _plans.Enqueue(action, (Now + (ms * TimeSpan.TicksPerMillisecond), ++_planned));

    /// <summary>Schedules an action after a short random delay.</summary>
    public void Soon(Action action) => After(Random.Next(20), action);

    public long Ask(string? submits = null, long? dueAt = null, string? content = null)
    {
        Saw(new CallStarted(Now, ++_calls, submits, dueAt, content));
        return _calls;
    }

    public string NextWorker() => string.Create(CultureInfo.InvariantCulture, $"w{++_workers}");

    /// <summary>
    /// Returns the number that the engine will assign to the next session. The engine numbers sessions in the order in
    /// which they are opened.
    /// </summary>
    public uint NextSession() => ++_sessions;

    /// <summary>Adds a command to the next log entry. Commands with the same key go into different entries.</summary>
    public void Propose(string key, Command command, Action<EntryApplied> applied) =>
        _proposed.Add(new Proposed(key, command, applied));

    public RunState StateOf(string job)
    {
        var move = _jobs.GetValueOrDefault(job).Move;
        return move.KeptUntilMs > 0 && move.KeptUntilMs <= Last.ClockMs ? RunState.None : move.State;
    }

    public string QueueOf(string job) => _jobs[job].Queue;

    public IEnumerable<(string Job, string Queue, RunState State)> LiveJobs() => _jobs
        .Where(static job => job.Value.Move.State is RunState.Scheduled or RunState.Ready or RunState.Leased)
        .Select(static job => (job.Key, job.Value.Queue, job.Value.Move.State));

    public void Dispose() => _referenceReplica.Dispose();

    private void Play(int operations)
    {
        OperationsLeft = operations;
        for (var i = 0; i < Clients; i++)
        {
            Soon(new GeneratedClient(this).Next);
        }

        for (var i = 0; i < Workers; i++)
        {
            Soon(new GeneratedWorker(this).Begin);
        }

        Soon(CommitAgain);
        while (!IsDraining || _proposed.Count > 0 || LiveJobs().Any())
        {
            _plans.TryDequeue(out var plan, out var at);
            Now = at.At;
            plan!();
        }

        _plans.Clear();
        Sessions.ForEach(static worker => worker.Leave());
        Commit([.. Sessions.Select(static worker => worker.Expire())]);
        Sessions.Clear();
        Saw(new Quiesced(Now));
    }

    private void CommitAgain()
    {
        var round = _proposed.DistinctBy(static each => each.Key).ToArray();
        _proposed.RemoveAll(round.Contains);
        var clockMs = ClockMs();
        Commit([
            new AdvanceTime(clockMs), .. round.Select(static each => each.Command),
            .. Sessions.Select(static worker => worker.Grant()),
        ]);
        Array.ForEach(round, each => each.Applied(Last));
        After(Random.Next(1, 15), CommitAgain);
    }

    private long ClockMs() => (Now / TimeSpan.TicksPerMillisecond) + _clockErrorMs - 1_000;

    private void Commit(Command[] commands)
    {
        _writer.Begin(Term, ClockMs(), 1);
        foreach (var command in commands)
        {
            _writer.TryAdd(1, "group", command);
        }

        _last = _referenceReplica.Apply(
            new EntryCommitted(Now, (_last?.Index ?? 0) + 1, Term, _writer.Finish().ToArray()));
        Saw(_last);
        TakeIn(_last);
        for (var node = 1; node <= Nodes; node++)
        {
            Show($"n{node}", _last);
        }
    }

    private void TakeIn(EntryApplied entry)
    {
        foreach (var submitted in entry.Facts.OfType<JobSubmitted>().Where(static each => each.Code == ResultCode.Done))
        {
            _runs[submitted.Seq] = submitted;
        }

        foreach (var move in entry.Moves)
        {
            _jobs[_runs[move.Seq].Job] = (_runs[move.Seq].Queue, move);
        }

        foreach (var lease in entry.Facts.OfType<LeaseGranted>())
        {
            Sessions.Find(worker => worker.Session == lease.Session)!.Take(_runs[lease.Seq].Job, lease);
        }
    }

    // Records that a node applied the entry, after a random delay that differs for each node.
    private void Show(string node, EntryApplied entry) => Soon(() =>
    {
        Saw(new StateSeen(Now, node, entry.Index, entry.Term, entry.Digest));
        if (entry.Index % 10 == 0)
        {
            Saw(new SnapshotCut(Now, node, entry.Index, entry.Digest + 1));
        }
    });

    private sealed record Proposed(string Key, Command Command, Action<EntryApplied> Applied);
}
