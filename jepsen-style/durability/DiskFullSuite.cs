using System.Collections.Concurrent;
using System.Globalization;
using Sched.Sdk;
using Sched.Tests.Nodes;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Fills the disks of one, two and then all three nodes, to the last byte. Submits must succeed while a majority has
/// free space. After that, the nodes must report full disks, recover automatically once space is freed, and start again
/// from the files that they wrote while full. The first disk fills abruptly, so its node may exit on a failed write.
/// </summary>
/// <param name="schedd">The path of schedd.</param>
/// <param name="imageMb">The size of each node's disk.</param>
/// <param name="reserveMb">The nodes' disk reserve.</param>
/// <param name="submitters">The number of concurrent submitters.</param>
internal sealed class DiskFullSuite(string schedd, int imageMb, int reserveMb, int submitters)
{
    public const string Kind = "disk full";
    public const string LargeKind = "large disk full";

    // A channel of its own, because other alerts can use up a channel's hourly limit.
    private const string Channel = "disks";
    private const int SubmitsMeanwhile = 2_000;
    private const int FailStopCode = 70;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MessageTimeout = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<string> _wrong = [];

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        if (DiskImage.Rejection(directory) is { } rejection)
        {
            yield return new Round(Kind, seed, RoundResult.Skipped, rejection);
            yield break;
        }

