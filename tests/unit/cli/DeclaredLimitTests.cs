using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>Tests that the CLI leaves declared limits to the application.</summary>
public sealed class DeclaredLimitTests
{
    [Theory]
    [InlineData("--aging 1m", 0)]
    [InlineData("--key-max-concurrency 1", 1)]
    public async Task Queue_put_sends_a_declared_limit_only_if_it_is_given(string options, int perKey)
    {
        var (terminal, put) = (new Terminal(), new PutQueueRequest());
        var queue = new Queue
        {
            Name = "sms",
            Limits = new() { MaxConcurrency = 5, MaxConcurrencyPerKey = 1 },
            DeclaredLimits = new() { MaxConcurrencyPerKey = 1 },
        };
        terminal.Cluster.Serve = call =>
        {
            put = call.Method == "PutQueue" ? call.Request<PutQueueRequest>() : put;
            return call.Method == "PutQueue" ? new PutQueueResponse() : new ListQueuesResponse { Queues = { queue } };
        };

        Assert.Equal(0, await terminal.RunAsync($"queue put sms {options}"));

        Assert.Equal(
            (5, perKey, false), (put.Limits.MaxConcurrency, put.Limits.MaxConcurrencyPerKey, put.ResetDeclaredLimits));
    }
}
