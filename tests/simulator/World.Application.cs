using Google.Protobuf;
using Grpc.Core;
using Sched.Sdk;
using Sched.Server.Http;
using Sched.Tests.BlackBox;
using Sched.Tests.Checker;
using Sched.Tests.Checker.Rules;
using Sched.Tests.Simulator.Actors;
using Sched.Tests.Simulator.Clock;
using Sched.Tests.Simulator.Plan;

namespace Sched.Tests.Simulator;

/// <content>
/// Runs the black-box workload instead of the planned operations. The history checker is off in such a run.
/// </content>
internal sealed partial class World
{
    // Small, so that the SDK splits even short lists into several requests.
    private const int JobsPerRequest = 3;

    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(5);

    // Null unless the case is a black-box case.
    private readonly History? _history;

    /// <summary>Runs asynchronous work in a process. An exception fails the run.</summary>
    public void Run(Process process, Func<Task> work) => process.Scheduler.Post(async () =>
    {
        try
        {
            await work();
        }
        catch (Exception error)
        {
            Fail(error);
        }
    });

    private History NewHistory() => new(() => ProcessClock.Start.AddTicks(Timeline.Now))
    {
        ClockTolerance = ClockError,
        CalendarDay = TimeSpan.FromMilliseconds(MovedOccurrenceRules.DayMs),
    };

    private IWorkerActor NewWorker(Process process, int number) =>
        _history is null ? new WorkerActor(this, process)
        : number <= Options.PollingWorkers ? new PollingWorker(this, process, _history)
        : new StreamingWorker(this, process, _history);

    private async Task RunApplicationAsync(Process process)
    {
        var app = new Application((int)Options.Seed)
        {
            ExtraFeatures =
            [
                .. Options.Seed % 3 == 0 ? [Feature.Signals] : Array.Empty<Feature>(),
                .. Options.Seed % 5 < 2 ? [Feature.LargeValues] : Array.Empty<Feature>(),
                .. Options.Seed % 7 < 2 ? [Feature.Erasures] : Array.Empty<Feature>(),
            ],
            History = _history!,
            Time = process.Clock,
            Namespace = "default",
            Clients = [.. Enumerable.Range(0, Options.AllNodes + 1).Select(node => NewClient(process, node))],
            Calendar = ShortDayCalendar.Name,
            Ping = isStart => PingAsync(process, isStart),
        };
        Tell($"features: {string.Join(", ", app.Features)}");
        var workload = new Workload(app);
        await workload.PrepareAsync();
        var unrest = await workload.RunRoundAsync(ProcessClock.Start.AddMilliseconds(Options.SafetyMs + 1_000));
        foreach (var days in Options.DaysSkipped.TakeWhile(_ => unrest is null))
        {
            Timeline.After(0, () => Sleep(TimeSpan.FromDays(days).Ticks));
            await app.WaitAsync(TimeSpan.FromSeconds(5));
            unrest = await workload.RunRoundAsync(_history!.Now().AddSeconds(4));
        }

        Tell($"checking after {Timeline.Awake / Timeline.Second} s");
        Counts.Jobs = _history!.JobIds().Length;
        if (GuaranteeChecker.Check(_history) is { Length: > 0 } violations)
        {
            var rules = string.Join('+', violations.Select(static each => each.Rule));
            throw new PropertyViolationException(rules, $"\n{string.Join<Violation>('\n', violations)}");
        }

        Rule.Hold("liveness", unrest is null, $"The cluster did not come to rest: {unrest}");
    }

    // Client 0 fails over between all nodes. Each other client stays with one node, even a deposed leader.
    private SdkClient NewClient(Process process, int node)
    {
        var options = ClientActor.OptionsOf(this, process) with { MaxJobsPerRequest = JobsPerRequest };
        return node == 0 ? new SdkClient("sdk", options) : new SdkClient($"sdk-n{node}", options with
        {
            Timeout = options.PerNodeTimeout,
            Connect = _ => Network.Connect(process, SchedNode.ApiOf(node)),
        });
    }

    // Runs the server's ping logic in the client's process, like a follower that forwards its calls to the leader.
    private async Task<Reply> PingAsync(Process process, bool isStart)
    {
        using var client = new SchedClient(ClientActor.OptionsOf(this, process));
        var workers = new V1.WorkerService.WorkerServiceClient(
            Network.Connect(process, SchedNode.ApiOf(Random.Below(Options.AllNodes) + 1)));
        using var limit = new CancellationTokenSource(PingTimeout, process.Clock);
        var recorder = new PingRecorder(
            async poll => await workers.PollJobsAsync(poll, cancellationToken: limit.Token),
            async ack => await workers.AckLeaseAsync(ack, cancellationToken: limit.Token),
            client,
            process.Clock);
        try
        {
            await recorder.RecordPingAsync(
                PingRecorder.CreatePollRequest("default", PingActor.Queue, secretHash: [], runId: "", process.Name),
                isStart ? null : new V1.AckLeaseRequest { Success = ByteString.Empty }, CancellationToken.None);
            return new Reply(new V1.AckLeaseResponse());
        }
        catch (RpcException)
        {
            return default;
        }
    }
}
