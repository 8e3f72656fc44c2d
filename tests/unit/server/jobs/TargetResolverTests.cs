using Sched.Server.Jobs;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Only requests with many distinct parents wait for a turn as expensive calls.</summary>
public sealed class TargetResolverTests
{
    [Theory]
    [InlineData(400, false)]
    [InlineData(401, true)]
    public void A_request_with_many_distinct_parents_is_expensive(int parents, bool expected)
    {
        var jobs = Enumerable.Range(0, 1_000)
            .Select(i => new Sched.V1.JobSpec { After = new() { Jobs = { $"parent-{i % parents}" } } });

        Assert.Equal(expected, TargetResolver.IsExpensive(jobs.Append(new Sched.V1.JobSpec())));
    }
}
