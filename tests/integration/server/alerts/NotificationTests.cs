using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Sched.Sdk;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Notifications;

/// <summary>Alert notification routing and content.</summary>
public sealed class NotificationTests(OneNode node) : IClassFixture<OneNode>, IAsyncLifetime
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
    [Trait("Category", "Heavy")]
    public async Task A_test_notification_reports_why_delivery_failed()
    {
        _fakeWebhook.IsUnreachable = true;
        await node.RunAsync("notify", "add", "away", "--slack", $"{_fakeWebhook.Address}/secret-path");

        var rejected = await node.RunAsync("notify", "test", "away");
        Assert.Equal(1, rejected.ExitCode);
        MessageAssert.HasLine(rejected.Out, "away", "502");
        Assert.DoesNotContain("secret-path", rejected.Text, StringComparison.Ordinal);

        _fakeWebhook.IsUnreachable = false;
        Assert.Equal(0, (await node.RunAsync("notify", "test", "away")).ExitCode);
        Assert.DoesNotContain("secret-path", (await node.RunAsync("notify", "list")).Out, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Scheduled")]
    public async Task Each_channel_is_notified_once_when_an_alert_fires_and_once_when_it_resolves()
    {
        var server = new V1.SmtpServer { Address = _mail.Address, From = "sched@shop.example" };
        await _client.Alerts().PutSmtpServerAsync(new() { Server = server }, cancellationToken: Stop);
        await AddAsync(new() { Name = "mail", Email = "ops@shop.example" });
        var signed = await AddAsync(new() { Name = "hook", Webhook = _fakeWebhook.Address });
        await AddAsync(new() { Name = "others", Slack = _fakeWebhook.Address, Kinds = { "SCHEDULE_LATE" } });
        await _client.SubmitAsync(new JobRequest { Id = "waits", Type = "t", Queue = "letters" }, Stop);

        // Create a schedule labeled "shop" that uses the queue, so that the queue's alerts are routed by that label.
        await _client.Schedules.PutAsync(
            new ScheduleRequest
            {
                Name = "yearly",
                Times = new ScheduleTimes { Cron = ["@yearly"] },
                Job = new JobRequest { Type = "t", Queue = "letters" },
                Labels = new Dictionary<string, string> { ["team"] = "shop" },
            },
            Stop);
        foreach (var team in (string[])["shop", "bank"])
        {
            await AddAsync(new() { Name = team, Email = $"{team}@shop.example", Labels = { { "team", team } } });
        }

        await Eventually.HoldsAsync(() => Task.FromResult(Count() == (2, 1)), "all three are told that it began");
        var alert = Assert.Single(await _client.Admin.ListAlertsAsync(Stop));
        await _client.CancelAsync("waits", cancellationToken: Stop);
        await Eventually.HoldsAsync(() => Task.FromResult(Count() == (4, 2)), "all three are told that it is over");

        Assert.Contains("Subject: [sched]", _mail.Mails[0], StringComparison.Ordinal);
        Assert.Contains("Resolved: ", _mail.Mails[^1], StringComparison.Ordinal);
        Assert.DoesNotContain(_mail.Mails, static mail => mail.Contains("bank@", StringComparison.Ordinal));
        var (id, at, signature, body) = _fakeWebhook.Posts[0];
        Assert.Equal(alert.Message, (string?)JsonNode.Parse(body)!["alert"]!["message"]);
        Assert.Equal($"v1,{Sign(signed.SigningKey, $"{id}.{at}.{body}")}", signature);
        Assert.NotEqual(id, _fakeWebhook.Posts[1].Id);
        Assert.True((bool?)JsonNode.Parse(_fakeWebhook.Posts[1].Body)!["is_resolved"]);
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

    private static string Sign(string key, string text) => Convert.ToBase64String(HMACSHA256.HashData(
        Convert.FromBase64String(key["whsec_".Length..]), Encoding.UTF8.GetBytes(text)));
}
