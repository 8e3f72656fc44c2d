using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Notifications;

/// <summary>Channels that reject notifications. Their alerts need a node of their own.</summary>
public sealed class FailingChannelTests(OneNode node) : IClassFixture<OneNode>, IAsyncLifetime
{
    private readonly FakeSmtpServer _mail = new();
    private readonly FakeWebhook _fakeWebhook = new();
    private readonly SchedClient _client = new(new SchedClientOptions { Endpoints = [node.Endpoint] });

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _mail.Start();
        await _fakeWebhook.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var target in (await _client.Alerts().ListNotificationChannelsAsync(new())).Channels)
        {
            await _client.Alerts().DeleteNotificationChannelAsync(new() { Name = target.Name });
        }

        _client.Dispose();
        _mail.Dispose();
        await _fakeWebhook.DisposeAsync();
    }

    [Fact]
    public async Task A_revoked_webhook_shows_its_error_and_raises_an_alert_until_it_works_again()
    {
        _fakeWebhook.Status = 410;
        await AddAsync(new() { Name = "revoked", Slack = $"{_fakeWebhook.Address}/secret-path" });
        await node.RunAsync("notify", "test", "revoked");

        var list = (await node.RunAsync("notify", "list")).Out;
        MessageAssert.HasLine(list, "revoked", "410", "no_service");
        Assert.DoesNotContain("secret-path", list, StringComparison.Ordinal);
        await Eventually.HoldsAsync(IsAlertFiringAsync, "the alert fires");

        _fakeWebhook.Status = null;
        await node.RunAsync("notify", "test", "revoked");
        await Eventually.HoldsAsync(async () => !await IsAlertFiringAsync(), "the alert resolves");

        async Task<bool> IsAlertFiringAsync() =>
            (await _client.Admin.ListAlertsAsync(Stop)).Any(static alert => alert.Kind == "CHANNEL_FAILING");
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task A_rejected_email_is_dropped_and_reported_on_another_channel()
    {
        _mail.Forbidden = "aspam";
        var server = new V1.SmtpServer { Address = _mail.Address, From = "sched@shop.example" };
        await _client.Alerts().PutSmtpServerAsync(new() { Server = server }, cancellationToken: Stop);
        await AddAsync(new() { Name = "filtered", Email = "ops@shop.example", Namespaces = { "default" } });
        await AddAsync(new() { Name = "hook", Webhook = _fakeWebhook.Address, Kinds = { "CHANNEL_FAILING" } });

        await _client.SubmitAsync(new JobRequest { Id = "spam", Type = "t", Queue = "aspam" }, Stop);
        await Eventually.HoldsAsync(() => Task.FromResult(Count() == (0, 1)), "the other channel is told");
        await _client.SubmitAsync(new JobRequest { Id = "ham", Type = "t", Queue = "ham" }, Stop);
        await Eventually.HoldsAsync(() => Task.FromResult(Count().Mails == 1), "the next alert is mailed");

        Assert.Contains("filtered", _fakeWebhook.Posts[0].Body, StringComparison.Ordinal);
    }

    private async Task<V1.NotificationChannel> AddAsync(V1.NotificationChannel target) =>
        await _client.Alerts().PutNotificationChannelAsync(new() { Channel = target }, cancellationToken: Stop);

    private (int Mails, int Posts) Count()
    {
        lock (_mail.Mails)
        {
            lock (_fakeWebhook.Posts)
            {
                return (_mail.Mails.Count, _fakeWebhook.Posts.Count);
            }
        }
    }
}
