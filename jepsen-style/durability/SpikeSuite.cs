using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Sched.Sdk;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Lets every node copy a spike of scattered jobs and schedule runs into its spike cache. Then jobs are cancelled and
/// rescheduled, schedules are replaced, a node is killed, a copy is corrupted on each node, and the leader is killed
/// just before the spike. Exactly the remaining jobs must start, once, on time, with their newest payloads.
/// </summary>
internal sealed class SpikeSuite(string schedd)
{
    public const string Kind = "spike";

    private const string Queue = "spike";
    private const int Groups = 100;
    private const int DueJobsPerGroup = 400;
    private const int SchedulesPerGroup = 20;

    // One job in this many is due in the spike.
    private const int Gap = 2;

    // The nodes copy until a minute before the spike, at 1,500 jobs a second.
    private static readonly TimeSpan MinLead = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan KillLead = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(2);

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public async IAsyncEnumerable<Round> RunAsync(int seed, int rounds, string directory)
    {
        for (var i = seed; i < seed + rounds; i++)
        {
            var own = Directory.CreateDirectory(Path.Combine(directory, $"{i}")).FullName;
            using var cluster = new ProductionCluster(schedd, own) { Seed = i };
            await cluster.StartAsync(CancellationToken.None);
            yield return await RunRoundAsync(cluster, i);
        }
    }

    private static async Task<Round> RunRoundAsync(ProductionCluster cluster, int seed)
    {
        var random = new Random(seed);
        using var client = cluster.NewClient(cluster.Tokens.Load);
        var due = DateTimeOffset.FromUnixTimeSeconds((((Now + MinLead).ToUnixTimeSeconds() / 60) + 1) * 60);
        var expected = await LoadAsync(client, due);
        await WaitForCopiesAsync(cluster, due);
        await ChangeAsync(client, due, expected, random);
        var restarted = cluster.Nodes[random.Next(cluster.Nodes.Length)];
        await restarted.KillAsync();
        restarted.Start();
        await cluster.BackUpAsync(CancellationToken.None);
        await WaitForCopiesAsync(cluster, due);
        Array.ForEach(cluster.Nodes, node => CorruptOneCopy(node, random));

        var starts = new ConcurrentBag<Start>();
        var findings = await DrainAsync(cluster, due, expected.Count, starts);
        var leader = await cluster.FindLeaderAsync(CancellationToken.None);
        var hits = await ReadMetricAsync(cluster, leader, "sched_spike_cache_hits_total");
        var lost = expected.Except(starts.Select(static start => start.Payload)).Count();
        var early = starts.Count(start => start.At < due - cluster.ClockTolerance);
        var extra = starts.Count - (expected.Count - lost);
        var end = lost + early + extra + findings.Length > 0 ? RoundResult.Failed
            : hits is null or 0 ? RoundResult.Inconclusive
            : RoundResult.Held;
        var summary = $"{expected.Count} jobs, {hits} read from copies: {lost} lost, {early} early, {extra} unexpected";
        return new Round(Kind, seed, end, string.Join("; ", [summary, .. findings]))
        {
            Acknowledged = expected.Count,
            Lost = lost,
        };
    }

    // Returns the payloads that are due. A job's payload is its ID.
    private static async Task<HashSet<string>> LoadAsync(SchedClient client, DateTimeOffset due)
    {
        var expected = new HashSet<string>();
        for (var group = 0; group < Groups; group++)
        {
            JobRequest[] jobs =
            [
                .. Enumerable.Range(group * DueJobsPerGroup * Gap, DueJobsPerGroup * Gap).Select(i =>
                    NewJob($"job-{i}") with { Id = $"job-{i}", Key = $"k{i % 7}", Due = due.AddDays(i % Gap) }),
            ];
            ThrowIfAny((await client.TrySubmitManyAsync(jobs)).Select(static result => result.Error));
            expected.UnionWith(jobs.Where(job => job.Due == due).Select(static job => job.Id!));
            expected.UnionWith(await PutSchedulesAsync(client, group, due, "old"));
        }

        return expected;
    }

