using System.Collections.Concurrent;
using System.Globalization;
using Sched.JepsenStyle.Durability;
using Sched.Sdk;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Gray;

/// <summary>
/// Skews one node's clock. Jobs must start on time whether or not that node is leader, and an alert must identify the
/// node.
/// </summary>
internal sealed class ClockSkewScenario(string schedd, string name, TimeSpan error) : IGrayScenario
{
    private const string Queue = "clock";

    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxLate = TimeSpan.FromSeconds(2);

    // A leader with a wrong clock estimates the time from the other nodes' reports.
    private static readonly TimeSpan MaxEstimateError = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, DateTimeOffset> _started = new(StringComparer.Ordinal);

    public string Name => name;

    public async Task<ScenarioResult> RunAsync(string directory, bool isShort, CancellationToken cancellation)
    {
        using var cluster = new ProductionCluster(schedd, directory) { ClockTolerance = MaxEstimateError };
        await cluster.StartAsync(cancellation);

        // The first node forms the cluster alone, so its clock must be right until the others have joined.
        var clock = Path.Combine(directory, "clock");
        await File.WriteAllTextAsync(clock, error.TotalSeconds.ToString(CultureInfo.InvariantCulture), cancellation);
        await cluster.Nodes[0].StopAsync();
        cluster.Nodes[0].InjectFault("SCHED_TEST_CLOCK", clock);
        cluster.Nodes[0].Start();
        await cluster.ConvergeAsync(cancellation);
        await cluster.StartWorkloadAsync();
        using var client = cluster.NewClient();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var worker = new JobWorker(
            cluster.WorkerOptions(cluster.Tokens.Load) with { Queues = [Queue] },
            (context, _) =>
            {
                _started.TryAdd(context.Id, DateTimeOffset.UtcNow);
                return ValueTask.FromResult(JobResult.Success());
            }).RunAsync(stop.Token);
        var wrong = await TryLeaderAsync(client, cluster.Nodes[0].Name, cancellation);
        var right = await TryLeaderAsync(client, cluster.Nodes[1].Name, cancellation);
        var isNamed = await Eventually.HoldsAsync(() => HasAlertAsync(client, cancellation), Timeout);
        await stop.CancelAsync();
        await worker;
        var early = _started.Keys.Count(static id => id.StartsWith("later", StringComparison.Ordinal));
        var result = new ScenarioResult(
            early == 0 && wrong <= MaxLate && right <= MaxLate && isNamed,
            $"{cluster.Nodes[0].Name}'s clock is {error} off: {early} jobs early; late by {Text(wrong)} while it leads "
                + $"and by {Text(right)} while another does; CLOCK_SKEW {(isNamed ? "fired" : "is missing")}");
        return await result.CheckAsync(cluster, cancellation);
    }

    /// <summary>Returns how late a job starts; null if it does not start.</summary>
    private async Task<TimeSpan?> TryLeaderAsync(SchedClient client, string leader, CancellationToken cancellation)
    {
        await client.TransferLeadershipAsync(leader, cancellation);
        var due = DateTimeOffset.UtcNow + Soon;
        var soon = $"soon-{leader}";
        JobRequest[] jobs =
        [
            new() { Id = soon, Type = "t", Queue = Queue, Due = due },
            new() { Id = $"later-{leader}", Type = "t", Queue = Queue, Due = due + (error.Duration() / 2) },
        ];
        foreach (var job in jobs)
        {
            await client.SubmitAsync(job, cancellation);
        }

        var hasStarted = await Eventually.HoldsAsync(() => _started.ContainsKey(soon), Soon + Timeout);
        return hasStarted ? _started[soon] - due : null;
    }

    private static async Task<bool> HasAlertAsync(SchedClient client, CancellationToken cancellation) =>
        (await client.ReadClusterAsync(cancellation)).Members.Any(
            static member => member.Alerts.Any(static alert => alert.Kind == "CLOCK_SKEW"));

    private static string Text(TimeSpan? late) =>
        late is { } span
            ? string.Create(CultureInfo.InvariantCulture, $"{span.TotalMilliseconds:0} ms")
            : "more than 12 s";
}
