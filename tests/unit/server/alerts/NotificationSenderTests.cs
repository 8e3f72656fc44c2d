using Sched.Server.Alerts;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Tests the alert notifications delivered to each channel.</summary>
public sealed class NotificationSenderTests
{
    [Fact]
    public void An_error_message_cannot_trigger_a_Slack_mention() => Assert.Equal(
        "Jobs fail.\nexpected List&lt;Order&gt; &amp;&amp; got &lt;!channel&gt;",
        NotificationSender.FormatSlackText(
            new NotificationMessage("Jobs fail.", "expected List<Order> && got <!channel>", "{}")));
}
