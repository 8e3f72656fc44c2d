using System.Text;
using Sched.Engine;
using Sched.Sdk;
using Sched.Tests.Checker.History;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <summary>One incarnation of a worker process: the real worker, with handlers that behave randomly.</summary>
internal sealed partial class WorkerActor : IWorkerActor, IJobObserver
{
    // After this many consecutive failures the cluster may withhold jobs from a worker: see "Worker quarantine" in
    // docs/reference/state-machine.md.
    private const int QuarantineFailures = 5;

    private readonly World _world;
    private readonly Process _process;
    private readonly string _space;
    private readonly string[] _queues;
    private readonly CancellationTokenSource _stop = new();
    private int _running;
    private int _consecutiveFailures;

    public WorkerActor(World world, Process process)
        : this(world, process, "default", World.Queues)
    {
    }

    public WorkerActor(World world, Process process, string space, string[] queues) =>
        (_world, _process, _space, _queues) = (world, process, space, queues);

    public Process Process => _process;

    /// <summary>
    /// True if the worker could run any job now, and the cluster has no reason to withhold jobs from it.
    /// </summary>
    public bool IsIdle =>
        _process.IsAlive && KnownTypes is null && _running == 0 && _consecutiveFailures < QuarantineFailures;

    private string[]? KnownTypes => _process.Name == "w2" ? ["simulated", "another"] : null;

    /// <summary>Returns worker options that use the simulated network, clock and schedulers.</summary>
    public static JobWorkerOptions OptionsOf(World world, Process process) => new()
    {
        Endpoints = [.. Enumerable.Range(1, world.Options.AllNodes).Select(SchedNode.ApiOf)],
        Name = process.Name,
        Logger = world.Loggers(process.Name).CreateLogger("worker"),
        Connect = endpoint => world.Network.Connect(process, endpoint),
        TimeProvider = process.Clock,
        Random = process.Random,
        Scheduler = process.Scheduler,
        HandlerScheduler = process.Handlers,
    };

    public void Start(Action stopped) => _process.Scheduler.Post(() => RunAsync(stopped));

    public void Stop() => _stop.Cancel();

    public void OnStart(JobContext job)
    {
    }

    public void OnAckAccepted(JobContext job, JobResultKind ack)
    {
        _world.Saw(new AckAccepted(_world.Timeline.Now, job.ExecutionId, job.FencingToken, AckOf(ack)));
        _consecutiveFailures = ack switch
        {
            JobResultKind.Success => 0,
            JobResultKind.Retry or JobResultKind.Fail => _consecutiveFailures + 1,
            _ => _consecutiveFailures,
        };
        if (ack == JobResultKind.UnsupportedType)
        {
            _world.Rejected(job.ExecutionId, _process.Name);
        }
        else if (ack is JobResultKind.Retry or JobResultKind.RateLimited)
        {
            _world.Retried(job.ExecutionId);
        }
    }

    public void OnAckRejected(JobContext job, string reason)
    {
    }

    public void OnLost(JobContext job)
    {
    }

    private async void RunAsync(Action stopped)
    {
        try
        {
            await NewWorker().RunAsync(_stop.Token);
            stopped();
        }
        catch (SchedException error) when (error.Reason == ErrorReasons.NamespaceNotFound)
        {
            // The worker stopped because a delayed request deleted its namespace, which is expected.
            stopped();
        }
        catch (Exception error)
        {
            _world.Fail(error);
        }
    }

    private static AckType AckOf(JobResultKind ack) => ack switch
    {
        JobResultKind.Success => AckType.Success,
        JobResultKind.Retry => AckType.Retry,
        JobResultKind.Fail => AckType.Fail,
        JobResultKind.Snooze => AckType.Snooze,
        JobResultKind.RateLimited => AckType.KeyRateLimited,
        JobResultKind.UnsupportedType => AckType.UnsupportedType,
        _ => AckType.None,
    };

