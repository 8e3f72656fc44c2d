using Sched.Engine;
using Sched.Sdk;
using Sched.Tests.Checker.History;
using Sched.Tests.Simulator.Clock;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator.Actors;

/// <summary>
/// One incarnation of a client process. It starts operations concurrently at their planned times, and retries with the
/// same IDs until each gets a response. The next incarnation resumes the incomplete operations.
/// </summary>
internal sealed partial class ClientActor
{
    // The maximum number of sequential store reads that a node needs to return one job, including up to 16 attempts and
    // their sessions.
    private const int MaxReadsPerJob = 40;

    private static readonly Sdk.QueueLimits Limits = new()
    {
        MaxConcurrency = 30,
        Rate = new RateLimit { Count = 200, Burst = 20 },
        MaxConcurrencyPerKey = 3,
        KeyRate = new RateLimit { Count = 50 },
    };

    private readonly World _world;
    private readonly Process _process;
    private readonly SchedClient _client;

    public ClientActor(World world, Process process, string space = "default")
    {
        (_world, _process) = (world, process);
        _client = new SchedClient(OptionsOf(world, process) with { Namespace = space });
    }

    public Process Process => _process;

    public SchedClient Client => _client;

    private static string BlockingQueue => World.Queues[1];

    private long Now => _world.Timeline.Now;

    /// <summary>Returns client options that use the simulated network, clock and scheduler.</summary>
    public static SchedClientOptions OptionsOf(World world, Process process)
    {
        var timeout = TimeSpan.FromMilliseconds(Math.Max(
            world.Options.ClientTimeoutMs / 4, MaxReadsPerJob * world.Options.ReadUsMax / 1_000));
        return new SchedClientOptions
        {
            Endpoints = [.. Enumerable.Range(1, world.Options.AllNodes).Select(SchedNode.ApiOf)],
            ClientName = process.Name,
            Timeout = 4 * timeout,
            PerNodeTimeout = timeout,
            Connect = endpoint => world.Network.Connect(process, endpoint),
            TimeProvider = process.Clock,
            Random = process.Random,
            Scheduler = process.Scheduler,
        };
    }

    public void Start(IEnumerable<(int Number, Operation Operation)> open)
    {
        foreach (var (number, operation) in open)
        {
            var wait = (operation.AtMs * Timeline.Millisecond) - _world.Timeline.Awake;
            _process.After(Math.Max(0, wait), () => _process.Scheduler.Post(() => Do(number, operation)));
        }
    }

    /// <summary>Creates the queues, and then calls <paramref name="done"/>.</summary>
    public void Found(Action done) => _process.Scheduler.Post(() => FoundAsync(done));

    private async void FoundAsync(Action done)
    {
        foreach (var queue in World.Queues)
        {
            await RetryAsync(() => PutQueueAsync(queue));
        }

        done();
    }

    private Task<long> PutQueueAsync(string queue) => _client.Admin.PutQueueAsync(queue, new QueuePolicy
    {
        Retry = new RetryPolicy
        {
            MaxAttempts = _world.Options.AttemptsMax,
            Backoff = TimeSpan.FromMilliseconds(_world.Options.BackoffMs),
            BackoffMax = TimeSpan.FromMilliseconds(_world.Options.BackoffMsMax),
        },
        Limits = _world.Options.HasLimits ? Limits : null,
        MaxHandlerPause = _world.Options.HasShortHandlerPauses ? MaxHandlerPause : null,
        Ordering = !_world.Options.IsOrdered ? QueueOrdering.None
            : queue == BlockingQueue ? QueueOrdering.Block
            : QueueOrdering.Continue,
    });

