using System.Buffers;
using Microsoft.Extensions.Logging;
using Sched.Tests.Checker;
using Sched.Tests.Checker.History;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Simulator.Actors;
using Sched.Tests.Simulator.Checks;
using Sched.Tests.Simulator.Clock;
using Sched.Tests.Simulator.Log;
using Sched.Tests.Simulator.Network;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator;

/// <summary>
/// One run of a case: nodes, workers and clients as processes on one timeline and one thread. The first phase injects
/// faults; in the second a majority is healed, and all work must finish.
/// </summary>
internal sealed partial class World : IDisposable
{
    // More steps than this without time advancing indicates an infinite loop.
    private const int MaxTurnsPerInstant = 1_000_000;
    private const long Settle = 300 * Timeline.Millisecond;

    private readonly Case _plan;
    private readonly Action<string>? _watch;
    private readonly SchedNode?[] _nodes;
    private readonly long[] _clocks;
    private readonly IWorkerActor?[] _workers;
    private readonly ClientActor?[] _clients;
    private readonly Dictionary<string, int> _lives = new(StringComparer.Ordinal);
    private readonly List<Process> _processes = [];
    private readonly HashSet<int> _open;
    private readonly HistoryChecker _checker;
    private readonly JobTypeMonitor _types;
    private readonly Fingerprint _fingerprint = new();
    private readonly Action<Event>? _record;
    private long _calls;
    private long _committed;
    private Exception? _failure;
    private bool _isHealed;
    private bool _isBootstrapped;
    private bool _isResting;
    private bool _isOver;

    /// <param name="watch">Called with a description of each event.</param>
    /// <param name="record">Called with each history event passed to the checker.</param>
    public World(Case plan, Action<string>? watch = null, Action<Event>? record = null)
    {
        (_plan, _watch, _record) = (plan, watch, record);
        Options = plan.Options;
        Random = new SeededRandom(Options.Seed, "world");
        Raft = new ModelRaft(Timeline, Options.Seed, Options.AllNodes, NewLogOptions(), Options.Spares);
        Network = new VirtualNetwork(Timeline, Options.Seed, NewNetworkOptions()) { Failed = Fail };
        _checker = new HistoryChecker(ClockError, Counts);
        Jobs = new JobRegistry(Options);
        _types = new JobTypeMonitor(this);
        Families = new FamilyMonitor(Counts);
        Restores = new RestoredClusters(Options.Seed, Timeline, Counts);
        Network.Observe = new SessionMonitor(this).Observe;
        Raft.Elected += OnElected;
        _nodes = new SchedNode?[Options.AllNodes];
        _clocks = new long[Options.AllNodes];
        _workers = new IWorkerActor?[Options.Workers];
        _clients = new ClientActor?[Options.Clients];
        _open = [.. Enumerable.Range(0, plan.Operations.Length)];
        SetClocks();
        if (Options.IsBlackBox)
        {
            (_history, _script) = (NewHistory(), RunApplicationAsync);
        }
    }

    public static string[] Queues { get; } = ["mail", "reports"];

    /// <summary>
    /// The maximum difference between cluster time and true time. Healthy clocks are off by up to 250 ms, and the
    /// remaining 150 ms allow for the drift of process clocks.
    /// </summary>
    public static TimeSpan ClockError { get; } = TimeSpan.FromMilliseconds(400);

    public Timeline Timeline { get; } = new();

    public Options Options { get; }

    public SeededRandom Random { get; }

    public ModelRaft Raft { get; }

    public VirtualNetwork Network { get; }

    public Counts Counts { get; } = new();

    public JobRegistry Jobs { get; }

    public FamilyMonitor Families { get; }

    /// <summary>Returns whether this kind of fault is planned in this run.</summary>
    public bool HasFault(FaultKind kind) => Array.Exists(_plan.Faults, fault => fault.Kind == kind);

    public bool IsWatched => _watch is not null;