        // Each round uses a new cluster, because an alert that still fires from an earlier round notifies nobody.
        for (var i = 0; i < rounds; i++)
        {
            var own = Directory.CreateDirectory(Path.Combine(directory, $"{seed + i}")).FullName;
            using var disks = new DiskImages(own, imageMb);
            using var cluster = new ProductionCluster(schedd, own)
            {
                Seed = seed + i,
                IsSupervised = true,
                Settings = ["--disk-reserve-mb", $"{reserveMb}"],
            };
            await cluster.StartAsync(CancellationToken.None);
            yield return await RunOneAsync(cluster, seed + i);
        }
    }

    private async Task<Round> RunOneAsync(ProductionCluster cluster, int seed)
    {
        _wrong.Clear();
        await using var traffic = new BackgroundLoad(cluster, $"d{seed}", submitters);
        await traffic.ReachAsync(150, 50, CancellationToken.None);
        var stats = await FillAndFreeAsync(cluster, traffic);
        await StartAsync(cluster.Nodes[0], LogEvent.NodeStarted);
        await traffic.ReachAsync(200, 20, CancellationToken.None);
        using var client = cluster.NewClient();
        await client.Alerts().DeleteNotificationChannelAsync(new() { Name = Channel });

        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
        cluster.Nodes.ToList().ForEach(static node => node.Start());
        await cluster.FindLeaderAsync(CancellationToken.None);
        var what = $"with one disk full {stats}{string.Concat(_wrong.Select(static what => $"; WRONG: {what}"))}";
        var round = await ConvergenceCheck.CheckAsync(Kind, seed, what, cluster, traffic, CancellationToken.None);
        return _wrong.IsEmpty ? round : round with { End = RoundResult.Failed };
    }

    private async Task<string> FillAndFreeAsync(ProductionCluster cluster, BackgroundLoad traffic)
    {
        using var receiver = new NotificationReceiver();
        using var client = new SchedClient(cluster.ClientOptions(cluster.Tokens.Admin) with { AllowStaleReads = true });
        await receiver.SubscribeAsync(client, Channel, "DISK_FULL", "NO_LEADER");
        var clusterId = Guid.Parse((await client.ReadClusterAsync()).ClusterId);
        var fillers = cluster.Nodes.ToDictionary(static node => node, static node => new DiskFiller(node.Directory));
        try
        {
            var first = await cluster.FindLeaderAsync(CancellationToken.None);
            using var filled = new CancellationTokenSource();
            var supervising = SuperviseAsync(first, filled.Token);
            var stats = await FillOneAsync(first.Name, fillers[first], client, traffic);
            await FillMajorityAsync(
                fillers[await cluster.FindLeaderAsync(CancellationToken.None)], client, traffic, receiver);
            await filled.CancelAsync();

            // A node that starts on a full disk loads no state, so it knows neither channels nor API tokens.
            var loaded = cluster.Nodes.Except(await supervising ? [first] : []).ToList();
            await FillAllAsync([.. fillers.Values], loaded.Count, client, receiver);
            await ReadPagesAsync(cluster, loaded, clusterId);

            // A start on a full disk must wait for space, and leave files from which the node can start later.
            await cluster.Nodes[0].KillAsync();
            await StartAsync(cluster.Nodes[0], LogEvent.AlertRaised);
            await cluster.Nodes[0].KillAsync();
            return stats;
        }
        finally
        {
            foreach (var filler in fillers.Values)
            {
                await filler.DisposeAsync();
            }
        }
    }

    // Restarts the node once after a failed write, as systemd would. Returns whether it did.
    private async Task<bool> SuperviseAsync(ProductionNode node, CancellationToken stop)
    {
        await Eventually.HoldsAsync(() => node.HasExited || stop.IsCancellationRequested, TimeSpan.MaxValue);
        if (!node.HasExited)
        {
            return false;
        }

        await NoteAsync($"{node.Name} exited with {node.ExitCode}", Task.FromResult(node.ExitCode == FailStopCode));
        node.Start();
        return true;
    }

    private async Task<string> FillOneAsync(
        string leader, DiskFiller filler, SchedClient client, BackgroundLoad traffic)
    {
        var (begunAt, submitted) = (TimeProvider.System.GetTimestamp(), traffic.Submitted);
        filler.Leave(reserveMb * 3 / 4);
        await NoteAsync("the node is still leader", Eventually.HoldsAsync(
            async () => (await client.ReadClusterAsync()).Leader is { Length: > 0 } next && next != leader, Timeout));
        filler.Exhaust();
        await NoteAsync("no DISK_LOW", NamesAsync(client, "DISK_LOW"));
        await traffic.ReachAsync(SubmitsMeanwhile, 50, CancellationToken.None);
        await NoteAsync($"{traffic.Rejected} submits rejected", Task.FromResult(traffic.Rejected == 0));
        var perSecond = (traffic.Submitted - submitted) / TimeProvider.System.GetElapsedTime(begunAt).TotalSeconds;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{perSecond:0} submits per second, longest gap {traffic.WorstGapMs} ms");
    }

    private async Task FillMajorityAsync(
        DiskFiller filler, SchedClient client, BackgroundLoad traffic, NotificationReceiver receiver)
    {
        filler.Leave(reserveMb * 3 / 4);
        await NoteAsync("submits succeed although a majority is out of space", Eventually.HoldsAsync(
            () => traffic.Rejected > 0, Timeout));
        await NoteAsync("no DISK_FULL", NamesAsync(client, "DISK_FULL"));
        await NoteAsync("no notification for DISK_FULL", Eventually.HoldsAsync(
            () => receiver.CountOf("DISK_FULL") > 0, MessageTimeout));
    }

    // The nodes must notify, because each then tries to record that on its full disk.
    private async Task FillAllAsync(
        DiskFiller[] fillers, int notifiers, SchedClient client, NotificationReceiver receiver)
    {
        Array.ForEach(fillers, filler => filler.Leave(reserveMb / 5));
        await NoteAsync("no NO_LEADER", NamesAsync(client, "NO_LEADER"));
        Array.ForEach(fillers, static filler => filler.Exhaust());
        await NoteAsync("no notification for NO_LEADER from every node", Eventually.HoldsAsync(
            () => receiver.CountOf("NO_LEADER") >= notifiers, MessageTimeout));
        await NoteAsync("a disk still accepts writes", Eventually.HoldsAsync(
            () => Array.TrueForAll(fillers, static filler => filler.IsFull()), Timeout));
    }

    private async Task ReadPagesAsync(ProductionCluster cluster, List<ProductionNode> loaded, Guid clusterId)
    {
        // The dashboard accepts an API token in place of a login.
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add("Cookie", $"sched-{clusterId.ToString("N")[..8]}={cluster.Tokens.Admin}");
        foreach (var node in cluster.Nodes)
        {
            var page = $"http://127.0.0.1:{node.HttpPort}";
            if (loaded.Contains(node))
            {
                await NoteAsync($"the dashboard of {node.Name} does not show the cause", ShowsCauseAsync(http, page));
            }

            await NoteAsync(
                $"the health check of {node.Name} does not show the cause",
                ShowsCauseAsync(http, $"{page}/health/ready"));
        }
    }

    private async Task StartAsync(ProductionNode node, LogEvent expected)
    {
        var before = Count();
        node.Start();
        if (!await Eventually.HoldsAsync(() => node.HasExited || Count() > before, MessageTimeout) || node.HasExited)
        {
            _wrong.Enqueue($"{node.Name} did not log {expected} after a start: {node.LastLines(5)}");
        }

        int Count() => expected.MessagesIn(File.ReadAllText(node.LogFile)).Length;
    }

    private async Task NoteAsync(string what, Task<bool> isCorrect)
    {
        if (!await isCorrect)
        {
            _wrong.Enqueue(what);
        }
    }

    private static Task<bool> NamesAsync(SchedClient client, string alert) => Eventually.HoldsAsync(
        async () => (await client.Admin.ListAlertsAsync()).Any(found => found.Kind == alert), Timeout);

    private static Task<bool> ShowsCauseAsync(HttpClient http, string address) => Eventually.HoldsAsync(
        async () =>
        {
            using var answer = await http.GetAsync(new Uri(address));
            var text = await answer.Content.ReadAsStringAsync();
            return text.Contains("the disk is full on", StringComparison.Ordinal);
        },
        Timeout);
}
