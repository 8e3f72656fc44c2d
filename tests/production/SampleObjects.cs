using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Sched.V1;

namespace Sched.Tests.Production;

/// <summary>
/// One object of every kind, in a namespace that has no worker. Nothing in it is due for days, so every change to
/// it is a fault.
/// </summary>
/// <param name="admin">A client with the admin role.</param>
/// <param name="app">A client with the token of the application that owns the objects.</param>
internal sealed class SampleObjects(Sdk.SchedClient admin, Sdk.SchedClient app)
{
    public const string Namespace = "shop";

    private const string Set = "shop-web";
    private const string Calendar = "holidays";
    private const long Version = 7;

    // A job in this queue is finished right after its submission.
    private const string Finished = "finished";

    private static readonly Duration Week = Duration.FromTimeSpan(TimeSpan.FromDays(7));
    private static readonly Duration Minute = Duration.FromTimeSpan(TimeSpan.FromMinutes(1));

    private readonly JobService.JobServiceClient _jobs = app.JobCalls();

    public async Task CreateAsync()
    {
        await CreateQueuesAsync();
        await CreateWaitingJobsAsync();
        await CreateFinishedJobsAsync();
        await CreateOutboxJobsAsync();
        await CreateBatchesAsync();
        await CreateSchedulesAsync();
        await CreateDeclaredScheduleAsync();
    }

    /// <summary>Requests that change nothing, and whose responses show state that no read returns.</summary>
    public IEnumerable<(string Name, Func<Task<IMessage>> SendAsync)> Probes() =>
    [
        ("a repeated job ID", async () => await SubmitAsync(NewJob("ready"))),
        ("a taken unique key", async () => await SubmitAsync(NewUnique("second-of-its-key"))),
        ("an old version of a job", async () => await SetAsync("reminder", "outdated", Version - 1)),
        ("an old version of a cancelled job", async () => await SetAsync("withdrawn", "outdated", Version)),
        ("an old version of a schedule", async () => await app.ScheduleCalls().DeleteSchedulesAsync(
            new() { Names = { "from-outbox" }, Versions = { Version - 1 } })),
        ("the schedule set", async () => await ApplySetAsync(new() { Settled = true })),
    ];

    private static JobSpec NewJob(string id, string queue = "mail") => new()
    {
        Id = id,
        Type = "sample",
        Queue = queue,
        ContentType = "application/json",
        Payload = ByteString.CopyFromUtf8($$"""{"of":"{{id}}"}"""),
    };

    private static JobSpec NewUnique(string id) => new(NewJob(id)) { Unique = new() { Key = "invoice-1" } };

    private async Task CreateQueuesAsync()
    {
        var queues = admin.Queues();
        await queues.PutQueueAsync(new()
        {
            Namespace = Namespace,
            Name = "mail",
            Retry = new() { MaxAttempts = 5, Delays = { Minute } },
            RunTimeout = Minute,
            Limits = new() { MaxConcurrencyPerKey = 2, Rate = new() { Count = 100, Period = Minute } },
            Retention = new() { Succeeded = Week },
            Aging = Minute,
        });
        await queues.PutQueueAsync(new() { Namespace = Namespace, Name = "ordered", Ordering = Ordering.Block });
        await queues.PutQueueAsync(new() { Namespace = Namespace, Name = "paused" });
        await queues.PauseQueueAsync(new() { Namespace = Namespace, Name = "paused", Note = "Maintenance." });
    }

    private async Task CreateWaitingJobsAsync()
    {
        JobSpec[] jobs =
        [
            NewJob("ready"),
            NewJob("paused", "paused"),
            NewUnique("unique"),
            new(NewJob("keyed")) { Key = "tenant-1", Priority = 1 },
            new(NewJob("labelled")) { Headers = { ["trace"] = "1" }, Labels = { ["team"] = "shop" } },
            new(NewJob("delayed")) { Delay = Week, StartDeadline = Minute },
            new(NewJob("at-most-once")) { Delivery = Delivery.AtMostOnce },
            new(NewJob("chained")) { OnSuccess = NewJob(""), OnDead = NewJob("") },
        ];
        foreach (var job in jobs)
        {
            await SubmitAsync(job);
        }
    }

    private async Task CreateFinishedJobsAsync()
    {
        var success = new AckLeaseRequest { Success = ByteString.CopyFromUtf8("42") };
        await RunAsync(new(NewJob("succeeded", Finished)) { OnSuccess = NewJob("") }, success);
        await RunAsync(new(NewJob("dead", Finished)) { Delivery = Delivery.AtMostOnce }, new() { Fail = "Never." });
        await RunAsync(NewJob("snoozed", Finished), new() { Snooze = Week });
        await SubmitAsync(NewJob("cancelled"));
        await _jobs.CancelJobsAsync(new() { Ids = { "cancelled" } });

        // The dead job blocks the next job of its key.
        await RunAsync(new(NewJob("blocking", "ordered")) { Key = "account-1" }, new() { Fail = "Never." });
        await SubmitAsync(new(NewJob("blocked", "ordered")) { Key = "account-1" });
    }

