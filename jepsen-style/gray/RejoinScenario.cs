using Sched.JepsenStyle.Durability;
using Sched.Sdk;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Gray;

/// <summary>
/// A node rejoins after the cluster's data has grown so much that its disk cannot hold both its old state and the new
/// checkpoint. The node must raise an alert, avoid filling its disk, and catch up automatically once space is freed.
/// </summary>
internal sealed class RejoinScenario(string schedd) : IGrayScenario
{
    private const int ImageMb = 900;
    private const int ReserveMb = 100;
    private const int FreeMb = 150;
    private const int JobsTogether = 50;
    private const int PayloadBytes = 60_000;
    private const string Alert = "NO_SPACE_FOR_CHECKPOINT";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Watched = TimeSpan.FromSeconds(5);

    public string Name => "returning";

    public async Task<ScenarioResult> RunAsync(string directory, bool isShort, CancellationToken cancellation)
    {
        if (DiskImage.Rejection(directory) is { } rejection)
        {
            return ScenarioResult.NotTried(rejection);
        }

        using var disks = new DiskImages(directory, ImageMb);
        using var cluster = new ProductionCluster(schedd, directory)
        {
            Settings = [.. Settings.OftenCheckpoints, "--disk-reserve-mb", $"{ReserveMb}"],
        };
        await cluster.StartAsync(cancellation);
        await cluster.StartWorkloadAsync();
        using var client = cluster.NewClient();
        var unreachable = cluster.Nodes[2];
        await unreachable.StopAsync();
        await GrowAsync(client, isShort ? 2_500 : 4_000, cancellation);
        var grown = (await client.ReadClusterAsync(cancellation)).Members.Max(static member => member.LastIndex);
        if (!await Eventually.HoldsAsync(() => HaveCutAsync(client, grown, cancellation), Timeout))
        {
            return new ScenarioResult(false, $"no checkpoint of the other nodes contains all entries up to {grown}");
        }

        var filler = new DiskFiller(unreachable.Directory);
        filler.Leave(FreeMb);
        unreachable.Start();
        var isInAlert = await Eventually.HoldsAsync(() => HasAlertAsync(client, unreachable, cancellation), Timeout);
        var leastMb = long.MaxValue;
        await Eventually.HoldsAsync(
            () =>
            {
                leastMb = Math.Min(leastMb, new DriveInfo(unreachable.Directory).AvailableFreeSpace >> 20);
                return false;
            },
            Watched);

        await filler.DisposeAsync();
        var hasCaughtUp = await Eventually.HoldsAsync(
            () => HasAppliedAsync(client, unreachable, grown, cancellation), Timeout);
        var result = new ScenarioResult(
            isInAlert && leastMb >= ReserveMb / 2 && hasCaughtUp,
            $"{unreachable.Name} rejoined with {FreeMb} MB of free space: at least {leastMb} MB stayed free, {Alert} "
                + $"{(isInAlert ? "fired" : "is missing")}; with more space it "
                + (hasCaughtUp ? "caught up" : "did not catch up"));
        return await result.CheckAsync(cluster, cancellation);
    }

    private static async Task GrowAsync(SchedClient client, int jobs, CancellationToken cancellation)
    {
        var job = new JobRequest
        {
            Type = "t",
            Queue = "large",
            Delay = TimeSpan.FromDays(1),
            Payload = new byte[PayloadBytes],
        };
        for (var left = jobs; left > 0; left -= JobsTogether)
        {
            await client.TrySubmitManyAsync([.. Enumerable.Repeat(job, JobsTogether)], cancellation);
        }
    }

    // Returns whether the other nodes have compacted their logs past the given index, which forces the rejoining node
    // to download a full checkpoint. Each call also submits a job, so that the nodes keep writing checkpoints.
    private static async Task<bool> HaveCutAsync(SchedClient client, long index, CancellationToken cancellation)
    {
        await client.SubmitAsync(new JobRequest { Type = "t", Delay = TimeSpan.FromDays(1) }, cancellation);
        var members = (await client.ReadClusterAsync(cancellation)).Members;
        return members.Where(static member => member.IsReachable)
            .All(member => member.LastIndex - member.RetainedEntries > index);
    }

    private static async Task<bool> HasAlertAsync(
        SchedClient client, ProductionNode node, CancellationToken cancellation) =>
        (await FindAsync(client, node, cancellation)).Alerts.Any(static alert => alert.Kind == Alert);

    // The workload keeps the log growing. The final check requires the node to have applied all of it.
    private static async Task<bool> HasAppliedAsync(
        SchedClient client, ProductionNode node, long index, CancellationToken cancellation) =>
        (await FindAsync(client, node, cancellation)).AppliedIndex > index;

    private static async Task<V1.Member> FindAsync(
        SchedClient client, ProductionNode node, CancellationToken cancellation) =>
        (await client.ReadClusterAsync(cancellation)).Members.Single(member => member.Name == node.Name);
}
