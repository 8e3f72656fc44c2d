using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Net.Client;
using Sched.JepsenStyle;
using Sched.Sdk;
using Sched.V1;

namespace Sched.ClusterBench;

/// <summary>
/// Closed-loop load: each caller waits for a response before its next request. Single-job callers use the raw protocol,
/// because the SDK would coalesce their submits.
/// </summary>
internal sealed class SubmitLoad(string[] endpoints)
{
    private const int Channels = 4;
    private const int PayloadBytes = 100;

    private static readonly TimeSpan PauseAfterError = TimeSpan.FromMilliseconds(20);

    private readonly ByteString _payload = ByteString.CopyFrom(new byte[PayloadBytes]);
    private readonly DateTimeOffset _dueFrom = TimeProvider.System.GetUtcNow().AddDays(1);
    private long _jobCount;

    public int Clients { get; init; } = 64;

    /// <summary>The number of jobs per request.</summary>
    public int Block { get; init; } = 1;

    /// <summary>If the keys are grouped, each request has one key.</summary>
    public LoadKeys Keys { get; init; }

    /// <summary>Whether to send to a follower, which forwards the submits.</summary>
    public bool AsksFollower { get; init; }

    public TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(4);

    public TimeSpan Measured { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The length of the time window from which due times are picked at random. The window starts one day from now.
    /// </summary>
    public TimeSpan Spread { get; init; }

    public static async Task<bool> MeasureAsync(HarnessRun harness, CancellationToken cancellation) =>
        await new SubmitLoad(await harness.FindEndpointsAsync(cancellation))
        {
            Clients = harness.Options.Number("--clients", 64, 1, 4_096),
            Block = harness.Options.Number("--block", 1, 1, 1_000),
            Keys = LoadKeys.From(harness.Options),
            WarmUp = TimeSpan.FromSeconds(harness.Options.Number("--warm-secs", 4, 0, 3_600)),
            Spread = TimeSpan.FromSeconds(harness.Options.Number("--due-spread-secs", 0, 0, 365 * 86_400)),
            AsksFollower = harness.Options.Text("--to") == "follower",
            Measured = TimeSpan.FromSeconds(harness.Options.Number("--secs", 10, 1, 3_600)),
        }.PrintAsync(harness, cancellation);

    /// <summary>Runs the load and prints the result. Returns false if a submit failed.</summary>
    public async Task<bool> PrintAsync(HarnessRun harness, CancellationToken cancellation)
    {
        var (timesUs, errors) = await RunAsync(cancellation);
        harness.Print("submits", new
        {
            clients = Clients,
            block = Block,
            keys = Keys.Count,
            jobs_per_s = Math.Round(timesUs.Length * Block / Measured.TotalSeconds),
            p50_ms = Percentile.Ms(timesUs, 50),
            p99_ms = Percentile.Ms(timesUs, 99),
            max_ms = Percentile.Ms(timesUs, 100),
            errors,
        });
        return errors == 0 && timesUs.Length > 0;
    }

    /// <summary>Returns the sorted latencies of the measured requests, and the error count.</summary>
    public async Task<(long[] TimesUs, int Errors)> RunAsync(CancellationToken cancellation)
    {
        var node = await RawChannel.FindLeaderAsync(endpoints, cancellation);
        node = AsksFollower ? endpoints.First(endpoint => endpoint != node) : node;
        GrpcChannel[] channels = [.. Enumerable.Range(0, Channels).Select(_ => RawChannel.Open(node))];
        using var client = new SchedClient(new SchedClientOptions { Endpoints = [node], MaxJobsPerRequest = Block });
        var from = TimeProvider.System.GetUtcNow() + WarmUp;
        try
        {
            var callers = await Task.WhenAll(Enumerable.Range(0, Clients).Select(number => Task.Run(
                () => CallAsync(client, channels[number % Channels], from, from + Measured, cancellation),
                cancellation)));
            return ([.. callers.SelectMany(static caller => caller.TimesUs).Order()],
                callers.Sum(static caller => caller.Errors));
        }
        finally
        {
            Array.ForEach(channels, static channel => channel.Dispose());
        }
    }

    /// <summary>Submits one job.</summary>
    public async Task SubmitAsync(
        JobService.JobServiceClient scheduler, CancellationToken cancellation) =>
        await scheduler.SubmitJobAsync(new SubmitJobRequest { Job = NewJob() }, cancellationToken: cancellation);

    // Runs one caller. Only requests that both start and complete within the measurement window are recorded.
    private async Task<(List<long> TimesUs, int Errors)> CallAsync(
        SchedClient client,
        GrpcChannel channel,
        DateTimeOffset from,
        DateTimeOffset until,
        CancellationToken cancellation)
    {
        var scheduler = new JobService.JobServiceClient(channel);
        var (timesUs, errors) = (new List<long>(), 0);
        while (TimeProvider.System.GetUtcNow() is var start && start < until)
        {
            try
            {
                await (Block == 1 ? SubmitAsync(scheduler, cancellation) : SubmitManyAsync(client, cancellation));
                var end = TimeProvider.System.GetUtcNow();
                if (start >= from && end <= until)
                {
                    timesUs.Add((long)(end - start).TotalMicroseconds);
                }
            }
            catch (RpcException rejected) when (!cancellation.IsCancellationRequested)
            {
                if (errors++ == 0)
                {
                    await Console.Error.WriteLineAsync($"A submit failed: {rejected.Status}");
                }

                await Task.Delay(PauseAfterError, cancellation);
            }
        }

        return (timesUs, errors);
    }

    private async Task SubmitManyAsync(SchedClient client, CancellationToken cancellation)
    {
        var first = TakeJobNumbers(Block);
        JobRequest[] jobs = [.. Enumerable.Range(0, Block).Select(i => NewRequest(first + i))];
        var results = await client.TrySubmitManyAsync(jobs, cancellation);
        if (results.FirstOrDefault(static result => result.Error is not null)?.Error is { } rejected)
        {
            throw new RpcException(new Status(StatusCode.Internal, rejected.Message));
        }
    }

    private JobSpec NewJob() => new()
    {
        Id = Guid.CreateVersion7().ToString(),
        Type = "noop",
        Queue = "load",
        Key = Keys.KeyOf(TakeJobNumbers(1), groupJobs: 1) ?? "",
        Due = NewDue().ToTimestamp(),
        Payload = _payload,
    };

    private JobRequest NewRequest(long number) => new()
    {
        Type = "noop",
        Queue = "load",
        Key = Keys.KeyOf(number, Block),
        Due = NewDue(),
        Payload = _payload.Memory,
    };

    private long TakeJobNumbers(int count) => Interlocked.Add(ref _jobCount, count) - count;

    private DateTimeOffset NewDue() => _dueFrom + (Spread * Random.Shared.NextDouble());
}
