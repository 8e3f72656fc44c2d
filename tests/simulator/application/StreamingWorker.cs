using Google.Protobuf;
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
    private SchedClient? _client;

    public Process Process => process;

    private SchedClient Client => _client ??= new SchedClient(ClientActor.OptionsOf(world, process));

    public void Start(Action stopped) => world.Run(process, async () =>
    {
        var options = WorkerActor.OptionsOf(world, process) with
        {
            Name = process.FullName,
            Queues = Queues.Shared,
            Slots = world.Options.Slots,
            Prefetch = world.Options.Prefetch,
            Ttl = TimeSpan.FromMilliseconds(world.Options.TtlMs),
            StopTimeout = TimeSpan.FromSeconds(1),
            StopGrace = TimeSpan.FromMilliseconds(500),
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
        return await _handler.RunAsync(run, new ScriptedLease(this, job), stop) switch
        {
            HandlerOutcome.Success => JobResult.Success(),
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

    private sealed class ScriptedLease(StreamingWorker worker, JobContext job) : IScriptedLease
    {
        public ReadOnlyMemory<byte> Payload => job.Payload;

        public ReadOnlyMemory<byte> SavedState => job.SavedState;

        public Task SaveAsync(byte[] state) => job.SaveStateAsync(state);

        public async Task<(string Id, bool IsDuplicate)> SubmitChildAsync(string name, ByteString payload)
        {
            var child = await worker.Client.SubmitAsync(new JobRequest
            {
                Id = name,
                ChildOf = job,
                Type = Script.Type,
                Queue = Queues.Plain,
                Payload = payload.Memory,
            });
            return (child.Id, child.IsDuplicate);
        }

        public Task SuspendAsync(byte[] state, IReadOnlyList<string> jobs, TimeSpan timeout) =>
            job.SuspendAsync(state, WaitTargets.ForJobs(jobs), timeout);
    }
}
