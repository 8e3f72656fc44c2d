using Sched.Sdk;
using Sched.Tests.BlackBox;
using Sched.Tests.Simulator.Clock;

namespace Sched.Tests.Simulator.Actors;

/// <summary>The SDK's worker, running the jobs of the black-box workload.</summary>
internal sealed class StreamingWorker(World world, Process process, History history) : IWorkerActor, IJobObserver
{
    private readonly ScriptedHandler _handler = new(history, process, world.Options.Slots);
    private readonly Dictionary<long, HandlerRun> _runs = [];
    private readonly CancellationTokenSource _stop = new();

    public Process Process => process;

    public void Start(Action stopped) => world.Run(process, async () =>
    {
        var options = WorkerActor.OptionsOf(world, process) with
        {
            Name = process.FullName,
            Queues = Queues.Shared,
            Slots = world.Options.Slots,
            Prefetch = world.Options.Prefetch,
            SessionTtl = TimeSpan.FromMilliseconds(world.Options.TtlMs),
            ShutdownTimeout = TimeSpan.FromSeconds(1),
            ShutdownGrace = TimeSpan.FromMilliseconds(500),
            Observer = this,
        };
        await new JobWorker(options, HandleAsync).RunAsync(_stop.Token);
        stopped();
    });

    public void Stop() => _stop.Cancel();

    public void OnAckAccepted(JobContext job, JobResultKind ack)
    {
        if (ack == JobResultKind.Success)
        {
            _runs[job.FencingToken].SuccessAccepted = history.Now();
        }
    }

    public void OnAckRejected(JobContext job, string reason) =>
        _runs.GetValueOrDefault(job.FencingToken)?.AckRejection = reason;

    private async ValueTask<JobResult> HandleAsync(JobContext job, CancellationToken stop)
    {
        var run = _runs[job.FencingToken] = _handler.Begin(job.Id, job.Queue, job.FencingToken, job.Attempt);
        var lease = new ScriptedLease(job);
        return await _handler.RunAsync(run, lease, stop) switch
        {
            _ when lease.Uncaught is { } failure => throw failure,
            HandlerOutcome.Success => JobResult.Success(ScriptedHandler.ResultOf(run, job.Payload)),
            HandlerOutcome.Retry => JobResult.Retry("Not now."),
            HandlerOutcome.Fail => JobResult.Fail("Never."),
            HandlerOutcome.Snooze => JobResult.Snooze(Script.SnoozeTime),
            HandlerOutcome.RateLimited => JobResult.RateLimited(Script.RateLimitTime),
            _ => throw new OperationCanceledException(stop),
        };
    }

    public void OnStart(JobContext job)
    {
    }

    public void OnLost(JobContext job)
    {
    }

    private sealed class ScriptedLease(JobContext job) : IScriptedLease
    {
        public ReadOnlyMemory<byte> Payload => job.Payload;

        public string? Cursor => job.GetCursor<string>();

        public ChildFailedException? Uncaught { get; private set; }

        public Task<string> StepAsync(string name, Func<Task<string>> step) => job.StepAsync(name, step);

        public Task SleepAsync(string name, TimeSpan duration) => job.SleepAsync(name, duration);

        public Task<string?> WaitForSignalAsync(string name, TimeSpan timeout) =>
            job.WaitForSignalAsync<string>(name, timeout);

        public Task SaveCursorAsync(string cursor) => job.SaveCursorAsync(cursor);

        public Task WaitForAsync(string[] jobs, TimeSpan timeout) =>
            job.WaitForAsync(WaitTargets.ForJobs(jobs), timeout);

        public async Task<string?[]?> RunChildrenAsync(string name, Stage group, bool catches)
        {
            var children = group.Children!.Select(child => new JobRequest
            {
                Type = Script.Type,
                Queue = Queues.Plain,
                Payload = child.ToPayload().Memory,
                Delay = group.Ms > 0 ? TimeSpan.FromMilliseconds(group.Ms) : null,
            });
            if (catches)
            {
                var outcomes = await job.RunChildrenWithOutcomesAsync<string>(name, children);
                return [.. outcomes.Select(static each => each.IsSuccess ? each.Result : null)];
            }

            try
            {
                return [.. await job.RunChildrenAsync<string>(name, children)];
            }
            catch (ChildFailedException failure)
            {
                Uncaught = failure;
                return null;
            }
        }
    }
}