    private JobWorker NewWorker() => KnownTypes is { } types
        ? types.Aggregate(new JobWorker(NewOptions()), (worker, type) => worker.On(type, HandleAsync))
        : new JobWorker(NewOptions(), HandleAsync);

    private JobWorkerOptions NewOptions() => OptionsOf(_world, _process) with
    {
        Namespace = _space,
        Queues = _queues,
        Slots = _world.Options.Slots,
        Prefetch = _world.Options.Prefetch,
        SessionTtl = TimeSpan.FromMilliseconds(_world.Options.TtlMs),
        ShutdownTimeout = TimeSpan.FromSeconds(2),
        ShutdownGrace = TimeSpan.FromMilliseconds(500),
        ReadsSavedState = !IsOld,
        Observer = this,
    };

    private async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken stop)
    {
        var (time, options, name) = (_process.Clock, _world.Options, job.ExecutionId);
        _running++;
        _world.Saw(new HandlerStarted(
            _world.Timeline.Now, _process.FullName, name, job.FencingToken, $"{job.Namespace}/{job.Queue}")
        {
            SavedState = IsOld ? "" : Encoding.UTF8.GetString(job.SavedState.Span),
        });
        using var told = stop.Register(() =>
            _world.Saw(new HandlerStopped(_world.Timeline.Now, name, job.FencingToken)));
        var random = new SeededRandom(options.Seed, $"{job.Id}/{job.Attempt}/{job.FencingToken}");
        var isLong = random.Happens(options.LongHandlers, 1_000);
        var durationMs = isLong ? random.Between(500, 4_000) : random.Below(options.HandlerMsMax);
        var isStubborn = random.Happens(1, 10);
        List<string> targets;
        try
        {
            await Task.Delay(TimeSpan.FromMilliseconds(durationMs), time, isStubborn ? CancellationToken.None : stop);
            targets = await UseWaitsAsync(job);
        }
        finally
        {
            _running--;
            _world.Saw(new HandlerEnded(_world.Timeline.Now, name, job.FencingToken));
        }

        // The handler has ended by now, because the job can start again before the response arrives.
        if (targets.Count > 0)
        {
            await TrySuspendAsync(job, targets);
        }
        else if (IsParent(job))
        {
            await RunFamilyAsync(job);
        }

        var draw = random.Below(1_000) - options.RetriesPerMille;
        return draw < 0 ? JobResult.Retry("Not now.")
            : (draw -= options.FailsPerMille + (IsFlaky(job) ? 500 : 0)) < 0 ? JobResult.Fail("Never.")
            : (draw -= options.ReleasesPerMille) < 0 ? JobResult.Release("Not here.")
            : (draw -= options.SnoozesPerMille) < 0 ? JobResult.Snooze(TimeSpan.FromSeconds(1), "Too early.")
            : DrawRateLimit(job, stop.IsCancellationRequested) is { } limited ? limited
            : random.Happens(1, 10) ? JobResult.Success("a result"u8)
            : JobResult.Success();
    }

    // Some delays are below the minimum or above the queue's maximum. A handler that ignored a request to stop reports
    // a rate limit more often, because its lease may be stale. Nobody resumes a tenant's queue.
    private JobResult? DrawRateLimit(JobContext job, bool wasStopped)
    {
        if (!_world.Options.HasKeySettings || _space != "default")
        {
            return null;
        }

        var random = new SeededRandom(_world.Options.Seed, $"rate limit {job.FencingToken}");
        var isLong = _world.Options.HasShortHandlerPauses && random.Happens(1, 3);
        var delay = TimeSpan.FromMilliseconds(isLong ? 1_800_000 : random.Between(1, 2_000));
        var perMille = wasStopped ? 500 : job.Key.Length > 0 ? 30 : 5;
        return random.Happens(1, 1_000) ? JobResult.RateLimited(delay, wholeQueue: true)
            : random.Happens(perMille, 1_000) ? JobResult.RateLimited(delay)
            : null;
    }
}
