using System.Text;
using Sched.Cli.Schedules;
using Sched.Cli.Workers;
using Xunit;

namespace Sched.Tests.Unit.Cli;

/// <summary>A worker fails a job permanently if parsing its payload throws a <see cref="FormatException"/>.</summary>
public sealed class JobPayloadTests
{
    [Theory]
    [InlineData("""{"command":["a"],"command":["b"],"url":"http://a"}""")]
    [InlineData("""{"command":["\ud800"],"url":"\ud800"}""")]
    [InlineData("""{"\ud800":1}""")]
    [InlineData("""{"command":[1e999],"url":1e999}""")]
    [InlineData("""{"command":["a\u0000b"]}""")]
    [InlineData("""{"command":["a"],"variables":{"A":"\u0000"}}""")]
    [InlineData("""{"command":["a"],"variables":{"A=B":""}}""")]
    [InlineData("[]")]
    public void An_unusable_payload_is_a_format_error(string text)
    {
        var payload = Encoding.UTF8.GetBytes(text);

        Assert.Throws<FormatException>(() => CommandJob.FromPayload(payload));
        Assert.Throws<FormatException>(() => HttpJob.Parse(payload));
        Assert.Throws<FormatException>(() => JobTemplate.Parse(payload));
    }
}
