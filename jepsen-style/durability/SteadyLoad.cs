using System.Collections.Concurrent;
using Sched.Sdk;
using Sched.Tests.Production;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Submits jobs of 200 bytes at a constant rate, without waiting for responses, and records when each is acknowledged.
/// Half of them run at once, and the others wait for a day.
/// </summary>
internal sealed class SteadyLoad(ProductionCluster cluster, int rate) : IDisposable
{
    private const string Queue = "steady";

    private static readonly byte[] Payload = new byte[200];

    private readonly SchedClient _client = cluster.NewClient(cluster.Tokens.Load);

    /// <summary>The acknowledged jobs, in the order of their acknowledgements.</summary>
    public ConcurrentQueue<(string Id, DateTimeOffset At)> Acknowledged { get; } = new();

    /// <summary>Runs until it is cancelled. Jobs that are unfinished then are abandoned.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var worker = new JobWorker(
            cluster.WorkerOptions(cluster.Tokens.Load) with { Queues = [Queue], Slots = 256 },
            static (_, _) => ValueTask.FromResult(JobResult.Success()));
        var (working, start) = (worker.RunAsync(stop), TimeProvider.System.GetUtcNow());
        var load = OpenLoop.RunAsync(
            number => stop.IsCancellationRequested ? null : start.AddSeconds((double)number / rate),
            (number, _) => SubmitAsync(number, stop), CancellationToken.None);
        await Task.WhenAll(working, load).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _client.Dispose();

    private async Task SubmitAsync(long number, CancellationToken stop)
    {
        var job = new JobRequest
        {
            Id = $"{Queue}-{number}",
            Type = "t",
            Queue = Queue,
            Payload = Payload,
            Delay = number % 2 == 0 ? null : TimeSpan.FromDays(1),
        };
        await _client.SubmitAsync(job, stop);
        Acknowledged.Enqueue((job.Id, TimeProvider.System.GetUtcNow()));
    }
}
