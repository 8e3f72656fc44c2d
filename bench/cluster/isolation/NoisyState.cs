using Google.Protobuf;
using Grpc.Core;
using Sched.V1;

namespace Sched.ClusterBench.Isolation;

/// <summary>The objects of the noisy tenant that make its requests expensive.</summary>
/// <param name="Session">A polling session that stays open.</param>
/// <param name="Lease">Its lease of a job that has the most dependencies, and a page of finished children.</param>
/// <param name="EndedLease">One of its leases that has ended.</param>
/// <param name="Changes">For each large schedule, the change that created it.</param>
internal sealed record NoisyState(string Session, string Lease, string EndedLease, string[] Changes)
{
    /// <summary>The number of objects of each kind, which is the most that one request can name.</summary>
    public const int Count = 1_000;

    public const int MaxDependencies = 100;
    public const string LargeQueue = "large";
    public const string PolledQueue = "polled";
    public const string Dependent = "dependent";
    public const string Group = "children";
    public const string Holidays = "holidays";

    private const string RunningQueue = "running";
    private const int Children = 256;
    private const int LargeJobsPerRequest = 25;
    private const int SmallQueues = 3_000;

    public static IEnumerable<string> JobIds => Names("job");

    public static IEnumerable<string> ScheduleNames => Names("schedule");

    public static IEnumerable<string> Names(string prefix, int count = Count) =>
        Enumerable.Range(0, count).Select(i => $"{prefix}{i}");

    /// <summary>Returns a job of about 88 KB, which is near every size limit.</summary>
    public static JobSpec CreateLargeJob(string id = "", string queue = LargeQueue)
    {
        var job = WithFields(WithFields(WithFields(onSuccess: null)));
        (job.Id, job.Queue, job.Key, job.Payload) = (id, queue, id, ByteString.CopyFrom(new byte[65_000]));
        return job;

        static JobSpec WithFields(JobSpec? onSuccess) => new()
        {
            Type = "large",
            Headers = { ["a"] = new string('x', 3_900) },
            Labels = { ["a"] = new string('x', 3_900) },
            OnSuccess = onSuccess,
        };
    }

    public static async Task<NoisyState> CreateAsync(CallInvoker app, CallInvoker operate)
    {
        var jobs = new JobService.JobServiceClient(app);
        await SubmitAsync(jobs, JobIds.Select(static id => CreateLargeJob(id)));
        await SubmitAsync(jobs, Names("polled", MaxDependencies).Select(static id => CreateLargeJob(id, PolledQueue)));
        await Task.WhenAll(Names("batch").Select(name => jobs.OpenBatchAsync(new() { Name = name }).ResponseAsync));
        await SubmitAsync(
            jobs,
            Names("queue", SmallQueues).Select(static (name, i) =>
                new JobSpec { Id = name, Type = "small", Queue = name, Batch = $"batch{i % Count}" }),
            perRequest: Count);
        var session = $"{Guid.NewGuid():N}";
        var (lease, endedLease) = await LeaseDependentAsync(app, session);
        return new NoisyState(session, lease, endedLease, await PutSchedulesAsync(app, operate));
    }

    private static async Task SubmitAsync(
        JobService.JobServiceClient client, IEnumerable<JobSpec> jobs, int perRequest = LargeJobsPerRequest)
    {
        foreach (var chunk in jobs.Chunk(perRequest))
        {
            var response = await client.SubmitJobsAsync(new() { Jobs = { chunk } });
            ThrowIfAny(response.Results.Select(static result => result.Error));
        }
    }

    private static async Task<(string Lease, string EndedLease)> LeaseDependentAsync(CallInvoker app, string session)
    {
        string[] dependencies = [.. Names("dependency", MaxDependencies)];
        var dependent = CreateLargeJob(Dependent, RunningQueue);
        dependent.After = new() { Jobs = { dependencies } };
        await SubmitAsync(
            new(app), dependencies.Select(static id => CreateLargeJob(id, RunningQueue)).Append(dependent));
        var (workers, endedLease) = (new WorkerService.WorkerServiceClient(app), "");
        var poll = new PollJobsRequest
        {
            Queue = RunningQueue,
            Session = session,
            Max = MaxDependencies,
            SessionTtl = new() { Seconds = TimeSpan.SecondsPerHour },
            Capabilities = { "saved_state" },
        };
        var result = ByteString.CopyFrom(new byte[4_096]);
        while (true)
        {
            foreach (var job in (await workers.PollJobsAsync(poll)).Jobs)
            {
                if (job.Id != Dependent)
                {
                    await workers.AckLeaseAsync(new() { Lease = endedLease = job.Lease, Success = result });
                }
                else if (await RunChildrenAsync(workers, job.Lease) == ChildrenState.ChildrenFinished)
                {
                    return (job.Lease, endedLease);
                }
            }
        }
    }

    private static async Task<ChildrenState> RunChildrenAsync(WorkerService.WorkerServiceClient workers, string lease)
    {
        var children = Enumerable.Repeat(new JobSpec { Type = "small" }, Children);
        var request = new RunChildrenRequest { Lease = lease, Name = Group, Count = Children, Jobs = { children } };
        return (await workers.RunChildrenAsync(request)).State;
    }

    private static async Task<string[]> PutSchedulesAsync(CallInvoker app, CallInvoker operate)
    {
        await new ScheduleService.ScheduleServiceClient(operate).PutCalendarAsync(
            new() { Calendar = new() { Name = Holidays, Weekend = { "SUN" } } });
        var changes = new List<string>();
        foreach (var names in ScheduleNames.Chunk(LargeJobsPerRequest))
        {
            var response = await new ScheduleService.ScheduleServiceClient(app).PutSchedulesAsync(new()
            {
                Schedules =
                {
                    names.Select(static name => new PutSchedule
                    {
                        Schedule = new()
                        {
                            Name = name,
                            Times = new() { Cron = { "@yearly" }, Calendar = Holidays },
                            Job = CreateLargeJob(),
                        },
                    }),
                },
            });
            ThrowIfAny(response.Results.Select(static result => result.Error));
            changes.AddRange(response.Results.Select(static result => result.Changed.Change));
        }

        return [.. changes];
    }

    private static void ThrowIfAny(IEnumerable<ItemError?> errors)
    {
        if (errors.FirstOrDefault(static error => error is not null) is { } first)
        {
            throw new InvalidOperationException($"The noisy tenant's objects cannot be created: {first.Message}");
        }
    }
}