    private async void Do(int number, Operation operation)
    {
        try
        {
            await RetryAsync(() => operation.Kind switch
            {
                OperationKind.Submit or OperationKind.SubmitAgain => SubmitAsync(operation),
                OperationKind.SubmitDated =>
                    SubmitAsync(_world.Jobs.DatedRequestOf(operation.Job, _process.Clock.GetUtcNow())),
                OperationKind.SubmitOther => SubmitOtherAsync(operation.Job),
                OperationKind.SetKey => SubmitAsync(_world.Jobs.SetOf(operation.Job)),
                OperationKind.CancelKey => CancelByUniqueKeyAsync(operation.Job),
                OperationKind.Get => GetAsync(_world.Jobs.IdOf(operation.Job)),
                OperationKind.ListJobs => ListJobsAsync(World.Queues[operation.Job % World.Queues.Length]),
                OperationKind.ListQueues => ListQueuesAsync(),
                OperationKind.RequeueAll => RequeueAllAsync(World.Queues[operation.Job]),
                OperationKind.CancelAllAndUndo => CancelAllAndUndoAsync(World.Queues[operation.Job]),
                OperationKind.PutSchedule => PutScheduleAsync(operation.Job),
                OperationKind.PauseSchedule => PauseScheduleAsync(ScheduleOf(operation.Job), operation.Job),
                OperationKind.PutCalendar => PutCalendarAsync(operation.Job),
                OperationKind.PutMovingSchedule => PutMovingScheduleAsync(operation.Job),
                OperationKind.PauseMovingSchedule => PauseScheduleAsync(MovingSchedule, operation.Job),
                OperationKind.DeleteSchedule => DeleteScheduleAsync(operation.Job),
                OperationKind.RunSchedule => RunScheduleAsync(operation.Job),
                OperationKind.Tenant => new ClientActor(_world, _process, $"tenant-{operation.Job}").LiveAsync(),
                OperationKind.CancelLargeJobs => new ClientActor(_world, _process, "large").CancelLargeJobsAsync(),
                OperationKind.Pause => PauseAsync(World.Queues[operation.Job % World.Queues.Length]),
                OperationKind.ChangeKey => ChangeKeyAsync(operation.Job),
                OperationKind.SubmitDependents => TolerateAsync(() => SubmitDependentsAsync(operation)),
                OperationKind.FinalizeUpgrade => TryFinalizeAsync(),
                OperationKind.Requeue or OperationKind.Reschedule or OperationKind.Move => ChangeAsync(operation),
                _ => CancelAsync(_world.Jobs.IdOf(operation.Job), operation.Kind == OperationKind.CancelByForce),
            });
            _world.Done(number);
        }
        catch (Exception error)
        {
            _world.Fail(error);
        }
    }

