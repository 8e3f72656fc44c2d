using Sched.Tests.BlackBox;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>Injects one fault after another into the nodes, and independently into the applications.</summary>
internal sealed class FaultInjector(
    ProductionCluster cluster, IWorkerProgram[] workers, FaultyNetwork network, History history,
    int seed)
{
    private const int MaxNodeFaultMs = 5_000;

    // Longer than the default session TTL.
    private const int MaxWorkerFaultMs = 22_000;

    /// <summary>Completes at about the given time, when all faults are healed.</summary>
    public Task RunAsync(DateTimeOffset until, CancellationToken cancellation) => Task.WhenAll(
        LoopAsync(new Random(2 * seed), MaxNodeFaultMs, ChooseNodeFaultAsync, until, cancellation),
        LoopAsync(new Random((2 * seed) + 1), MaxWorkerFaultMs, ChooseWorkerFaultAsync, until, cancellation));

    private async Task LoopAsync(
        Random random, int maxMs, Func<Random, CancellationToken, Task<Fault>> choose, DateTimeOffset until,
        CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(random.Next(1_000, 5_000), cancellation);
            var fault = await choose(random, cancellation);
            var duration = new[] { TimeSpan.FromMilliseconds(random.Next(maxMs)), until - history.Now() }.Min();
            if (duration <= TimeSpan.Zero)
            {
                return;
            }

            history.AddFault(fault.Description, duration);
            await fault.InjectAsync();
            await Task.Delay(duration, cancellation);
            fault.Heal();
        }
    }

    private async Task<Fault> ChooseNodeFaultAsync(Random random, CancellationToken cancellation)
    {
        // An election may take long on a busy machine, which violates no guarantee.
        var any = cluster.Nodes[random.Next(cluster.Nodes.Length)];
        var node = random.Next(3) == 0 ? any : await cluster.PeekLeaderAsync(cancellation) ?? any;
        return random.Next(6) switch
        {
            0 => new($"Kill {node.Name}.", node.KillAsync, () => node.Start()),
            1 => Suspend($"Suspend {node.Name}.", node.Signal),
            2 => Suspend("Suspend all nodes.", signal => cluster.Nodes.ToList().ForEach(each => each.Signal(signal))),
            3 => Fault.Of("Drop all connections.", network.DropConnections, network.DropConnections),
            _ => Isolate(node.Name, node.ProcessId, keepsClients: random.Next(2) == 0),
        };
    }

    private Task<Fault> ChooseWorkerFaultAsync(Random random, CancellationToken cancellation)
    {
        var worker = workers[random.Next(workers.Length)];
        return Task.FromResult(random.Next(3) switch
        {
            0 => new($"Kill {worker.Name}.", worker.KillAsync, worker.Start),
            1 => Suspend($"Suspend {worker.Name}.", worker.Process!.SignalTree),
            _ => Isolate(worker.Name, worker.Process!.Id, keepsClients: false),
        });
    }

    private static Fault Suspend(string description, Action<UnixSignal> signal) =>
        Fault.Of(description, () => signal(UnixSignal.Stop), () => signal(UnixSignal.Continue));

    private Fault Isolate(string name, int process, bool keepsClients) => Fault.Of(
        $"Isolate {name}{(keepsClients ? " from the other nodes" : "")}.",
        () => network.Isolate(process, keepsClients),
        () => network.Rejoin(process));

    private sealed record Fault(string Description, Func<Task> InjectAsync, Action Heal)
    {
        public static Fault Of(string description, Action inject, Action heal) =>
            new(description, () => Task.Run(inject), heal);
    }
}
