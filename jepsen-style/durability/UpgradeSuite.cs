using System.Net.Sockets;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Performs rolling upgrades and rollbacks under load, killing the leader after each. Finally it finalizes the upgrade
/// and checks that the old version can no longer start. From the baseline, it also runs the old clients throughout.
/// </summary>
/// <param name="schedd">The path of the old version of schedd.</param>
/// <param name="next">The path of the new version.</param>
/// <param name="forgotten">
/// The path of a new version that wrongly leaves the feature level unchanged; null if the old version is the baseline.
/// </param>
/// <param name="oldSchedctl">The path of the baseline's schedctl; null if the old version is this build.</param>
internal sealed class UpgradeSuite(string schedd, string next, string? forgotten, string? oldSchedctl)
{
    public const string Kind = "upgrade";

    private const int Submitters = 16;
    private const int MaxGapMs = 2_000;
    private const int NeedsOtherVersion = 72;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private long _longestGapMs;

    /// <summary>Upgrades this build to the version that <c>mutants next</c> has written to a directory.</summary>
    public static UpgradeSuite ToNextVersion(string schedd, string directory) => new(
        schedd,
        Path.GetFullPath(Path.Combine(directory, "next/schedd")),
        Path.GetFullPath(Path.Combine(directory, "forgotten/schedd")),
        oldSchedctl: null);