    private async Task RetryAsync(Func<Task> attempt)
    {
        var time = _process.Clock;
        while (true)
        {
            try
            {
                await attempt();
                return;
            }
            catch (SchedException error) when (error.IsTransient)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), time);
            }
        }
    }

    private Task SubmitAsync(Operation operation) => SubmitManyAsync(
        _world.Jobs.RequestsOf(operation.Job, operation.Count, _process.Clock.GetUtcNow())
            .Where(request => operation.Count == 1 || !_world.Jobs.IsAcknowledged(request.Id!))
            .ToArray());

    private async Task SubmitManyAsync(JobRequest[] requests)
    {
        if (requests.Length == 1)
        {
            await SubmitAsync(requests[0]);
            return;
        }

        var calls = Array.ConvertAll(requests, request => Ask(request));
        SchedException? again = null;
        foreach (var ((request, call), result) in requests.Zip(calls).Zip(await _client.TrySubmitManyAsync(requests)))
        {
            if (result.Job is { } job)
            {
                Submitted(call, IdOf(request), job);
            }
            else if (OutcomeOf(result.Error!) is { } code)
            {
                _world.Saw(new SubmitCompleted(Now, call, NameOf(IdOf(request)), code, 0));
            }
            else
            {
                again = result.Error;
            }
        }

        if (again is not null)
        {
            throw again;
        }
    }

    // Submits a different job with an existing ID. It must be rejected.
    private async Task SubmitOtherAsync(int job)
    {
        var request = _world.Jobs.RequestOf(job, _process.Clock.GetUtcNow()) with { Type = "another" };
        if (!_world.Jobs.IsAcknowledged(request.Id!))
        {
            return;
        }

        await SubmitAsync(request);
    }

    private async Task SubmitAsync(JobRequest request)
    {
        var call = Ask(request);
        try
        {
            Submitted(call, IdOf(request), await _client.SubmitAsync(request));
        }
        catch (SchedException error) when (OutcomeOf(error) is { } code)
        {
            _world.Saw(new SubmitCompleted(Now, call, NameOf(IdOf(request)), code, 0));
        }
    }

    // Maps non-retryable errors to result codes.
    private static ResultCode? OutcomeOf(SchedException error) => error.Reason switch
    {
        ErrorReasons.JobIdReused => ResultCode.JobIdReused,
        ErrorReasons.UniqueConflict => ResultCode.UniqueConflict,
        ErrorReasons.JobNotFound => ResultCode.TargetNotFound,
        ErrorReasons.DependencyCycle => ResultCode.WaitCycle,
        _ => null,
    };

    private async Task GetAsync(string id)
    {
        var call = Ask();
        try
        {
            var job = await _client.GetAsync(id);
            _world.Saw(new JobRead(Now, call, job.ExecutionId, (RunState)job.State, job.Revision));
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.JobNotFound)
        {
            _world.Saw(new JobRead(Now, call, NameOf(id), RunState.None, 0));
        }
    }

    private async Task ListJobsAsync(string queue)
    {
        var (call, seen, revision, next) = (Ask(), new List<JobSeen>(), 0L, "");
        do
        {
            var page = await _client.ListPageAsync(new JobFilter { Queue = queue }, next, 50);
            seen.AddRange(page.Jobs.Select(static job => new JobSeen(job.ExecutionId, (RunState)job.State)));
            revision = revision == 0 ? page.Revision : revision;
            next = page.NextPageToken;
        }
        while (next.Length > 0);
        _world.Saw(new JobsListed(Now, call, NameOf(queue), [.. seen], revision));
    }

    private async Task ListQueuesAsync()
    {
        var call = Ask();
        var queues = await _client.Admin.ListQueuesAsync();
        _world.Saw(new QueuesListed(
            Now, call, _client.Namespace, [.. queues.Select(SeenOf)], queues.Max(static queue => queue.Revision)));
    }

    private async Task CancelAsync(string id, bool isForced)
    {
        if (!_world.Jobs.Knows(id))
        {
            return;
        }

        var call = Ask();
        NoteCancel(call, id, (await _client.CancelManyAsync([id], isForced))[0]);
    }

    private async Task CancelByUniqueKeyAsync(int version)
    {
        var (call, key) = (Ask(), JobRegistry.KeyOf(version));
        var cancel = await _client.CancelByUniqueKeyAsync(key, version);
        var code = cancel.Superseded ? ResultCode.Superseded : ResultCode.Done;
        _world.Saw(new CancelCompleted(Now, call, NameOf($"{key}@{version}"), code, RunState.None));
    }

    private long Ask(JobRequest? submit = null)
    {
        var dueAt = submit?.Due is { } due ? TicksOf(due) : (long?)null;
        return _world.Ask(submit is null ? null : NameOf(IdOf(submit)), dueAt, submit?.Type);
    }

    private void Submitted(long call, string id, SubmittedJob job)
    {
        var code = job.IsExisting ? ResultCode.ReturnedExisting
            : job.Superseded ? ResultCode.Superseded
            : job.IsDuplicate ? ResultCode.Duplicate : ResultCode.Done;
        if (code is ResultCode.Done or ResultCode.Duplicate)
        {
            _world.Jobs.Acknowledge(id);
        }

        _world.Saw(new SubmitCompleted(Now, call, NameOf(id), code, job.Revision));
    }

    private static long TicksOf(DateTimeOffset time) => (time - ProcessClock.Start).Ticks;

    private static string IdOf(JobRequest request) =>
        request.Batch is { } batch ? $"{batch}/{request.Id}" : request.Id!;

    private string NameOf(string id) => $"{_client.Namespace}/{id}";

    private QueueSeen SeenOf(QueueInfo queue) => new(
        NameOf(queue.Name), queue.Scheduled, queue.Ready, queue.Leased, queue.Succeeded, queue.Dead, queue.Cancelled);
}