    public ILoggerFactory Loggers(string process) => new WorldLogger(this, process);

    public void Tell(string what) =>
        _watch?.Invoke(FormattableString.Invariant($"{Timeline.Now / (double)Timeline.Second,10:0.000000} {what}"));

    /// <summary>True if the clocks of a majority of nodes are wrong at some point in this run.</summary>
    public bool HasWrongTimes => HasFault(FaultKind.StepClocks);

    // True if this simulation includes large clock jumps, from wrong clocks or suspended machines. After a jump, a new
    // leader trusts its clock only once an operator accepts the time.
    private bool HasLeaps => HasWrongTimes || HasFault(FaultKind.Sleep);

    /// <summary>True in the second phase, when no more faults are injected.</summary>
    public bool IsHealed => _isHealed;

    /// <summary>Fails the run with an error.</summary>
    public void Fail(Exception error) => _failure ??= error;

    /// <summary>
    /// Passes an event to the checker. A violation is recorded as well as thrown, because a simulated process's task
    /// would swallow the exception.
    /// </summary>
    public void Saw(Event seen)
    {
        _record?.Invoke(seen);
        _fingerprint.Add(seen);
        if (_script is not null)
        {
            return;
        }

        try
        {
            _checker.Take(seen);
        }
        catch (Exception error)
        {
            Fail(error);
            throw;
        }
    }

    /// <summary>Records that a worker rejected a run because it does not support the job's type.</summary>
    public void Rejected(string run, string worker)
    {
        // Check only after the faults are healed, because until then the workers that support the type may be
        // unreachable.
        if (_isHealed && Array.Find(_workers, static each => each is WorkerActor { IsIdle: true }) is { } idle)
        {
            _types.Rejected(run, worker, idle.Process.Name);
        }
    }

    /// <inheritdoc cref="JobTypeMonitor.Retried"/>
    public void Retried(string run) => _types.Retried(run);

    /// <summary>Records the start of a client request and returns its number.</summary>
    public long Ask(string? submits, long? dueAt, string? content)
    {
        Saw(new CallStarted(Timeline.Now, ++_calls, submits, dueAt, content));
        return _calls;
    }

    /// <summary>
    /// Called before a node applies an entry. The first call for an index reports the entry as committed.
    /// </summary>
    public void Commit(long index, long term, in ReadOnlySequence<byte> entry)
    {
        if (index > _committed)
        {
            _committed = index;
            Saw(new EntryCommitted(Timeline.Now, index, term, entry.ToArray()));
            if (_checker.HasOccurrenceCome)
            {
                TargetedFaults(index);
            }
        }
    }

    /// <summary>Other clusters, restored from backups of this one.</summary>
    public RestoredClusters Restores { get; }

    /// <summary>Records that an operation completed.</summary>
    public void Done(int operation) => _open.Remove(operation);

    /// <summary>Runs the case to completion.</summary>
    public Report Run()
    {
        try
        {
            Begin();
            RunUntilOver();
            Saw(new Quiesced(Timeline.Now));
        }
        catch (Exception error)
        {
            Fail(error);
        }

        CountUp();
        var fault = _failure is AggregateException { InnerException: { } inner } ? inner : _failure;
        return new Report(
            Options.Seed, _fingerprint.Value, Options.SafetyMs / 1_000.0, Counts,
            (fault as PropertyViolationException)?.Property ?? fault?.GetType().Name, fault)
        {
            CalledMethods = [.. (_history?.Calls ?? []).Select(static call => call.Method).Distinct()],
        };
    }

    public void Dispose()
    {
        Array.ForEach(_nodes, static node => node?.Dispose());
        _checker.Dispose();
        Restores.Dispose();
    }

