using System.Globalization;
using Sched.Sdk;
using Sched.Tests.Integration.Server;
using Sched.Tests.Nodes;
using Xunit;

namespace Sched.Tests.Integration.Http;

/// <summary>
/// Suspends the leader, like a frozen VM, while twelve callers submit. Its connections stay open but never respond.
/// </summary>
[Trait("Category", "Heavy")]
public sealed class FrozenLeaderTests : ClientCluster
{
    private const int Callers = 12;

    // The name of the file that tells the callers to stop submitting. The client program then prints how long its
    // slowest submit took.
    private const string End = "end";

    private const string InPython = """
        import os, threading, time
        from schedclient import Sched
        sched, slowest, lock = Sched(), [0.0], threading.Lock()
        def run():
            while not os.path.exists("end"):
                begun = time.monotonic()
                sched.submit("t", queue="q")
                with lock: slowest.append(time.monotonic() - begun)
        threads = [threading.Thread(target=run) for _ in range(12)]
        for thread in threads: thread.start()
        print("begun", flush=True)
        for thread in threads: thread.join()
        print(max(slowest))
        """;

    private const string InNode = """
        import { existsSync } from "node:fs";
        import { Sched } from "schedclient";
        const [sched, slowest] = [new Sched(), []];
        async function run() {
          while (!existsSync("end")) {
            const begun = Date.now();
            await sched.job("t", { queue: "q" }).submit();
            slowest.push((Date.now() - begun) / 1000);
          }
        }
        const all = Array.from({ length: 12 }, run);
        console.log("begun");
        await Promise.all(all);
        console.log(slowest.reduce((a, b) => Math.max(a, b)));
        """;

    // The maximum time that a submit may take. A caller stuck on the frozen node would take at least 15 s.
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(10);

    private SchedClient? _client;

    public override ValueTask DisposeAsync()
    {
        _client?.Dispose();
        return base.DisposeAsync();
    }

    [Fact]
    public Task Python_callers_fail_over_to_another_node() =>
        RunAsync("python3", "python", "submit.py", InPython);

    [Fact]
    public Task Node_callers_fail_over_to_another_node() =>
        RunAsync("node", "node", "submit.mjs", InNode);

    [Fact]
    public async Task Dotnet_callers_fail_over_to_another_node()
    {
        var frozen = await Cluster.LeaderAsync();
        var client = _client = new SchedClient(new SchedClientOptions
        {
            Endpoints = [.. InOrder(frozen).Select(static node => $"http://{node.Address}")],
        });
        await client.SubmitAsync(new JobRequest { Type = "t" }, Stop);

        var submits = Enumerable.Range(0, Callers).Select(_ => SubmitAsync(client)).ToArray();
        await FreezeAsync(frozen);

        Assert.InRange((await Task.WhenAll(submits)).Max(), TimeSpan.Zero, Longest);
    }

    private async Task<TimeSpan> SubmitAsync(SchedClient client)
    {
        var slowest = TimeSpan.Zero;
        while (!File.Exists(Path.Combine(Dir, End)))
        {
            var begun = TimeProvider.System.GetTimestamp();
            await client.SubmitAsync(new JobRequest { Type = "t" }, Stop);
            var taken = TimeProvider.System.GetElapsedTime(begun);
            slowest = taken > slowest ? taken : slowest;
        }

        return slowest;
    }

    private async Task RunAsync(string program, string client, string name, string text)
    {
        Install(client);
        await File.WriteAllTextAsync(Path.Combine(Dir, name), text, Stop);
        var frozen = await Cluster.LeaderAsync();
        using var submits = Start(program, [name], frozen);
        await submits.WaitForOutputAsync("begun");

        await FreezeAsync(frozen);

        var end = await submits.EndAsync();
        Assert.True(end.ExitCode == 0, end.Error);
        var slowest = double.Parse(end.Out.Split('\n')[1], CultureInfo.InvariantCulture);
        Assert.InRange(slowest, 0, Longest.TotalSeconds);
    }

    // Suspends the leader, and stops the callers after failover. Each caller still completes its pending submit.
    private async Task FreezeAsync(ScheddNode leader)
    {
        leader.Process.Signal(UnixSignal.Stop);
        await Raft.Eventually.HoldsAsync(
            async () => (await Task.WhenAll(InOrder(leader).Skip(1).Select(node => node.SubmitAsync("later")))).All(
                static rejection => rejection is null),
            "the others accept jobs");
        await File.WriteAllTextAsync(Path.Combine(Dir, End), "", Stop);
    }

    // Puts the given node first, because clients try endpoints in order.
    private IEnumerable<ScheddNode> InOrder(ScheddNode first) => Cluster.Nodes.OrderByDescending(node => node == first);
}
