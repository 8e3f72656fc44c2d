using Sched.Hosting;
using Sched.Sdk;
using Xunit;

namespace Sched.Tests.Hosting;

/// <summary>How a handler reads the result of a job that it has waited for.</summary>
public sealed class AwaitedResultTests
{
    [Fact]
    public void A_deleted_or_truncated_result_cannot_be_read()
    {
        var job = JobContext.ForTest();
        var target = new AwaitedTarget { JobId = "a", Status = TargetStatus.Succeeded, Result = "7"u8.ToArray() };

        Assert.Equal(7, target.GetResult<int>(job));
        Assert.Throws<JobFailedException>(() => (target with { IsResultDeleted = true }).GetResult<int>(job));
        Assert.Throws<JobFailedException>(() => (target with { IsResultTruncated = true }).GetResult<int>(job));
    }
}
