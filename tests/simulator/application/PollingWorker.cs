using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Sched.Tests.BlackBox;
using Sched.Tests.Simulator.Clock;
using Sched.V1;
using Sched.Wire.Api;

namespace Sched.Tests.Simulator.Actors;

/// <summary>
/// A worker that follows the polling protocol of the HTTP API. It keeps its session IDs for life, also after a
/// suspension. Some of its polls are abandoned, and the network delivers late copies of others.
/// </summary>
internal sealed partial class PollingWorker(World world, Process process, History history) : IWorkerActor
{
    private const int SlotsPerQueue = 2;

    private static readonly TimeSpan SessionTtl = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollWait = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    // How long an ack waits for others to share its request.
    private static readonly TimeSpan AckDelay = TimeSpan.FromMilliseconds(50);

    private readonly ScriptedHandler _handler = new(history, process, SlotsPerQueue * Queues.Shared.Length);
    private readonly SeededRandom _random = new(world.Options.Seed, $"{process.FullName}/polls");
    private readonly CancellationTokenSource _stop = new();
    private (AckLeasesRequest Request, Task<(AckLeasesResponse?, string?)> Sent)? _sharedAcks;

    public Process Process => process;

    public void Start(Action stopped) => world.Run(process, async () =>
    {
        await Task.WhenAll(Queues.Shared.Select(PollAsync));
        stopped();
    });

    public void Stop() => _stop.Cancel();

    private async Task PollAsync(string queue)
    {
        // A lease is held until its ack has a response.
        var (session, held) = ($"{_random.Next():x16}{_random.Next():x16}", new Dictionary<string, Task>());
        while (!_stop.IsCancellationRequested)
        {
            held = held.Where(static each => !each.Value.IsCompletedSuccessfully).ToDictionary();
            if (held.Count >= SlotsPerQueue)
            {
                await await Task.WhenAny(held.Values);
                continue;
            }

            var request = new PollJobsRequest
            {
                Queue = queue,
                Session = session,
                Worker = process.FullName,
                Max = SlotsPerQueue - held.Count,
                Wait = Duration.FromTimeSpan(PollWait),
                SessionTtl = Duration.FromTimeSpan(SessionTtl),
                HeldLeases = { held.Keys },
                Capabilities = { "saved_state", "steps" },
                Once = queue == Queues.Continue,
            };
            if (!world.IsHealed && _random.Happens(1, 3))
            {
                world.Run(process, () => SendCopyAsync(request));
            }

            var isAbandoned = !world.IsHealed && _random.Happens(1, 6);
            var (response, _) = await SendAsync(request, isAbandoned ? Moment() : PollWait + CallTimeout);
            foreach (var job in response?.Jobs ?? [])
            {
                held.Add(job.Lease, RunAsync(job, queue));
            }

            await WaitAsync(response is null ? RetryPause : TimeSpan.Zero);
        }

        await Task.WhenAll(held.Values);
    }

    // Nobody reads the copy's response, and its connection usually closes while the leader handles it.
    private async Task SendCopyAsync(PollJobsRequest request)
    {
        await WaitAsync(TimeSpan.FromMilliseconds(_random.Below(_random.Happens(1, 2) ? 20 : 5_000)));
        await SendAsync(request, _random.Happens(1, 4) ? PollWait : Moment());
    }

    private TimeSpan Moment() => TimeSpan.FromMicroseconds(_random.Below(_random.Happens(3, 4) ? 3_000 : 100_000));

