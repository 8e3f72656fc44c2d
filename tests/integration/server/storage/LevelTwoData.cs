using Grpc.Core;
using Sched.V1;
using Xunit;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Sched.Tests.Integration.Server;

/// <summary>The part of a release's test data that needs feature level 2.</summary>
internal sealed class LevelTwoData(CallInvoker invoker, string release)
{
    private const string QueueName = "level-two";

    private static readonly Duration Day = new() { Seconds = 86_400 };

    private readonly JobService.JobServiceClient _jobs = new(invoker);
    private readonly QueueService.QueueServiceClient _queues = new(invoker);

    private bool HasGroups => release != "1.0.0-rc.1.tar.gz";

    /// <summary>Checks what does not change as time passes.</summary>
    public async Task CheckAsync(string unfinished)
    {
        var space = Assert.Single((await _queues.ListNamespacesAsync(new())).Namespaces);
        var (key, saver) = (await GetKeyAsync("tenant"), await GetAsync("saver"));
        var dependent = await GetAsync("dependent");

        Assert.Equal(77, space.Limits.KeyOverrides);
        Assert.Equal(Day, (await GetQueueAsync()).MaxHandlerPause);
        Assert.Equal(5, key.Override.Weight);
        Assert.Contains(key.Pauses, static pause => pause is { Key: "tenant", Source: PauseSource.Application });
        Assert.Equal(("cursor", "import"), (saver.SavedState.ToStringUtf8(), saver.Step));
        Assert.Equal((JobState.Scheduled, unfinished), (dependent.State, Assert.Single(dependent.WaitsFor).Job));
        if (HasGroups)
        {
            var parent = await GetAsync("parent");
            Assert.Equal(("cursor", true), (parent.SavedState.ToStringUtf8(), parent.Suspended));
            Assert.Equal("group", Assert.Single(parent.Children).Name);
            Assert.Equal(new ChildOrigin { Parent = "parent", Group = "group" }, (await GetChildAsync()).ChildOf);
        }
    }

    /// <summary>Checks what ends after a day. The time of a restored cluster stays at the time of its backup.</summary>
    public async Task CheckTimedAsync(string unfinished)
    {
        var waiter = await GetAsync(HasGroups ? "waiter" : "parent");

        Assert.True(waiter.Suspended);
        Assert.Equal(HasGroups ? unfinished : (await GetChildAsync()).Spec.Id, Assert.Single(waiter.WaitsFor).Job);
        Assert.NotNull(Assert.Single((await GetQueueAsync()).Pauses).Until);
        Assert.Contains((await GetKeyAsync("limited")).Pauses, static pause => pause.Source == PauseSource.Handler);
    }

    private async Task<Job> GetAsync(string id) => await _jobs.GetJobAsync(new() { Id = id });

    private async Task<Job> GetChildAsync() => await _jobs.GetJobByUniqueKeyAsync(new() { UniqueKey = "child" });

    private async Task<KeySettings> GetKeyAsync(string key) =>
        await _queues.GetKeyAsync(new() { Queue = QueueName, Key = key });

    private async Task<V1.Queue> GetQueueAsync() =>
        Assert.Single((await _queues.ListQueuesAsync(new() { Contains = QueueName })).Queues);
}
