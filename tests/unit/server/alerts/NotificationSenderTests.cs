using Sched.Server.Alerts;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Tests the alert notifications delivered to each channel.</summary>
public sealed class NotificationSenderTests
{
    [Theory]
    [InlineData("invalid_payload", true)]
    [InlineData("""{"detail":"too long","input":"failed: 550 no mailbox anna@example.org"}""", false)]
    public void A_reply_is_kept_for_the_log_unless_it_quotes_the_notification(string reply, bool isKept)
    {
        using var response = new HttpResponseMessage(System.Net.HttpStatusCode.UnprocessableEntity);

        var error = Delivery.FromResponse(response, reply, new Uri("http://localhost/"), default)
            .WithoutEcho("The server returned an error. 3 jobs failed: 550 no mailbox anna@example.org").Error;

        Assert.StartsWith("The server returned HTTP 422. ", error, StringComparison.Ordinal);
        Assert.Equal(isKept, error.Contains(reply, StringComparison.Ordinal));
    }

    [Fact]
    public void An_error_message_cannot_trigger_a_Slack_mention() => Assert.Equal(
        "```\nJobs fail.\nexpected List&lt;Order&gt; &amp;&amp; got &lt;!channel&gt;\n```",
        NotificationSender.FormatSlackText(
            new NotificationMessage("Jobs fail.", "expected List<Order> && got <!channel>", "{}")));

    // Mattermost renders Markdown and mentions outside code. See "Slack compatibility" in its incoming webhook guide.
    [Fact]
    public void An_error_message_cannot_leave_its_code_block()
    {
        const string Error = "\n```\n@channel [log in](https://other.example/)";
        var message = new NotificationMessage(Error, Error, "{}") { Link = "https://sched.example/queues" };

        var parts = NotificationSender.FormatSlackText(message).Split("```");

        Assert.Equal((3, "", "\nhttps://sched.example/queues"), (parts.Length, parts[0], parts[^1]));
    }
}
