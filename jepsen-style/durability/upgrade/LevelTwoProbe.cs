using Google.Protobuf;
using Sched.Tests.Production;
using Sched.V1;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Sched.JepsenStyle.Durability;

/// <summary>
/// Sends every kind of request that needs feature level 2. Below that level, each must be rejected with
/// <c>FEATURE_NOT_ENABLED</c> and leave its job's lease intact. At that level, each must take effect.
/// </summary>
internal sealed class LevelTwoProbe(ProductionCluster cluster, ApiTransport transport, bool isEnabled) : IDisposable
{
    /// <summary>The start of the queue names and job IDs.</summary>
    public const string Prefix = "level-two";

    private const string Key = "tenant";

    private static readonly ByteString State = ByteString.CopyFromUtf8("cursor");
    private static readonly Duration Hour = new() { Seconds = 3_600 };

    private readonly Sdk.SchedClient _client = cluster.NewClient();
    private readonly string _queue = $"{Prefix}-{Guid.NewGuid():N}";
    private int _requests;

    /// <summary>Returns the number of requests that need the level.</summary>
    /// <exception cref="InvalidOperationException">A request had another outcome.</exception>
    public async Task<int> RunAsync()
    {
        // The jobs share a queue, so each step must leave no job that the next step could lease.
        await SubmitChildAndDependentsAsync();
        await SuspendAsync();
        await ReportRateLimitAsync();
        await StartOverAsync();
        await ChangeKeyAsync();
        await ChangeQueueAndNamespaceAsync();
        return _requests;
    }

    public void Dispose() => _client.Dispose();

    private async Task SubmitChildAndDependentsAsync()
    {
        var parent = await StartAsync(Spec("parent"));
        var (child, first, second) = (Spec("child"), Spec("first"), Spec("second"));
        child.Id = "";
        (first.After, second.After) = (new() { Jobs = { parent.Id } }, new() { Jobs = { first.Id } });
        await UseAsync(
            "RunChildren", new RunChildrenRequest { Lease = parent.Lease, Name = "group", Count = 1, Jobs = { child } },
            async () => (await FinishAsync(await LeaseAsync(child))).State == JobState.Succeeded);
        parent = isEnabled ? await LeaseAsync(Spec("parent")) : parent;
        await UseAsync("SubmitJob", new SubmitJobRequest { Job = first }, () => IsWaitingAsync(first));
        await UseAsync("SubmitJobs", new SubmitJobsRequest { Jobs = { second } }, () => IsWaitingAsync(second));
        await FinishAsync(parent);
        if (isEnabled)
        {
            await FinishAsync(await LeaseAsync(first));
            await FinishAsync(await LeaseAsync(second));
        }

        async Task<bool> IsWaitingAsync(JobSpec job) =>
            await GetAsync(job.Id) is { State: JobState.Scheduled, WaitsFor.Count: 1 };
    }

    private async Task SuspendAsync()
    {
        var (waiter, target) = (Spec("waiter"), Spec("target"));
        target.Delay = Hour;
        await _client.JobCalls().SubmitJobAsync(new() { Job = target });
        var job = await StartAsync(waiter);
        var wait = new Suspension { Jobs = { target.Id } };
        await UseAsync(
            "SaveState", new SaveStateRequest { Lease = job.Lease, Number = 1, State = State, Wait = wait },
            async () => (await GetAsync(job.Id)).Suspended);
        await _client.JobCalls().CancelJobsAsync(new() { Ids = { target.Id } });
        if (isEnabled)
        {
            job = await LeaseAsync(waiter);
            Require(job.SavedState == State, $"The resumed job lacks its state: {job}");
        }

        await FinishAsync(job);
    }

    private async Task ReportRateLimitAsync()
    {
        var limited = Spec("limited");
        limited.Key = "limited";
        var job = await StartAsync(limited);
        await UseAsync(
            "AckLease", new AckLeaseRequest { Lease = job.Lease, RateLimited = new() { RetryAfter = Hour } },
            async () => (await GetKeyAsync(limited.Key)).Pauses is [{ Source: PauseSource.Handler }]);
        if (!isEnabled)
        {
            await FinishAsync(job);
        }
    }

    private async Task StartOverAsync()
    {
        var job = await StartAsync(Spec("saver"));
        await UseAsync(
            "SaveState", new SaveStateRequest { Lease = job.Lease, Number = 1, State = State },
            async () => (await GetAsync(job.Id)).SavedState == State);
        await _client.Workers().AckLeaseAsync(new() { Lease = job.Lease, Snooze = Hour });
        await UseAsync(
            "RequeueJobs", new RequeueJobsRequest { Ids = { job.Id }, StartOver = true },
            async () => (await GetAsync(job.Id)).SavedState.IsEmpty);
        await UseAsync(
            "StartBulkOperation",
            new StartBulkOperationRequest
            {
                Id = _queue,
                Filter = new() { Queue = _queue },
                Requeue = new() { StartOver = true },
            },
            async () => (await _client.JobCalls().GetBulkOperationAsync(new() { Id = _queue })).Requeue.StartOver);
    }

