using System.Net;
using MailKit.Net.Smtp;
using Microsoft.Extensions.Time.Testing;
using Sched.Server.Alerts;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>How a receiver's response decides about the notification and its channel.</summary>
public sealed class ChannelFailuresTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly V1.NotificationChannel _channel = new() { Name = "chat", Slack = "https://chat.example/hook" };
    private readonly ChannelFailures _failures;

    public ChannelFailuresTests() => _failures = new(_time);

    [Theory]
    [InlineData(400, true)]
    [InlineData(403, true)]
    [InlineData(410, true)]
    [InlineData(404, false)]
    [InlineData(429, false)]
    [InlineData(503, false)]
    public void Only_a_rejection_lets_the_next_notification_follow_at_once(int status, bool isRejected)
    {
        Respond(status);

        Assert.Equal((isRejected, !isRejected), (_failures.IsBroken(_channel), _failures.IsBackingOff(_channel)));
    }

    [Theory]
    [InlineData(SmtpErrorCode.MessageNotAccepted, 554, true)]
    [InlineData(SmtpErrorCode.RecipientNotAccepted, 550, true)]
    [InlineData(SmtpErrorCode.MessageNotAccepted, 451, false)]
    [InlineData(SmtpErrorCode.SenderNotAccepted, 530, false)]
    public void A_permanent_SMTP_error_about_the_email_is_a_rejection(SmtpErrorCode code, int reply, bool isRejected) =>
        Assert.Equal(
            isRejected ? DeliveryStatus.Rejected : DeliveryStatus.RetryLater,
            Delivery.FromException(new SmtpCommandException(code, (SmtpStatusCode)reply, "No.")).Status);

    [Theory]
    [InlineData(null, 10)]
    [InlineData("120", 120)]
    [InlineData("Sat, 01 Jan 2000 00:03:00 GMT", 180)]
    [InlineData("999999", 3_600)]
    public void The_next_attempt_waits_for_Retry_After(string? header, int seconds)
    {
        Respond(429, header);

        _time.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.True(_failures.IsBackingOff(_channel));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(_failures.IsBackingOff(_channel));
    }

    [Fact]
    public void Three_failures_break_a_channel_until_it_is_redefined()
    {
        Respond(404);
        Respond(404);
        Assert.False(_failures.IsBroken(_channel));
        Respond(404);
        Assert.True(_failures.IsBroken(_channel));

        var repaired = new V1.NotificationChannel(_channel) { Slack = "https://chat.example/new" };
        Assert.Equal((false, false), (_failures.IsBroken(repaired), _failures.IsBackingOff(repaired)));
    }

    private void Respond(int status, string? retryAfter = null)
    {
        using var response = new HttpResponseMessage((HttpStatusCode)status);
        response.Headers.TryAddWithoutValidation("Retry-After", retryAfter);
        _failures.Record(_channel, Delivery.FromResponse(response, "", new Uri(_channel.Slack), _time.GetUtcNow()));
    }
}
