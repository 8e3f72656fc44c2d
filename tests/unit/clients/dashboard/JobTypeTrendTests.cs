using Google.Protobuf.WellKnownTypes;
using Sched.Dashboard;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Unit.Dashboard;

/// <summary>When the dashboard reports that a job type has become slower.</summary>
public sealed class JobTypeTrendTests
{
    [Theory]
    [InlineData(100, 600, 1_000, 3.0)]
    [InlineData(100, 200, 4_000, 4.0)]
    [InlineData(100, 280, 1_400, null)]
    [InlineData(10, 200, 4_000, null)]
    [InlineData(2, 600, 4_000, null)]
    public void A_slowdown_needs_a_large_growth_and_enough_jobs(int jobs, int p50Ms, int p95Ms, double? factor)
    {
        var stats = new JobTypeStats { Previous = Window(100, 200, 1_000), Current = Window(jobs, p50Ms, p95Ms) };
        Assert.Equal(factor, new JobTypeTrend(stats).Slowdown);
    }

    [Fact]
    public void A_few_milliseconds_or_a_new_type_are_no_slowdown()
    {
        Assert.Null(new JobTypeTrend(new() { Previous = Window(100, 2, 5), Current = Window(100, 20, 60) }).Slowdown);
        Assert.Null(new JobTypeTrend(new() { Current = Window(100, 900, 900) }).Slowdown);
    }

    private static JobTypeWindow Window(int jobs, int p50Ms, int p95Ms) => new()
    {
        Succeeded = jobs,
        SampleSize = jobs,
        P50 = TimeSpan.FromMilliseconds(p50Ms).ToDuration(),
        P95 = TimeSpan.FromMilliseconds(p95Ms).ToDuration(),
    };
}