    private async Task ChangeKeyAsync()
    {
        await UseAsync(
            "PutKeyOverride", new PutKeyOverrideRequest { Queue = _queue, Key = Key, Limits = new() { Weight = 2 } },
            async () => (await GetKeyAsync(Key)).EffectiveLimits.Weight == 2);
        await UseAsync(
            "DeleteKeyOverride", new DeleteKeyOverrideRequest { Queue = _queue, Key = Key },
            async () => (await GetKeyAsync(Key)).EffectiveLimits.Weight == 1);
        await UseAsync(
            "PauseKey", new PauseKeyRequest { Queue = _queue, Key = Key },
            async () => (await GetKeyAsync(Key)).Pauses.Count == 1);
        await UseAsync(
            "ResumeKey", new ResumeKeyRequest { Queue = _queue, Key = Key },
            async () => (await GetKeyAsync(Key)).Pauses.Count == 0);
    }

    private async Task ChangeQueueAndNamespaceAsync()
    {
        await UseAsync(
            "PutQueue", new PutQueueRequest { Name = _queue, MaxHandlerPause = new() { Seconds = 60 } },
            async () => (await GetQueueAsync()).MaxHandlerPause.Seconds == 60);
        await UseAsync(
            "PauseQueue", new PauseQueueRequest { Name = _queue, Source = PauseSource.Application },
            async () => (await GetQueueAsync()).Pauses is [{ Source: PauseSource.Application }]);
        await UseAsync(
            "ResumeQueue", new PauseQueueRequest { Name = _queue, Source = PauseSource.Application },
            async () => (await GetQueueAsync()).Pauses.Count == 0);
        await UseAsync(
            "PauseQueue", new PauseQueueRequest { Name = _queue, Duration = Hour },
            async () => (await GetQueueAsync()).Pauses is [{ Until: not null }]);
        var quota = await GetQuotaAsync() + 1;
        await UseAsync(
            "PutNamespace", new PutNamespaceRequest { Name = "default", Limits = new() { KeyOverrides = quota } },
            async () => await GetQuotaAsync() == quota);
    }

    private async Task UseAsync(string method, IMessage request, Func<Task<bool>> hasEffectAsync)
    {
        _requests++;
        var reason = await transport(cluster, PublicCalls.All.Single(each => each.Name == method), request);
        var expected = isEnabled ? "" : Sdk.ErrorReasons.FeatureNotEnabled;
        var call = $"{transport.Method.Name} of {method} {request}";
        Require(reason == expected, $"{call} returned the reason '{reason}' instead of '{expected}'.");
        Require(!isEnabled || await hasEffectAsync(), $"{call} had no effect.");
    }

    private JobSpec Spec(string type) => new() { Id = $"{_queue}-{type}", Type = type, Queue = _queue };

    private async Task<LeasedJob> StartAsync(JobSpec job)
    {
        await _client.JobCalls().SubmitJobAsync(new() { Job = job });
        return await LeaseAsync(job);
    }

    private async Task<LeasedJob> LeaseAsync(JobSpec job)
    {
        var response = await _client.Workers().PollJobsAsync(
            new() { Queue = _queue, Wait = new() { Seconds = 10 }, Capabilities = { "saved_state" } });
        Require(response.Jobs is [var only] && only.Type == job.Type, $"A poll for {job.Id} returned {response}.");
        return response.Jobs[0];
    }

    private async Task<Job> FinishAsync(LeasedJob job)
    {
        await _client.Workers().AckLeaseAsync(new() { Lease = job.Lease, Success = ByteString.Empty });
        return await GetAsync(job.Id);
    }

    private async Task<Job> GetAsync(string id) => await _client.JobCalls().GetJobAsync(new() { Id = id });

    private async Task<KeySettings> GetKeyAsync(string key) =>
        await _client.Queues().GetKeyAsync(new() { Queue = _queue, Key = key });

    private async Task<V1.Queue> GetQueueAsync() =>
        (await _client.Queues().ListQueuesAsync(new() { Contains = _queue })).Queues[0];

    private async Task<long> GetQuotaAsync() => (await _client.Queues().ListNamespacesAsync(new())).Namespaces
        .Single(static space => space.Name == "default").Limits.KeyOverrides;

    private static void Require(bool condition, string failure)
    {
        if (!condition)
        {
            throw new InvalidOperationException(failure);
        }
    }
}
