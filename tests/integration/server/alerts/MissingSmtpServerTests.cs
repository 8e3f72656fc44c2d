using Xunit;

namespace Sched.Tests.Integration.Notifications;

/// <summary>
/// This test needs its own node, because another test could configure an SMTP server, and that setting cannot be
/// removed.
/// </summary>
public sealed class MissingSmtpServerTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    public async Task An_email_channel_without_an_SMTP_server_suggests_the_setup_command()
    {
        var result = await node.RunAsync("notify", "add", "early", "--email", "ops@shop.example");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("schedctl notify smtp-server HOST:PORT", result.Error, StringComparison.Ordinal);
    }
}
