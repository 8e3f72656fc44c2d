using Sched.Sdk;
using Sched.Tests.Simulator.Actors;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator;

/// <content>Runs a test's own script against the simulated cluster, instead of a random workload.</content>
internal sealed partial class World
{
    private Func<Process, Task>? _script;

    /// <summary>
    /// Runs a script on virtual time, with the real SDK and real nodes but no random faults. The history checker is
    /// off, because it does not track the script's jobs. Rethrows exceptions from the script or any simulated process.
    /// </summary>
    public static void Play(Func<ScriptContext, Task> script, bool startsAtInitialLevel = false)
    {
        var options = new Plan.Options
        {
            Seed = 1,
            Workers = 0,
            Clients = 0,
            SafetyMs = 0,
            ClientTimeoutMs = 600_000,
            UnknownPerMille = 0,
            RejectedPerMille = 0,
            SlowPerMille = 0,
            LostPerMille = 0,
            ReadFailuresPerMille = 0,
            CheckpointEvery = int.MaxValue,
            StartsAtInitialLevel = startsAtInitialLevel,
        };
        var plan = new Plan.Case("script", options, [], []);
        if (Simulation.Run(NewWorld).Fault is { } fault)
        {
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(fault);
        }

        World NewWorld()
        {
            var world = new World(plan);
            world._script = process => script(new ScriptContext(world, process));
            return world;
        }
    }

    /// <summary>Injects a fault that is never healed.</summary>
    public void InjectIntoLeader(Plan.FaultKind kind) =>
        Timeline.After(0, () => HappenToNode(new Plan.Fault(0, kind, 0, 0), Raft.Leader + 1));

    /// <summary>Suspends all machines, which lets a long time pass without simulating it.</summary>
    public void SuspendMachines(TimeSpan duration) => Timeline.After(0, () => Sleep(duration.Ticks));

    private void StartScript(Func<Process, Task> script)
    {
        // A dummy pending operation keeps the run from ending before the script does.
        _open.Add(-1);

        // The process has the first client's name, so that the faults of that client's network affect it.
        var process = NewProcess("c1", 0);
        Run(process, async () =>
        {
            await script(process);
            _isOver = true;
        });
    }
}

/// <summary>The process in which a script runs.</summary>
internal sealed class ScriptContext(World world, Process process)
{
    public SchedClient Client { get; } = new ClientActor(world, process).Client;

    public TimeProvider Time => process.Clock;

    /// <summary>Default options for a worker in this process.</summary>
    public JobWorkerOptions WorkerOptions => WorkerActor.OptionsOf(world, process);

    /// <summary>Lets simulated time pass.</summary>
    public Task WaitAsync(TimeSpan delay)
    {
        var time = Time;
        return Task.Delay(delay, time, CancellationToken.None);
    }

    /// <inheritdoc cref="World.SuspendMachines"/>
    public void SuspendMachines(TimeSpan duration) => world.SuspendMachines(duration);

    /// <inheritdoc cref="World.InjectIntoLeader"/>
    public void InjectIntoLeader(Plan.FaultKind kind) => world.InjectIntoLeader(kind);
}
