using System.Reflection;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Net.Client;
using Sched.Sdk;
using Sched.V1;

namespace Sched.Drivers;

/// <summary>
/// Sched through its SDK, with default options. With <c>--baseline</c> this code runs against an older SDK, so it
/// should use only long-standing API.
/// </summary>
/// <param name="endpoints">The URLs of the nodes, the leader first.</param>
internal sealed class SchedDriver(string[] endpoints) : IDriver
{
    private const string JobType = "noop";
    private const int Workers = 3;
    private const int MaxBatchSize = 1_000;

    // Matches the number of connections that the benchmark opens to etcd.
    private const int Connections = 4;

    private readonly SchedClient _client = new(new SchedClientOptions { Endpoints = endpoints });

    // A separate client for batches, because the default options would split a batch into requests of 256 jobs.
    private readonly SchedClient _batchClient =
        new(new SchedClientOptions { Endpoints = endpoints, MaxJobsPerRequest = MaxBatchSize });

    private readonly JobService.JobServiceClient[] _stubs =
        [.. Enumerable.Range(0, Connections).Select(_ => NewStub(endpoints[0]))];

    public Assembly Library => typeof(SchedClient).Assembly;

    public Task StartWorkersAsync()
    {
        for (var i = 0; i < Workers; i++)
        {
            var worker = new JobWorker(new JobWorkerOptions { Endpoints = endpoints }, static (job, _) =>
            {
                StartLog.Record(Job.DueOf(job.Payload.Span));
                return ValueTask.FromResult(JobResult.Success());
            });

            // The worker runs until the process exits. It is not awaited: if it fails, the benchmark times out waiting
            // for the jobs.
            _ = worker.RunAsync(CancellationToken.None);
        }

        return Task.CompletedTask;
    }

    public Task SubmitAsync(Job job) => _client.SubmitAsync(ToRequest(job));

    public Task SubmitUncoalescedAsync(Job job) => _stubs[job.Number % Connections].SubmitJobAsync(new SubmitJobRequest
    {
        Job = new JobSpec
        {
            Id = Guid.CreateVersion7().ToString(),
            Type = JobType,
            Due = job.Due.ToTimestamp(),
            Payload = UnsafeByteOperations.UnsafeWrap(job.Payload()),
        },
    }).ResponseAsync;

    public async Task SubmitBatchAsync(Job[] jobs)
    {
        var results = await _batchClient.TrySubmitManyAsync(Array.ConvertAll(jobs, ToRequest));
        ThrowFirst(results.Select(static result => result.Error));
    }

    public async Task PutSchedulesAsync(Job[] jobs)
    {
        foreach (var batch in jobs.Chunk(MaxBatchSize))
        {
            var results = await _client.Schedules.PutManyAsync(Array.ConvertAll(batch, ToSchedule));
            ThrowFirst(results.Select(static result => result.Error));
        }
    }

    public async Task<long> CountUnfinishedAsync() => (await _client.Admin.ListQueuesAsync()).Sum(static queue =>
        queue.Scheduled + queue.Ready + queue.Leased + queue.Dead + queue.Expired + queue.Unknown);

    private static JobService.JobServiceClient NewStub(string url) => new(GrpcChannel.ForAddress(
        url, new GrpcChannelOptions { HttpHandler = new SocketsHttpHandler { UseProxy = false } }));

    private static JobRequest ToRequest(Job job) =>
        new() { Type = JobType, Key = job.Key, Due = job.IsDelayed ? job.Due : null, Payload = job.Payload() };

    private static ScheduleRequest ToSchedule(Job job) => new()
    {
        Name = $"schedule-{job.Number}",
        Times = new Sdk.ScheduleTimes { Cron = [$"{job.Due.Second} * * * * *"] },
        Job = new JobRequest { Type = JobType, Payload = job.Payload() },
    };

    private static void ThrowFirst(IEnumerable<SchedException?> errors)
    {
        if (errors.FirstOrDefault(static error => error is not null) is { } first)
        {
            throw first;
        }
    }
}
