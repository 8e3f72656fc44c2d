using Sched.Server.Queues;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Cli;

/// <summary>
/// <c>queue put</c> sends only the given settings, so it cannot undo another caller's change or take over a limit that
/// an application has declared.
/// </summary>
public sealed class QueuePutTests
{
    // The empty name makes a leader of 1.0.0-rc.2 reject the put. That release would reset the other settings.
    [Theory]
    [InlineData("", "{ 'reset': [ '' ] }")]
    [InlineData("--key-max-concurrency 1", "{ 'limits': { 'maxConcurrencyPerKey': 1 }, 'reset': [ '' ] }")]
    [InlineData("--backoff-max 1m", "{ 'retry': { 'backoffMax': '60s' }, 'reset': [ '' ] }")]
    [InlineData("--aging 1m --unset rate", "{ 'aging': '60s', 'reset': [ 'limits.rate' ] }")]
    public async Task Only_the_given_settings_are_sent(string options, string json)
    {
        var put = await SendAsync(options);

        (put.Namespace, put.Name) = ("", "");
        Assert.Equal(PutQueueRequest.Parser.ParseJson(json.Replace('\'', '"')), put);
    }

    [Fact]
    public async Task Each_setting_can_be_reset_alone()
    {
        var settings = "max-attempts backoff backoff-max retry-delays max-age run-timeout max-concurrency rate "
            + "key-max-concurrency key-rate retention failed-retention aging max-handler-pause";

        var put = await SendAsync(string.Join(' ', settings.Split(' ').Select(static name => $"--unset {name}")));

        Assert.Equal(
            QueuePatch.ResettablePaths.Except(["retry", "limits", "retention"]).Order(StringComparer.Ordinal),
            put.Reset.Order(StringComparer.Ordinal));
    }

    private static async Task<PutQueueRequest> SendAsync(string options)
    {
        var (terminal, puts) = (new Terminal(), new List<PutQueueRequest>());
        terminal.Cluster.Serve = call =>
        {
            Assert.Equal("PutQueue", call.Method);
            puts.Add(call.Request<PutQueueRequest>());
            return new PutQueueResponse();
        };

        Assert.Equal(0, await terminal.RunAsync($"queue put sms {options}".Trim()));
        return Assert.Single(puts);
    }
}
