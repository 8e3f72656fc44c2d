using Sched.Tests.BlackBox;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>A <c>schedctl worker</c> process for one queue, after which it is named.</summary>
/// <param name="arguments">The subcommand, followed by its own arguments.</param>
internal sealed class SchedctlWorker(
    History history, string queue, string[] launcher, string endpoints, string[] arguments)
    : IWorkerProgram, IDisposable
{
    private const int Slots = 4;

    private volatile WorkerProcess? _worker;
    private int _lives;

    public string Name => queue;

    public RunningProgram? Process { get; private set; }

    /// <summary>The latest incarnation.</summary>
    public WorkerProcess Worker => _worker!;

    public void Start()
    {
        Process?.Dispose();
        _worker = history.AddWorker(new WorkerProcess($"{queue}-{++_lives}", Slots) { IsRemote = true });
        Process = new RunningProgram(
            launcher[0],
            [
                .. launcher[1..], Checkout.Schedctl, "worker", arguments[0], "--namespace", WorkloadRunner.Namespace,
                "--queue", queue, "--slots", $"{Slots}", .. arguments[1..],
            ],
            endpoints);
    }

    public Task KillAsync()
    {
        Worker.HasExited = true;
        return Process!.KillAsync();
    }

    /// <summary>Ends the process after the final reads.</summary>
    public Task StopAsync() => Process!.HasExited
        ? throw new InvalidOperationException($"The {queue} worker exited by itself. {Process.Text}")
        : Process.KillAsync();

    public void Dispose() => Process?.Dispose();
}
