using Grpc.Core;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Integration.Server;

/// <summary>
/// Tests requests that exceed a namespace limit. The error shows the CLI command for increasing the limit.
/// </summary>
[Collection(nameof(OneNode))]
public sealed class NamespaceLimitTests(OneNode shared)
{
    private readonly ScheddNode _node = shared.Node;

    [Fact]
    public async Task Submits_beyond_the_limit_are_rejected_until_it_is_raised()
    {
        await PutAsync(new NamespaceLimits { Jobs = 1, Queues = 1 });
        Assert.Null((await SubmitAsync("first", "one")).Error);

        var rejection = Rejection.Of((await SubmitAsync("second", "one")).Error);

        Assert.Equal((StatusCode.ResourceExhausted, "QUOTA_EXCEEDED"), (rejection.Code, rejection.Reason));
        Assert.Equal(("jobs", "small"), (rejection.Facts["limit"], rejection.Facts["namespace"]));
        Assert.Contains("schedctl namespace put small --max-jobs ", rejection.Message, StringComparison.Ordinal);
        await PutAsync(new NamespaceLimits { Jobs = long.MaxValue });
        Assert.Null((await SubmitAsync("second", "one")).Error);
        Assert.Equal("queues", Rejection.Of((await SubmitAsync("third", "two")).Error).Facts["limit"]);
    }

    [Fact]
    public async Task A_submission_that_a_quota_rejects_is_not_written_to_the_log()
    {
        using var cluster = await ScheddCluster.StartAsync(1);
        var api = cluster[0].Api;
        await api.PutAsync(new PutNamespaceRequest { Name = "default", Limits = new() { Jobs = 1 } });
        var job = new JobSpec { Type = "t", Delay = new() { Seconds = 3_600 } };
        var before = (await api.SubmitAsync(job)).Revision;

        for (var i = 0; i < 50; i++)
        {
            var response = await api.SubmitManyAsync(Enumerable.Repeat(job, 3));
            Assert.All(response.Results, static each => Assert.Equal("QUOTA_EXCEEDED", each.Error.Reason));
        }

        // The leader also writes entries of its own, such as for alerts.
        Assert.InRange((await api.ListAsync(new ListJobsRequest())).Revision - before, 0, 25);
    }

    private Task PutAsync(NamespaceLimits limits) =>
        _node.Api.PutAsync(new PutNamespaceRequest { Name = "small", Limits = limits });

    private async Task<SubmitResult> SubmitAsync(string id, string queue) =>
        Assert.Single((await _node.Api.SubmitManyAsync(
            "small", new JobSpec { Id = id, Type = "t", Queue = queue })).Results);
}
