using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Access;

/// <summary>What a token with only the submit role can learn, and how much work it can cause.</summary>
public sealed class SubmitterTests : IAsyncDisposable
{
    private readonly SecuredNode _node = new();

    [Fact]
    public async Task Resubmitting_another_callers_job_does_not_confirm_its_payload()
    {
        var owner = await _node.TokenAsync("owner", Role.Submit);
        var other = await _node.TokenAsync("other", Role.Submit);
        var operate = await _node.TokenAsync("operator", Role.Operate);
        const string Job = "{'id': 'code', 'type': 't', 'payload': '4711'}";
        await owner.MustAsync("POST /v1/jobs", Job);

        var wrong = await other.SendAsync("POST /v1/jobs", "{'id': 'code', 'type': 't', 'payload': '0000'}");

        Assert.Equal("JOB_ID_REUSED", wrong.Reason);
        Assert.Equal(wrong, await other.SendAsync("POST /v1/jobs", Job));
        Assert.Equal("JOB_ID_REUSED", await other.ReasonAsync("POST /v1/jobs:submit", $"{{'jobs': [{Job}]}}"));
        Assert.True((bool?)(await owner.MustAsync("POST /v1/jobs", Job))["duplicate"]);
        Assert.True((bool?)(await operate.MustAsync("POST /v1/jobs", Job))["duplicate"]);
    }

    [Theory]
    [InlineData(101, "")]
    [InlineData(102, "INVALID_FIELD")]
    public async Task The_number_of_follow_ups_is_limited_in_jobs_blocks_and_batches(int count, string expected)
    {
        var caller = await _node.TokenAsync("caller", Role.Submit);
        var (id, fields) = ("00000000-0000-75b1-8000-000000000000", FollowUps(count));
        var block = $"{{'block': {{'common': {{'id': '{id}', 'type': 't'{fields}}}, 'lengths': [0, 0]}}}}";

        Assert.Equal(expected, await caller.ReasonAsync("POST /v1/jobs", $"{{'type': 't'{fields}}}"));
        Assert.Equal(expected, await caller.ReasonAsync("POST /v1/jobs:submit", block));
        Assert.Equal(expected, await caller.ReasonAsync(
            "POST /v1/batches", $"{{'name': 'b', 'on_success': {{'type': 't'{FollowUps(count - 1)}}}}}"));
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    // The fields of a job with a balanced tree of this many follow-ups.
    private static string FollowUps(int count) =>
        Field("on_success", count - (count / 2)) + Field("on_dead", count / 2);

    private static string Field(string name, int count) =>
        count == 0 ? "" : $", '{name}': {{'type': 't'{FollowUps(count - 1)}}}";
}