    private void Begin()
    {
        for (var number = 1; number <= Options.AllNodes; number++)
        {
            StartNode(number);
        }

        new ClientActor(this, NewProcess("c0", 0)).Found(OnBootstrapped);
        foreach (var fault in _plan.Faults)
        {
            Timeline.After(fault.AtMs * Timeline.Millisecond, () => Happen(fault));
        }

        Timeline.After(Options.SafetyMs * Timeline.Millisecond, Heal);
    }

    private void OnBootstrapped()
    {
        _isBootstrapped = true;
        KeepResumed();
        if ((HasLeaps || Options.IsBlackBox) && Options.ConfirmsTime)
        {
            KeepTime();
        }

        for (var number = 1; number <= Options.Workers; number++)
        {
            StartWorker(number);
        }

        for (var number = 1; number <= Options.Clients; number++)
        {
            StartClient(number);
        }

        if (Options.HasWaits)
        {
            new ClientActor(this, NewProcess("family-operator", 0)).KeepFamiliesMoving();
        }

        PlanZones();
        if (_script is not null)
        {
            StartScript(_script);
        }
    }

    // Once the queues exist and the faults are healed, starts operators that resume queues and unblock keys.
    private void KeepResumed()
    {
        if (_isBootstrapped && _isHealed && Array.Exists(_plan.Operations, each => each.Kind == OperationKind.Pause))
        {
            new ClientActor(this, NewProcess("operator", 0)).KeepResumed();
        }

        if (_isBootstrapped && _isHealed && Options.HasKeySettings)
        {
            new ClientActor(this, NewProcess("key-operator", 0)).KeepKeysReset();
        }

        if (_isBootstrapped && _isHealed && Options.HasWaits)
        {
            new ClientActor(this, NewProcess("dependency-operator", 0)).KeepFailedDependenciesCancelled();
        }

        if (_isBootstrapped && _isHealed && Options.IsOrdered)
        {
            new ClientActor(this, NewProcess("unblocker", 0)).KeepUnblocked();
        }

        if (_isBootstrapped && _isHealed && Counts.WrongClocks > 0 && !HasLeaps && !Options.IsBlackBox)
        {
            KeepTime();
        }

        if (_isBootstrapped && _isHealed && Options.HasSchedules)
        {
            EndSchedules();
        }
    }

    private void KeepTime() => new ClientActor(this, NewProcess("clockmaker", 0)).KeepTime();

    private void RunUntilOver()
    {
        var lastMs = _plan.Operations.Select(static operation => operation.AtMs).Append(Options.SafetyMs).Max();

        // Allow five more minutes if machines are suspended. A suspension can make a worker snooze a job for that long,
        // if the job is waiting to run in isolation.
        var snoozeMs = HasFault(FaultKind.Sleep) ? 300_000 : 0;

        // The black-box workload has its own timeouts.
        var limit = Options.IsBlackBox ? long.MaxValue : (lastMs + Options.RestMsMax + snoozeMs) * Timeline.Millisecond;
        while (!_isOver)
        {
            RunTasks();
            if (_failure is not null)
            {
                return;
            }

            if (Timeline.Awake > limit || !Timeline.RunNext())
            {
                throw new PropertyViolationException(
                    "liveness",
                    $"{_open.Count} operations and {_checker.LiveCount} jobs do not come to their end: "
                    + $"{_plan.Operations.ElementAtOrDefault(_open.DefaultIfEmpty(-1).Min())} {_checker.FirstLive}");
            }

            CheckOver();
        }
    }

    private bool IsQuiet => _isHealed && _isBootstrapped && _open.Count == 0 && _checker.LiveCount == 0
        && _checker.ScheduleCount == 0 && !_isMembershipChanging;

    private void CheckOver()
    {
        if (!_isResting && IsQuiet)
        {
            _isResting = true;

            // Check again after a delay, because a finished job's follow-up may still be submitted.
            Timeline.After(Settle, () => _isOver = _isResting = IsQuiet);
        }
    }