    private async Task RunAsync(LeasedJob job, string queue)
    {
        if (job.Cancelling)
        {
            await AckAsync(new AckLeaseRequest { Lease = job.Lease, Retry = "Cancelled." });
            return;
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var run = _handler.Begin(job.Id, queue, job.FencingToken, job.Attempt);
        world.Run(process, () => RenewAsync(job.Lease, run, stop));
        var outcome = await _handler.RunAsync(run, new ScriptedLease(this, job), stop.Token);
        if (outcome == HandlerOutcome.Suspended)
        {
            return;
        }

        var result = ByteString.CopyFrom(ScriptedHandler.ResultOf(run, job.Payload.Memory));
        run.AckRejection = await AckAsync(outcome switch
        {
            HandlerOutcome.Success => new() { Lease = job.Lease, Success = result },
            HandlerOutcome.Fail => new() { Lease = job.Lease, Fail = "Never." },
            HandlerOutcome.Snooze => new() { Lease = job.Lease, Snooze = Duration.FromTimeSpan(Script.SnoozeTime) },
            HandlerOutcome.RateLimited => new()
            {
                Lease = job.Lease,
                RateLimited = new() { RetryAfter = Duration.FromTimeSpan(Script.RateLimitTime) },
            },
            HandlerOutcome.Stopped when _stop.IsCancellationRequested => new() { Lease = job.Lease, Release = true },
            _ => new AckLeaseRequest { Lease = job.Lease, Retry = "Not now." },
        });
        run.SuccessAccepted = outcome == HandlerOutcome.Success && run.AckRejection is null ? history.Now() : null;
    }

    private async Task RenewAsync(string lease, HandlerRun run, CancellationTokenSource stop)
    {
        await WaitAsync(HeartbeatInterval);
        for (; run.Outcome is null; await WaitAsync(HeartbeatInterval))
        {
            var sent = history.Now();
            var (response, rejection) = await SendAsync(new AckLeaseRequest { Lease = lease, Heartbeat = true });
            run.LastRenewal = response is { Cancelling: false } ? sent : run.LastRenewal;
            if (run.Outcome is null && (rejection is not null || response is { Cancelling: true }))
            {
                stop.Cancel();
            }
        }
    }

    // Returns the reason for a rejection; null if the ack was accepted.
    private async Task<string?> AckAsync(AckLeaseRequest ack)
    {
        if (_sharedAcks is null && _random.Happens(1, 2))
        {
            return (await RetryAsync(() => SendAsync(ack))).Rejection;
        }

        var (request, sent) = _sharedAcks ??= OpenSharedAcks();
        var index = request.Acks.Count;
        request.Acks.Add(ack);
        var (response, rejection) = await sent;
        return rejection ?? response!.Results[index].Error?.Reason;
    }

    private (AckLeasesRequest, Task<(AckLeasesResponse?, string?)>) OpenSharedAcks()
    {
        var request = new AckLeasesRequest();
        return (request, SendLaterAsync());

        async Task<(AckLeasesResponse?, string?)> SendLaterAsync()
        {
            await WaitAsync(AckDelay);
            _sharedAcks = null;
            return await RetryAsync(() => CallAsync(
                (node, token) => Workers(node).AckLeasesAsync(request, cancellationToken: token), CallTimeout));
        }
    }

    private async Task<(T? Response, string? Rejection)> RetryAsync<T>(
        Func<Task<(T? Response, string? Rejection)>> send)
        where T : class
    {
        while (true)
        {
            var reply = await send();
            if (reply.Response is not null || reply.Rejection is not null)
            {
                return reply;
            }

            await WaitAsync(RetryPause);
        }
    }

    private static WorkerService.WorkerServiceClient Workers(CallInvoker node) => new(node);

    private Task<(PollJobsResponse?, string?)> SendAsync(PollJobsRequest request, TimeSpan timeout) =>
        CallAsync((node, token) => Workers(node).PollJobsAsync(request, cancellationToken: token), timeout);

    private Task<(AckLeaseResponse? Response, string? Rejection)> SendAsync(AckLeaseRequest request) =>
        CallAsync((node, token) => Workers(node).AckLeaseAsync(request, cancellationToken: token), CallTimeout);

    // Like a load balancer, whose health checks drop the spare nodes once the faults have ended. A spare holds each
    // call until its timeout, so four of them would starve the worker.
    private int PickNode() => world.IsHealed && world.Members is [_, ..] members
        ? members[_random.Below(members.Length)]
        : _random.Below(world.Options.AllNodes) + 1;

    // Returns the response, the reason for a rejection, or neither.
    private async Task<(T?, string?)> CallAsync<T>(
        Func<CallInvoker, CancellationToken, AsyncUnaryCall<T>> start, TimeSpan timeout)
        where T : class
    {
        var node = world.Network.Connect(process, SchedNode.ApiOf(PickNode()));
        using var limit = new CancellationTokenSource(timeout, process.Clock);
        try
        {
            return (await start(node, limit.Token).ResponseAsync, null);
        }
        catch (RpcException error) when (
            error.StatusCode is StatusCode.Unavailable or StatusCode.Cancelled or StatusCode.ResourceExhausted
            && ErrorTrailer.Read(error)?.Reason != Sdk.ErrorReasons.QuotaExceeded)
        {
            return default;
        }
        catch (RpcException error) when (ErrorTrailer.Read(error) is { } rejection)
        {
            return (null, rejection.Reason);
        }
    }

    private Task WaitAsync(TimeSpan delay)
    {
        var time = process.Clock;
        return Task.Delay(delay, time, CancellationToken.None);
    }
}