    // The requests of an outbox relay, which orders the operations on a key or a schedule by their versions.
    private async Task CreateOutboxJobsAsync()
    {
        await SetAsync("reminder", "from-outbox", Version);
        await SetAsync("withdrawn", "withdrawn", Version);
        await _jobs.CancelByUniqueKeyAsync(new() { UniqueKey = "withdrawn", Version = Version + 1 });
        await app.PutAsync(
            Namespace, new() { Schedule = NewSchedule("from-outbox", new() { Every = { "1h" } }), Version = Version });
    }

    private async Task CreateBatchesAsync()
    {
        foreach (var name in (string[])["open", "closed"])
        {
            await _jobs.OpenBatchAsync(new() { Name = name, OnSuccess = NewJob(""), OnFinish = NewJob("") });
            await SubmitAsync(new(NewJob("waiting")) { Batch = name });
        }

        await _jobs.CloseBatchAsync(new() { Name = "closed" });
        await _jobs.OpenBatchAsync(new() { Name = "failed" });
        await RunAsync(new(NewJob("dead", Finished)) { Batch = "failed" }, new() { Fail = "Never." });
        await _jobs.CloseBatchAsync(new() { Name = "failed" });
    }

    private async Task CreateSchedulesAsync()
    {
        var schedules = admin.ScheduleCalls();
        await schedules.PutCalendarAsync(
            new() { Namespace = Namespace, Calendar = new() { Name = Calendar, Dates = { "2099-12-24/2099-12-26" } } });
        ScheduleSpec[] specs =
        [
            NewSchedule("workdays", new() { Cron = { "0 9 * * *" }, TimeZone = "Asia/Tokyo", Calendar = Calendar }),
            NewSchedule("fixed-delay", new() { FixedDelay = "1h" }),
            NewSchedule("paused", new() { Rrule = { "FREQ=MONTHLY;BYMONTHDAY=1;BYHOUR=9" } }),
            NewSchedule("deleted", new() { Every = { "1h" } }),
            new() { Name = "manual", Times = new() { Manual = true }, Job = NewJob("") },
        ];
        foreach (var spec in specs)
        {
            await admin.PutAsync(Namespace, new() { Schedule = spec });
        }

        await schedules.PauseSchedulesAsync(new() { Namespace = Namespace, Names = { "paused" }, Note = "Audit." });
        await schedules.DeleteSchedulesAsync(new() { Namespace = Namespace, Names = { "deleted" } });
        await schedules.TriggerScheduleAsync(new() { Namespace = Namespace, Name = "manual", OperationId = "once" });
    }

    // The requests of an application that declares a schedule and a queue limit in its code.
    private async Task CreateDeclaredScheduleAsync()
    {
        var declared = NewSchedule("declared", new() { Cron = { "@daily" } });
        var queue = new DeclaredQueue { Name = "declared", Limits = new() { MaxConcurrency = 3 } };
        await ApplySetAsync(new() { Schedules = { declared, new ScheduleSpec(declared) { Name = "undeclared" } } });
        await ApplySetAsync(new() { Schedules = { declared }, Queues = { queue } });
    }

    private static ScheduleSpec NewSchedule(string name, ScheduleTimes times)
    {
        times.Start = Timestamp.FromDateTime(TimeProvider.System.GetUtcNow().UtcDateTime.Date) + Week;
        return new ScheduleSpec { Name = name, Times = times, Job = NewJob("") };
    }

    private async Task<ApplyScheduleSetResponse> ApplySetAsync(ApplyScheduleSetRequest request) =>
        await app.ScheduleCalls().ApplyScheduleSetAsync(new(request) { Set = Set, Build = "1", Process = 1 });

    private async Task<SubmitJobResponse> SubmitAsync(JobSpec job) => await _jobs.SubmitJobAsync(new() { Job = job });

    private async Task<SubmitJobResponse> SetAsync(string key, string id, long version) =>
        await _jobs.SetJobByUniqueKeyAsync(
            new() { UniqueKey = key, Job = new(NewJob(id)) { Delay = Week }, Version = version });

    private async Task RunAsync(JobSpec job, AckLeaseRequest ack)
    {
        await SubmitAsync(job);
        var workers = app.Workers();
        var poll = new PollJobsRequest { Queue = job.Queue, Session = $"{Guid.NewGuid()}", Once = true };
        ack.Lease = (await workers.PollJobsAsync(poll)).Jobs.Single().Lease;
        await workers.AckLeaseAsync(ack);
    }
}
