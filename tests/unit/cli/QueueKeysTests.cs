using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary><c>schedctl queue keys</c>.</summary>
public sealed class QueueKeysTests
{
    [Fact]
    public async Task One_key_is_shown_with_its_limit_and_wait_reason()
    {
        var terminal = new Terminal { Width = 80 };
        terminal.Cluster.Serve = call =>
        {
            var request = call.Request<GetKeyBacklogRequest>();
            Assert.Equal(("", "acme", 5), (request.Queue, request.Key, request.MaxKeys));
            var key = new KeyBacklog
            {
                Queue = "sync",
                Key = "acme",
                Ready = 38,
                Running = 2,
                Prefetched = 7,
                HeldBy = BacklogLimit.KeyRate,
                WaitReason = "the server's reason",
            };
            return new GetKeyBacklogResponse { Keys = { key }, TotalKeys = 1 };
        };

        Assert.Equal(0, await terminal.RunAsync("queue keys --key acme --limit 5"));

        Assert.Matches(@"\nacme +sync +38 +2 +7 +key rate\n", terminal.Out);
        Assert.Contains("the server's reason", terminal.Out, StringComparison.Ordinal);
    }
}