    /// <summary>Upgrades a build of the commit in <c>tests/upgrade-baseline</c> to this build.</summary>
    /// <param name="baseline">The directory with its ReadyToRun programs, as users would run them.</param>
    public static UpgradeSuite FromBaseline(string baseline, string schedd) => new(
        Path.GetFullPath(Path.Combine(baseline, "schedd")),
        schedd,
        forgotten: null,
        Path.GetFullPath(Path.Combine(baseline, "schedctl")));

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string place)
    {
        using var cluster = new ProductionCluster(schedd, place) { Seed = seed, Timeout = Timeout };
        await cluster.StartAsync(CancellationToken.None);
        using var old = oldSchedctl is null ? null : new OldClients(oldSchedctl, cluster);
        using var backup = await RunningBackup.StartAsync(cluster, place);
        for (var i = 0; i < rounds; i++)
        {
            yield return await RollOutAsync(cluster, old, seed + i, next, "upgrade");
            yield return await RollOutAsync(cluster, old, seed + i, schedd, "rollback");
        }

        if (forgotten is not null)
        {
            yield return await ForgetAsync(cluster, seed, forgotten);
        }

        yield return await RollOutAsync(cluster, old, seed + rounds, next, "upgrade");
        yield return await FinishAsync(cluster, old, seed);
        yield return await ReplayAsync(cluster, backup, seed);
        yield return new Round(Kind, seed, RoundResult.Held, $"longest pause: {_longestGapMs} ms without a submit");
    }

    // The finalization makes the backup take a second base. Without that base, a restore starts from the old version's,
    // and replays every upgrade, rollback and the finalization.
    private async Task<Round> ReplayAsync(ProductionCluster cluster, RunningBackup backup, int seed)
    {
        await cluster.WaitForAsync(
            () => Task.FromResult(backup.ListRanges() is [{ Bases.Count: 2 }]), "a new base", CancellationToken.None);
        var newBase = backup.ListRanges()[0].Bases[1];
        var digest = "";
        await cluster.WaitForAsync(
            async () => RunningBackup.IndexOf(digest = await backup.SampleDigestAsync()) >= newBase.Index,
            "a state after the new base", CancellationToken.None);
        await cluster.WaitForAsync(() => Task.FromResult(backup.Covers(digest)), "the backup", CancellationToken.None);
        await backup.KillAsync();
        var fromNew = await backup.RestoreDigestAsync(next, "--until-index", digest.Split('@')[1]);
        File.Delete(newBase.Path);
        var fromOld = await backup.RestoreDigestAsync(next, "--until-index", digest.Split('@')[1]);
        return new Round(
            Kind, seed, fromNew == digest && fromOld == digest ? RoundResult.Held : RoundResult.Failed,
            $"the cluster had state {digest}; a restore has {fromNew} from the new base, and {fromOld} from the old");
    }

    private async Task<Round> RollOutAsync(
        ProductionCluster cluster, OldClients? old, int seed, string program, string where)
    {
        await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed}{where}", Submitters);
        old?.StartSubmitting();
        await traffic.ReachAsync(500, 50, CancellationToken.None);
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync();
            await RestartAsync(node);
        }

        var leader = await cluster.FindLeaderAsync(CancellationToken.None);
        await leader.KillAsync();
        await RestartAsync(leader);
        var gap = traffic.WorstGapMs;
        var round = await CheckAsync(cluster, old, traffic, seed, $"{where}, {gap} ms without a submit");
        return gap <= MaxGapMs ? round : round with { End = RoundResult.Failed };

        // The other two nodes must serve first. They share this machine, so a starting node would slow their election.
        async Task RestartAsync(ProductionNode node)
        {
            await traffic.ReachAsync(100, 0, CancellationToken.None);
            await StartAsync(node, program);
            await traffic.ReachAsync(500, 50, CancellationToken.None);
        }
    }

    // A node whose behavior changed without a feature level bump must stop and leave its directory intact.
    private async Task<Round> ForgetAsync(ProductionCluster cluster, int seed, string program)
    {
        await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed}forgotten", Submitters);
        var leader = await cluster.FindLeaderAsync(CancellationToken.None);
        var node = cluster.Nodes.First(node => node != leader);
        await node.StopAsync();

        // It may exit before it is ready, because it replays the fixture's commands.
        node.Start(program);
        using var client = cluster.NewClient();
        await client.Queues().PauseQueueAsync(new() { Name = "later" });
        while (!node.HasExited)
        {
            await traffic.ReachAsync(100, 0, CancellationToken.None);
        }

        var (code, last) = (node.ExitCode, node.LastLines(1));
        await StartAsync(node, schedd);
        var round = await ConvergenceCheck.CheckAsync(
            Kind, seed, $"missing feature level bump: {last}", cluster, traffic, CancellationToken.None);
        return code == NeedsOtherVersion ? round : round with { End = RoundResult.Failed };
    }

    private async Task<Round> FinishAsync(ProductionCluster cluster, OldClients? old, int seed)
    {
        await using var traffic = new BackgroundLoad(cluster, $"{Kind}{seed}level", Submitters);
        old?.StartSubmitting();
        await traffic.ReachAsync(500, 50, CancellationToken.None);
        using var client = cluster.NewClient();
        var level = (await client.Cluster().FinalizeUpgradeAsync(new())).FeatureLevel;
        var node = cluster.Nodes[0];
        await node.StopAsync();
        node.Start(schedd);
        while (!node.HasExited)
        {
            await traffic.ReachAsync(10, 0, CancellationToken.None);
        }

        var last = node.LastLines(1);
        var isRejected = node.ExitCode == NeedsOtherVersion && MessageData.Has(last, "schedd:", $"{level}");
        await StartAsync(node, next);
        var round = await CheckAsync(cluster, old, traffic, seed, $"level {level}, then the old version: {last}");
        return isRejected ? round : round with { End = RoundResult.Failed };
    }

    // The old clients stop first, because the members' digests are compared while the log is idle.
    private async Task<Round> CheckAsync(
        ProductionCluster cluster, OldClients? old, BackgroundLoad traffic, int seed, string what)
    {
        _longestGapMs = Math.Max(_longestGapMs, traffic.WorstGapMs);
        var summary = old is null ? what : $"{what}; old clients ran {await old.CheckAsync()} jobs";
        return await ConvergenceCheck.CheckAsync(Kind, seed, summary, cluster, traffic, CancellationToken.None);
    }

    // Starts a node and waits for its readiness notification, as systemd would, so that the next node is not stopped
    // too early.
    private static async Task StartAsync(ProductionNode node, string program)
    {
        var path = $"{node.Directory}.notify";
        File.Delete(path);
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(path));
        node.Environment["NOTIFY_SOCKET"] = path;
        node.Start(program);
        node.Environment.Remove("NOTIFY_SOCKET");
        await manager.ReceiveAsync(new byte[64]).WaitAsync(Timeout);
    }
}
