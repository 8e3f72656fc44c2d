using Sched.Engine.Applier;
using Sched.Tests.Checker.History;

namespace Sched.Tests.Simulator.Clock;

/// <summary>
/// One incarnation of a simulated process, with its tasks, clock and random numbers. Killing it drops its tasks and
/// timers. While it is paused, its events are queued.
/// </summary>
internal sealed class Process
{
    private readonly Timeline _timeline;
    private readonly SeededRandom _random;
    private readonly Queue<Action> _waiting = new();
    private readonly LinkedList<Action> _atDeath = new();

    /// <param name="life">The incarnation number.</param>
    public Process(Timeline timeline, ulong seed, string name, int life, int driftPerMillion = 0)
    {
        _timeline = timeline;
        _random = new SeededRandom(seed, $"{name}/{life}/random");
        Name = name;
        Life = life;
        FullName = $"{name}/{life}";
        Clock = new ProcessClock(timeline, this, life * 1_000L * Timeline.Second, driftPerMillion);
    }

    public string Name { get; }

    public int Life { get; }

    /// <summary>A name that is unique to this incarnation.</summary>
    public string FullName { get; }

    /// <summary>Called when the process is paused, resumes or exits.</summary>
    public Action<ProcessState> Changed { get; set; } = static _ => { };

    public SerialScheduler Scheduler { get; } = new(usesThreadPool: false);

    /// <summary>The scheduler for job handlers.</summary>
    public SerialScheduler Handlers { get; } = new(usesThreadPool: false);

    public ProcessClock Clock { get; }

    public bool IsAlive { get; private set; } = true;

    public bool IsPaused { get; private set; }

    /// <summary>
    /// True if the process may have tasks to run, because it has received an event since its last task finished.
    /// </summary>
    public bool IsAwake { get; private set; } = true;

    /// <summary>When its last pause ended; -1 if it was never paused.</summary>
    public long ResumedAt { get; private set; } = -1;

    public ulong Random() => _random.Next();

    /// <summary>Runs an action in this process after a delay in true time.</summary>
    public void After(long ticks, Action action) => _timeline.After(ticks, this, action);

    /// <summary>Runs an action in this process now.</summary>
    public void Run(Action action)
    {
        if (IsPaused)
        {
            _waiting.Enqueue(action);
        }
        else if (IsAlive)
        {
            IsAwake = true;
            action();
        }
    }

    /// <summary>Runs an action with an argument, without allocating a closure.</summary>
    public void Run<T>(Action<T> action, T argument)
    {
        if (IsPaused)
        {
            _waiting.Enqueue(() => action(argument));
        }
        else if (IsAlive)
        {
            IsAwake = true;
            action(argument);
        }
    }

    /// <summary>True if another thread queued a task on this process, which makes the run nondeterministic.</summary>
    public bool HasForeignTask => Scheduler.HasTaskFromOtherThread || Handlers.HasTaskFromOtherThread;

    /// <summary>Runs one waiting task. Returns false if there is none.</summary>
    public bool RunOne() =>
        IsAwake = IsAwake && IsAlive && !IsPaused && (Scheduler.TryRunNextTask() || Handlers.TryRunNextTask());

    public void Kill()
    {
        IsAlive = false;
        IsPaused = false;
        _waiting.Clear();
        Changed(ProcessState.Gone);
        foreach (var action in _atDeath.ToArray())
        {
            action();
        }

        _atDeath.Clear();
    }

    /// <summary>
    /// Registers an action to run when the process exits. Pass the returned node to Forget to unregister it.
    /// </summary>
    public LinkedListNode<Action> AtDeath(Action action) => _atDeath.AddLast(action);

    public void Forget(LinkedListNode<Action> atDeath)
    {
        if (atDeath.List == _atDeath)
        {
            _atDeath.Remove(atDeath);
        }
    }

    public void Pause()
    {
        if (IsAlive && !IsPaused)
        {
            IsPaused = true;
            Changed(ProcessState.Paused);
        }
    }

    public void Resume()
    {
        if (!IsPaused)
        {
            return;
        }

        IsPaused = false;
        IsAwake = true;
        ResumedAt = _timeline.Now;
        Changed(ProcessState.Running);
        while (!IsPaused && _waiting.TryDequeue(out var action))
        {
            action();
        }
    }
}
