using Google.Protobuf.WellKnownTypes;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Dashboard;

/// <summary>The view of a fairness key, and the pauses of keys and queues.</summary>
public sealed class KeyViewTests : IAsyncLifetime
{
    private const string Key = "acme & co/eu";
    private const string KeyPath = "/keys/acme%20%26%20co%2Feu?queue=sync";

    private VirtualTimeDashboard _node = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private QueueService.QueueServiceClient Queues => new(_node.Client.Invoker);

    public async ValueTask InitializeAsync()
    {
        _node = await VirtualTimeDashboard.StartAsync();
        var policy = new Sched.Sdk.QueuePolicy
        {
            Limits = new() { MaxConcurrencyPerKey = 2 },
            MaxHandlerPause = TimeSpan.FromMinutes(5),
        };
        await _node.Client.Admin.PutQueueAsync("sync", policy, Stop);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_key_shows_its_effective_limits_and_each_source_is_resumed_separately()
    {
        await Queues.PutKeyOverrideAsync(
            new() { Queue = "sync", Key = Key, Limits = new() { Weight = 5 } }, cancellationToken: Stop);
        await Queues.PauseKeyAsync(
            new() { Queue = "sync", Key = Key, Source = PauseSource.Application }, cancellationToken: Stop);

        var html = await _node.PressAsync(KeyPath, ("do", "pause"), ("for", "1h"), ("note", "down"));

        Assert.Matches(@"Max concurrency 2 .*Weight 5 \(override\)", DashboardNode.TextOf(html));
        var own = Assert.Single(await KeyPausesAsync(), static pause => pause.Source == PauseSource.Operator);
        Assert.Equal(("down", true), (own.Note, own.Until is not null));

        await _node.PressAsync(KeyPath, ("do", "resume"));
        Assert.Equal(PauseSource.Application, Assert.Single(await KeyPausesAsync()).Source);
        await _node.PressAsync(KeyPath, ("do", "resume"), ("source", "application"));
        Assert.Empty(await KeyPausesAsync());
    }

    [Fact]
    public async Task A_queue_shows_who_paused_it_until_when_and_its_form_has_the_max_handler_pause()
    {
        var until = VirtualTimeDashboard.Start.AddMinutes(90).ToTimestamp();
        await Queues.PauseQueueAsync(
            new() { Name = "sync", Until = until, Source = PauseSource.Application }, cancellationToken: Stop);

        var html = await _node.ReadAsync("/queues/sync");

        Assert.Contains("application until 21:30", DashboardNode.TextOf(html), StringComparison.Ordinal);
        Assert.Matches("name=\"handlerpause\"[^>]*value=\"5m\"", html);
    }

    private async Task<IEnumerable<Pause>> KeyPausesAsync() =>
        (await Queues.GetKeyAsync(new() { Queue = "sync", Key = Key }, cancellationToken: Stop)).Pauses;
}