    private void RunTasks()
    {
        for (var turns = 0; RunRound() && _failure is null; turns++)
        {
            if (turns > MaxTurnsPerInstant)
            {
                throw new PropertyViolationException("liveness", "A process is in an infinite loop.");
            }
        }
    }

    private bool RunRound()
    {
        var hasRun = false;
        for (var i = 0; i < _processes.Count; i++)
        {
            while (_processes[i].RunOne())
            {
                hasRun = true;
                if (_failure is not null)
                {
                    return false;
                }
            }

            Rule.Hold("repeatable", !_processes[i].HasForeignTask, $"{_processes[i].FullName} uses another thread.");
        }

        return hasRun;
    }

    private Process NewProcess(string name, int maxDrift)
    {
        var life = _lives.GetValueOrDefault(name) + 1;
        _lives[name] = life;
        var drift = (int)new SeededRandom(Options.Seed, $"{name}/{life}/drift").Between(-maxDrift, maxDrift + 1);
        var process = new Process(Timeline, Options.Seed, name, life, drift);
        process.Changed = state => Saw(new ProcessChanged(Timeline.Now, process.FullName, state));
        _processes.RemoveAll(static each => !each.IsAlive);
        _processes.Add(process);
        Tell($"{name} begins life {life}");
        return process;
    }

    private void StartNode(int number)
    {
        if (_retired.Contains(number))
        {
            return;
        }

        var process = NewProcess($"n{number}", Options.NodeDriftPerMillion);
        process.Clock.WallOffset = _clocks[number - 1];
        var node = new SchedNode(this, number, process);
        _nodes[number - 1]?.Dispose();
        _nodes[number - 1] = node;
        node.Start();
    }

    private void StartWorker(int number)
    {
        var worker = NewWorker(NewProcess($"w{number}", Options.WorkerDriftPerMillion), number);
        _workers[number - 1] = worker;
        worker.Start(() =>
        {
            worker.Process.Kill();
            Timeline.After(10 * Timeline.Millisecond, () => StartWorkerAgain(number, worker));
        });
    }

    private void StartWorkerAgain(int number, IWorkerActor last)
    {
        if (_workers[number - 1] == last)
        {
            StartWorker(number);
        }
    }

    private void StartClient(int number)
    {
        var client = new ClientActor(this, NewProcess($"c{number}", 0));
        _clients[number - 1] = client;
        client.Start(_open.Where(static each => each >= 0).Order()
            .Select(each => (each, _plan.Operations[each]))
            .Where(each => each.Item2.Client == number));
    }

    private void OnElected(int index)
    {
        Counts.LeaderChanges++;
        Tell($"n{index + 1} is elected in term {Raft.LogOf(index)!.LeaderTerm}");
    }

    private void CountUp()
    {
        Counts.LeaderChanges = Math.Max(0, Counts.LeaderChanges - 1);
        Counts.Unknowns = Raft.Counts.Unknowns;
        Counts.Installs = Raft.Counts.Installs;
        Counts.CutTails = Raft.Counts.CutTails;
        Counts.Fallbacks = Raft.Counts.Fallbacks;
        Counts.Finished = Counts.Jobs - _checker.LiveCount;
    }

    private ModelLogOptions NewLogOptions() => new()
    {
        Slow = Options.SlowPerMille,
        SlowMax = Options.SlowMsMax * Timeline.Millisecond,
        Lost = Options.LostPerMille,
        FlushMax = Options.FlushUsMax * Timeline.Microsecond,
        Rejected = Options.RejectedPerMille,
        Unknown = Options.UnknownPerMille,
        CheckpointEvery = Options.CheckpointEvery,
        CutsFreely = Options.CutsFreely,
    };

    private NetworkOptions NewNetworkOptions() => new()
    {
        Slow = Options.SlowPerMille,
        SlowMax = Options.SlowMsMax * Timeline.Millisecond,
        LostRequests = Options.LostPerMille,
        LostResponses = Options.LostPerMille,
        Breaks = Options.LostPerMille / 4,
    };
}
