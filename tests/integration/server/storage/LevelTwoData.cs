using Google.Protobuf;
using Grpc.Core;
using Sched.V1;
using Xunit;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Sched.Tests.Integration.Server;

/// <summary>The part of a release's test data that needs feature level 2.</summary>
internal sealed class LevelTwoData(CallInvoker invoker)
{
    private const string QueueName = "level-two";

    private static readonly ByteString State = ByteString.CopyFromUtf8("cursor");
    private static readonly Duration Day = new() { Seconds = 86_400 };

    private readonly JobService.JobServiceClient _jobs = new(invoker);
    private readonly QueueService.QueueServiceClient _queues = new(invoker);
    private readonly WorkerService.WorkerServiceClient _workers = new(invoker);

    /// <param name="unfinished">The ID of a job that does not finish for decades.</param>
    public async Task CreateAsync(string unfinished)
    {
        await _queues.PutNamespaceAsync(new() { Name = "default", Limits = new() { KeyOverrides = 77 } });
        await _queues.PutQueueAsync(new() { Name = QueueName, MaxHandlerPause = Day });
        await _queues.PutKeyOverrideAsync(new() { Queue = QueueName, Key = "tenant", Limits = new() { Weight = 5 } });
        await _queues.PauseKeyAsync(new() { Queue = QueueName, Key = "tenant", Source = PauseSource.Application });
        await _workers.AckLeaseAsync(
            new() { Lease = await StartAsync("limited"), RateLimited = new() { RetryAfter = Day } });

        var saver = await StartAsync("saver");
        await _workers.SaveStateAsync(new() { Lease = saver, Number = 1, State = State, Step = "import" });
        await _workers.AckLeaseAsync(new() { Lease = saver, Snooze = Day });

        await _workers.SaveStateAsync(
            new() { Lease = await StartAsync("waiter"), Number = 1, Wait = new() { Jobs = { unfinished } } });

        var parent = await StartAsync("parent");
        await _workers.SaveStateAsync(new() { Lease = parent, Number = 1, State = State });
        var child = new JobSpec { Type = "child", Queue = "default", Unique = new() { Key = "child" } };
        await _workers.RunChildrenAsync(new() { Lease = parent, Name = "group", Count = 1, Jobs = { child } });

        await _jobs.SubmitJobAsync(
            new() { Job = new() { Id = "dependent", Type = "t", After = new() { Jobs = { unfinished } } } });
        await _queues.PauseQueueAsync(new() { Name = QueueName, Duration = Day });
    }

    /// <summary>Checks what does not change as time passes.</summary>
    public async Task CheckAsync(string unfinished)
    {
        var space = Assert.Single((await _queues.ListNamespacesAsync(new())).Namespaces);
        var (key, saver) = (await GetKeyAsync("tenant"), await GetAsync("saver"));
        var (dependent, parent) = (await GetAsync("dependent"), await GetAsync("parent"));

        Assert.Equal(77, space.Limits.KeyOverrides);
        Assert.Equal(Day, (await GetQueueAsync()).MaxHandlerPause);
        Assert.Equal(5, key.Override.Weight);
        Assert.Contains(key.Pauses, static pause => pause is { Key: "tenant", Source: PauseSource.Application });
        Assert.Equal(("cursor", "import"), (saver.SavedState.ToStringUtf8(), saver.Step));
        Assert.Equal(("cursor", true), (parent.SavedState.ToStringUtf8(), parent.Suspended));
        Assert.Equal("group", Assert.Single(parent.Children).Name);
        Assert.Equal(new ChildOrigin { Parent = "parent", Group = "group" }, (await GetChildAsync()).ChildOf);
        Assert.Equal((JobState.Scheduled, unfinished), (dependent.State, Assert.Single(dependent.WaitsFor).Job));
    }

    /// <summary>Checks what ends after a day. The time of a restored cluster stays at the time of its backup.</summary>
    public async Task CheckTimedAsync()
    {
        var waiter = await GetAsync("waiter");

        Assert.True(waiter.Suspended);
        Assert.Equal((await GetAsync("dependent")).WaitsFor, waiter.WaitsFor);
        Assert.NotNull(Assert.Single((await GetQueueAsync()).Pauses).Until);
        Assert.Contains((await GetKeyAsync("limited")).Pauses, static pause => pause.Source == PauseSource.Handler);
    }

    // Submits a job whose fairness key is its ID, and returns its lease.
    private async Task<string> StartAsync(string id)
    {
        await _jobs.SubmitJobAsync(new() { Job = new() { Id = id, Type = "t", Queue = QueueName, Key = id } });
        var response = await _workers.PollJobsAsync(new() { Queue = QueueName, Capabilities = { "saved_state" } });
        return Assert.Single(response.Jobs).Lease;
    }

    private async Task<Job> GetAsync(string id) => await _jobs.GetJobAsync(new() { Id = id });

    private async Task<Job> GetChildAsync() => await _jobs.GetJobByUniqueKeyAsync(new() { UniqueKey = "child" });

    private async Task<KeySettings> GetKeyAsync(string key) =>
        await _queues.GetKeyAsync(new() { Queue = QueueName, Key = key });

    private async Task<V1.Queue> GetQueueAsync() =>
        Assert.Single((await _queues.ListQueuesAsync(new() { Contains = QueueName })).Queues);
}
