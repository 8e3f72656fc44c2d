using Sched.Cli;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

public sealed class SignalCommandTests
{
    [Theory]
    [InlineData("", "", "")]
    [InlineData(" false", "", "false")]
    [InlineData(" yes", "", "\"yes\"")]
    [InlineData(" -", "\uFEFF{\"by\": \"é\"}\r\n", "{\"by\": \"é\"}")]
    [InlineData(" -", "{by: 1}", null)]
    [InlineData(" -", "\n", null)]
    [InlineData(" False", "", null)]
    [InlineData(" -", "\u201Cyes\u201D", null)]
    public async Task A_value_is_JSON_or_plain_text_and_mistyped_JSON_is_not_sent(
        string argument, string input, string? expected)
    {
        var (terminal, sent) = (new Terminal { Input = input }, default(string));
        terminal.Cluster.Serve = call =>
        {
            sent = call.Request<SignalJobRequest>().Value.ToStringUtf8();
            return new SignalJobResponse();
        };

        var code = await terminal.RunAsync($"job signal a ok{argument}");

        Assert.Equal((expected is null ? ExitCodes.Usage : ExitCodes.Ok, expected), (code, sent));
    }
}
