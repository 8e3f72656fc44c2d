using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Tests the ordering options of <c>queue put</c>.</summary>
public sealed class OrderingTests
{
    [Theory]
    [InlineData("--aging 1m", Ordering.Unspecified)]
    [InlineData("--ordered", Ordering.Block)]
    [InlineData("--ordering block", Ordering.Block)]
    [InlineData("--ordering none", Ordering.None)]
    [InlineData("--reset", Ordering.Unspecified)]
    [InlineData("--ordered --ordering none", null)]
    public async Task Queue_put_keeps_the_ordering_unless_one_option_changes_it(string options, Ordering? expected)
    {
        var (terminal, sent) = (new Terminal(), (Ordering?)null);
        terminal.Cluster.Serve = call =>
        {
            sent = call.Request<PutQueueRequest>().Ordering;
            return new PutQueueResponse();
        };

        var exitCode = await terminal.RunAsync($"queue put accounts {options}");

        Assert.Equal((expected, expected is not null), (sent, exitCode == 0));
    }
}
