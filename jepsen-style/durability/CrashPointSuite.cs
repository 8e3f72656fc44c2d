using System.Runtime.CompilerServices;
using Sched.JepsenStyle.Durability.Shim;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Simulates a crash after every file system step of a node: during its first start, log rotation, checkpoints, a
/// rewrite of the store and offline commands. The node must always restart with every acknowledged job. Instead of
/// killing the process, the suite pauses it and copies its files as a kill or a power loss would leave them.
/// </summary>
internal sealed class CrashPointSuite(string schedd)
{
    public const string Kind = "steps";
    private const string Killed = "killed";
    private const string Powerless = "without power";
    private const string FirstStart = "first start";
    private const string Bootstrap = "bootstrap";
    private const string Work = "work";
    private const string Force = "force-quorum";
    private const string AcceptLoss = "--accept-loss";
    private const string Restore = "restore";
    private const int RetiredCode = 71;
    private const string Name = "n1";
    private const int ConcurrentReaders = 16;
    private const int PayloadBytes = 60_000;

    // Enough jobs to almost fill one log file.
    private const int JobsBefore = 270;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly List<string> _acknowledged = [];
    private readonly List<StepState> _states = [];

    public async IAsyncEnumerable<Round> RunAsync(
        int seed, int rounds, string directory, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var library = Path.Combine(directory, "disk.so");
        if (await ShimLibrary.BuildAsync(directory, library) is { } rejection)
        {
            yield return new Round(Kind, seed, RoundResult.Skipped, rejection);
            yield break;
        }

        using var first = new ProductionNode(schedd, Name, Path.Combine(directory, "first"));
        using var cluster = new ProductionCluster(schedd, directory, nodes: 1)
        {
            Seed = seed,
            Timeout = Timeout,
            Settings = [.. Settings.OftenCheckpoints, "--checkpoint-entries", "10"],
        };
        first.Settings = cluster.Nodes[0].Settings;
        await PlayFirstStartsAsync(library, first, cancellation);
        await PlayAsync(library, cluster, cancellation);
        foreach (var state in Choose(seed, rounds))
        {
            var node = state.Act is FirstStart or Bootstrap ? first : cluster.Nodes[0];
            var fault = await FaultOfAsync(state, node, cluster, cancellation);
            await node.KillAsync();
            yield return RoundOf(seed, state, fault);
        }
    }

    private static Round RoundOf(int seed, StepState state, string? fault)
    {
        var what = $"{state.Act}, {state.End} after {state.Step}";
        if (fault is not null)
        {
            return new Round(Kind, seed, RoundResult.Failed, $"{what}, in {state.Directory}: {fault}");
        }

        Directory.Delete(state.Directory, recursive: true);
        return new Round(Kind, seed, RoundResult.Held, what) { Acknowledged = state.Acknowledged };
    }

    // Picks the crash states to test. The last step of each kind is picked first, because the node has stored the most
    // data by then. The remaining states are picked at random. Many steps leave the same files, which are tested once.
    private IEnumerable<StepState> Choose(int seed, int rounds)
    {
        var random = new Random(seed);
        var last = _states.GroupBy(static state => state.Kind).Select(static same => same.Last()).ToHashSet();
        return _states.OrderByDescending(last.Contains).ThenBy(_ => random.Next())
            .DistinctBy(static state => (state.Act, state.Acknowledged, DirectoryDigest.Compute(state.Directory)))
            .Take(rounds);
    }

    // A first start precedes the fixture's tokens and objects, so it has its own node.
    private async Task PlayFirstStartsAsync(string library, ProductionNode node, CancellationToken cancellation)
    {
        await node.SetUpAsync();
        foreach (var act in (string[])[FirstStart, Bootstrap])
        {
            await WatchAsync(act, library, node, async () =>
            {
                await StartAsync(node, act);
                using var client = node.NewSocketClient();
                await SubmitAsync(client, 1, cancellation);
                await node.StopAsync();
            });
            await node.LoseDiskAsync();
            _acknowledged.Clear();
        }
    }

    private async Task PlayAsync(string library, ProductionCluster cluster, CancellationToken cancellation)
    {
        var node = await cluster.StartAsync(cancellation);
        await cluster.StartWorkloadAsync();
        if (await cluster.CheckAsync(cancellation) is [var finding, ..])
        {
            throw new InvalidOperationException($"Before the first crash: {finding}");
        }

        using var client = new SchedClient(cluster.ClientOptions(cluster.Tokens.Load) with { Timeout = Timeout });
        await SubmitAsync(client, JobsBefore, cancellation);
        await node.StopAsync();
        var log = LogFilesOf(node);
        await WatchAsync(Work, library, node, async () =>
        {
            Settings.ShareSegments(node);
            node.Start();
            await SubmitAsync(client, 1, cancellation);
            await node.SchedctlAsync("cluster", "rewrite-stores");
            while (LogFilesOf(node).Intersect(log).Any() || File.Exists($"{node.Directory}/store/hlog.0"))
            {
                await SubmitAsync(client, 1, cancellation);
            }

            await node.StopAsync();
        });

        node.Start();
        var backup = await cluster.BackUpAsync(cancellation);
        await node.StopAsync();
        await WatchAsync(Force, library, node, () => node.ScheddAsync(Force, AcceptLoss));
        await node.LoseDiskAsync();
        await WatchAsync(Restore, library, node, () => node.ScheddAsync(Restore, backup));
    }

