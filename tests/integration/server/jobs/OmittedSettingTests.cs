using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>An omitted setting is unchanged or inherited, through the JSON API.</summary>
public sealed class OmittedSettingTests : IAsyncLifetime
{
    private const string Put = "PUT /v1/queues/q";

    private FamilyNode _node = null!;

    private JsonApi Admin => _node.Admin;

    public async ValueTask InitializeAsync()
    {
        _node = await FamilyNode.StartAsync();
        await Admin.MustAsync(
            Put, "{'retry': {'max_attempts': 1, 'max_age': '1h'}, 'limits': {'max_concurrency': 7}, 'aging': '1m'}");
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData("{}", "1 1h 7 1m")]
    [InlineData("{'limits': {'max_concurrency_per_key': 2}}", "1 1h 7 1m")]
    [InlineData("{'retry': {'max_age': '2h'}}", "1 2h 7 1m")]
    [InlineData("{'retry': {'max_age': null}}", "1  7 1m")]
    [InlineData("{'limits': {'rate': null}}", "1 1h 7 1m")]
    [InlineData("{'limits': {}}", "1 1h  1m")]
    [InlineData("{'limits': {'max_concurrency': 0}}", "1 1h  1m")]
    [InlineData("{'aging': null}", "1 1h 7 ")]
    [InlineData("{'reset': ['limits.max_concurrency', 'aging']}", "1 1h  ")]
    [InlineData("{'reset': ['']}", "1 1h 7 1m")]
    [InlineData("{'reset': ['*'], 'aging': '2m'}", "   2m")]
    public async Task A_put_changes_or_resets_only_what_it_names(string body, string expected)
    {
        await Admin.MustAsync(Put, body);

        var queue = (await Admin.MustAsync("GET /v1/queues"))["queues"]!.AsArray().Single(
            static each => (string?)each!["name"] == "q")!;
        var (retry, limits) = (queue["retry"], queue["limits"]);
        Assert.Equal(
            expected, $"{retry?["max_attempts"]} {retry?["max_age"]} {limits?["max_concurrency"]} {queue["aging"]}");
    }

    [Fact]
    public async Task A_job_with_delays_of_its_own_gets_the_attempts_of_its_queue()
    {
        const string Job = "{'id': 'j', 'type': 't', 'queue': 'q', 'retry': {'delays': ['1s']}}";
        await _node.App.MustAsync("POST /v1/jobs", Job);

        await _node.WorkAsync("q", "{'retry': 'no'}");

        Assert.Equal(V1.JobState.Dead, (await _node.GetAsync("j")).State);
        Assert.True((bool)(await _node.App.MustAsync("POST /v1/jobs", Job))["duplicate"]!);
    }

    [Fact]
    public async Task A_queue_that_is_created_again_for_an_undo_has_its_settings()
    {
        await Admin.MustAsync("POST /v1/jobs", "{'id': 'j', 'type': 't', 'queue': 'q', 'delay': '1h'}");
        await Admin.MustAsync("POST /v1/bulk-operations", "{'id': 'c', 'filter': {'queue': 'q'}, 'cancel': {}}");
        await Eventually.HoldsAsync(
            async () => (await _node.GetAsync("j")).State == V1.JobState.Cancelled, "the job is cancelled");
        await Admin.MustAsync("DELETE /v1/queues/q");

        await Admin.MustAsync("POST /v1/bulk-operations", "{'id': 'u', 'undo': {'operation': 'c'}}");
        await Eventually.HoldsAsync(
            async () => (await _node.GetAsync("j")).State == V1.JobState.Scheduled, "the job is restored");

        var queues = await Admin.MustAsync("GET /v1/queues");
        Assert.Matches(@"(?s)""max_attempts"": 1,.*""max_concurrency"": 7", $"{queues}");
    }
}