    private static async Task ChangeAsync(
        SchedClient client, DateTimeOffset due, HashSet<string> expected, Random random)
    {
        string[] ids = [.. expected.Where(static id => id.StartsWith("job", StringComparison.Ordinal))];
        random.Shuffle(ids);
        ThrowIfAny((await client.CancelManyAsync(ids[..1_000])).Select(static result => result.Error));
        ThrowIfAny((await client.RescheduleManyAsync(ids[1_000..2_000], due.AddDays(1)))
            .Select(static result => result.Error));
        ThrowIfAny((await client.RescheduleManyAsync(ids[2_000..3_000], due.AddSeconds(1)))
            .Select(static result => result.Error));
        expected.ExceptWith(ids[..2_000]);
        for (var group = 0; group < Groups; group += 2)
        {
            var payloads = await PutSchedulesAsync(client, group, due, "new");
            expected.ExceptWith(payloads.Select(static each => each.Replace("new", "old", StringComparison.Ordinal)));
            expected.UnionWith(payloads);
        }
    }

    // Returns the payloads.
    private static async Task<string[]> PutSchedulesAsync(
        SchedClient client, int group, DateTimeOffset due, string version)
    {
        string[] names = [.. Enumerable.Range(0, SchedulesPerGroup).Select(i => $"s-{group}-{i}")];
        var times = ScheduleTimes.Daily(TimeOnly.FromDateTime(due.UtcDateTime));
        var schedules = Array.ConvertAll(
            names, name => new ScheduleRequest { Name = name, Times = times, Job = NewJob(PayloadOf(name)) });
        ThrowIfAny((await client.Schedules.PutManyAsync(schedules)).Select(static result => result.Error));
        return Array.ConvertAll(names, PayloadOf);

        string PayloadOf(string name) => $"{version}-{name}";
    }

    private static JobRequest NewJob(string payload) =>
        new() { Type = "t", Queue = Queue, Payload = Encoding.UTF8.GetBytes(payload) };

    private static void ThrowIfAny(IEnumerable<SchedException?> errors)
    {
        if (errors.FirstOrDefault(static error => error is not null) is { } first)
        {
            throw first;
        }
    }

    // Until the last minute, a node may leave a few thousand jobs without a copy.
    private static async Task WaitForCopiesAsync(ProductionCluster cluster, DateTimeOffset due)
    {
        foreach (var node in cluster.Nodes)
        {
            if (!await Eventually.HoldsAsync(
                async () => await ReadMetricAsync(cluster, node, "sched_spike_cache_size_bytes") > 0
                    && await ReadMetricAsync(cluster, node, "sched_spike_cache_missing_jobs") < 4_000,
                due - (2 * KillLead) - Now))
            {
                throw new InvalidOperationException($"{node.Name} has not copied the spike in time.");
            }
        }
    }

    // The smallest file fails, so that others remain.
    private static void CorruptOneCopy(ProductionNode node, Random random)
    {
        var files = new DirectoryInfo(Path.Combine(node.Directory, "store", "spikes")).GetFiles();
        var smallest = files.Where(static file => file.Length > 0).MinBy(static file => file.Length)!;
        using var file = File.OpenHandle(smallest.FullName, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, "corrupt"u8, random.NextInt64(smallest.Length));
    }

    // Returns the findings of the cluster's check. The worker runs until then, so that it also gets any surplus job.
    private static async Task<string[]> DrainAsync(
        ProductionCluster cluster, DateTimeOffset due, int count, ConcurrentBag<Start> starts)
    {
        using var stop = new CancellationTokenSource();
        var worker = new JobWorker(
            cluster.WorkerOptions(cluster.Tokens.Load) with { Queues = [Queue], Slots = 256 },
            (job, _) =>
            {
                starts.Add(new Start(Encoding.UTF8.GetString(job.Payload.Span), Now));
                return ValueTask.FromResult(JobResult.Success());
            });
        var running = worker.RunAsync(stop.Token);
        await Eventually.HoldsAsync(() => Now >= due - KillLead, MinLead * 2);
        await cluster.StartWorkloadAsync();
        var leader = await cluster.FindLeaderAsync(CancellationToken.None);
        await leader.KillAsync();
        await Eventually.HoldsAsync(() => starts.Count >= count, DrainTimeout);
        leader.Start();
        var findings = await cluster.CheckAsync(CancellationToken.None);
        await stop.CancelAsync();
        await running;
        return findings;
    }

    // Returns null if the node does not respond or lacks the metric.
    private static async Task<double?> ReadMetricAsync(ProductionCluster cluster, ProductionNode node, string name)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new("Bearer", cluster.Tokens.Admin);
        try
        {
            var lines = (await http.GetStringAsync(new Uri($"http://{node.HttpAddress}/metrics"))).Split('\n');
            return Array.Find(lines, line => line.StartsWith(name, StringComparison.Ordinal)) is { } sample
                ? double.Parse(sample.Split(' ')[1], CultureInfo.InvariantCulture)
                : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private sealed record Start(string Payload, DateTimeOffset At);
}