    // Returns when the node is the leader.
    private static async Task StartAsync(ProductionNode node, string act)
    {
        node.Configure("bootstrap", act == Bootstrap);
        File.Delete(node.LogFile);
        node.Start();
        await Eventually.HoldsAsync(
            () => node.HasExited || (File.Exists(node.LogFile) && node.HasLogged(LogEvent.Leading)), Timeout);
        if (node.HasExited)
        {
            throw new InvalidOperationException($"The node exited with code {node.ExitCode}: {node.LastLines(5)}");
        }
    }

    private static string[] LogFilesOf(ProductionNode node) =>
        Directory.GetFiles(Path.Combine(node.Directory, "wal"), "*.log");

    private async Task WatchAsync(string act, string library, ProductionNode node, Func<Task> play)
    {
        var copies = Path.Combine(Path.GetDirectoryName(library)!, act.Replace(' ', '-') + "-ends");
        var synced = new SyncedDirectory(node.Directory, Path.Combine(copies, "synced"));
        var socket = library + ".sock";
        using var stops = new CrashPoints(socket, step =>
        {
            // Skip files whose content is irrelevant, such as the disk health probe.
            if (step[1] is "pulse" or "admin.sock" or "lock")
            {
                return;
            }

            synced.Take(step);
            Keep(act, Killed, step, copies, target => DirectoryCopy.Of(node.Directory, target));
            if (step[0] == "sync")
            {
                Keep(act, Powerless, step, copies, synced.WriteTo);
            }
        });
        ShimLibrary.Preload(library, node, "SHIM_STOPS", socket);
        await play();
        await stops.EndAsync();
        node.Environment.Clear();
    }

    private void Keep(string act, string end, string[] step, string copies, Action<string> copy)
    {
        int acknowledged;
        lock (_acknowledged)
        {
            acknowledged = _acknowledged.Count;
        }

        var directory = Path.Combine(copies, $"{_states.Count}");
        copy(Path.Combine(directory, Name));
        _states.Add(new StepState(act, end, string.Join(' ', step), directory, acknowledged));
    }

    private async Task SubmitAsync(SchedClient client, int count, CancellationToken cancellation)
    {
        var jobs = Enumerable.Range(_acknowledged.Count, count).Select(static number => new JobRequest
        {
            Id = $"j{number}",
            Type = "t",
            Payload = new byte[PayloadBytes],
        }).ToArray();
        foreach (var some in jobs.Chunk(50))
        {
            await Task.WhenAll(some.Select(job => client.SubmitAsync(job, cancellation)));
            lock (_acknowledged)
            {
                _acknowledged.AddRange(some.Select(static job => job.Id!));
            }
        }
    }

    /// <summary>
    /// Starts a node from the files of a crash state and checks its jobs. Returns an error message, or null if the
    /// check passes.
    /// </summary>
    private async Task<string?> FaultOfAsync(
        StepState state, ProductionNode node, ProductionCluster cluster, CancellationToken cancellation)
    {
        var files = Path.Combine(state.Directory, Name);
        if (state.Act == Restore && !File.Exists(Path.Combine(files, "node.json")))
        {
            // The restore crashed before creating a valid data directory, so there is nothing to check.
            return null;
        }

        await node.LoseDiskAsync();
        DirectoryCopy.Of(files, node.Directory);
        try
        {
            if (state.Act == Force)
            {
                await node.ScheddAsync(Force, AcceptLoss);
            }

            await StartAsync(node, state.Act);
            using var client = node.NewSocketClient();
            await Parallel.ForEachAsync(
                _acknowledged.Take(state.Acknowledged),
                new ParallelOptions { MaxDegreeOfParallelism = ConcurrentReaders, CancellationToken = cancellation },
                async (id, stop) => await client.GetAsync(id, stop));
            if (node != cluster.Nodes[0])
            {
                return null;
            }

            await cluster.CatchUpTimeAsync(isRestored: state.Act == Restore, cancellation);
            return (await cluster.CheckAsync(cancellation)).FirstOrDefault();
        }
        catch (InvalidOperationException) when (state.Act == Restore && node.HasExited && node.ExitCode == RetiredCode)
        {
            // This is expected: schedd refuses to open the directory left by an interrupted restore.
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or SchedException)
        {
            return e.Message;
        }
    }
}
