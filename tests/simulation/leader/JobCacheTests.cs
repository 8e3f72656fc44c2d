using System.Runtime.CompilerServices;
using Sched.Engine;
using Sched.Engine.Applier;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class JobCacheTests
{
    [Fact]
    public void Tables_shrink_after_many_jobs_were_delivered()
    {
        const int jobs = 50_000;
        var cache = new JobCache(long.MaxValue);
        cache.Enable();
        for (var seq = 1; seq <= jobs; seq++)
        {
            cache.Add(new JobRecord { Seq = seq });
        }

        Assert.InRange(YoungOf(cache).Capacity, jobs, int.MaxValue);
        for (var seq = 1; seq <= jobs; seq++)
        {
            Assert.True(cache.TryTake(seq, out _));
        }

        Assert.InRange(YoungOf(cache).Capacity, 0, 100);
    }

    [Fact]
    public void Undelivered_jobs_are_evicted_on_the_second_sweep()
    {
        const int jobs = 50_000;
        var cache = new JobCache(long.MaxValue);
        cache.Enable();
        for (var seq = 1; seq <= jobs; seq++)
        {
            cache.Add(new JobRecord { Seq = seq });
        }

        cache.EvictOldGeneration();
        cache.Add(new JobRecord { Seq = jobs + 1 });
        Assert.True(cache.Contains(1));

        cache.EvictOldGeneration();
        Assert.False(cache.Contains(1));
        Assert.True(cache.Contains(jobs + 1));

        cache.EvictOldGeneration();
        Assert.False(cache.Contains(jobs + 1));
        Assert.InRange(YoungOf(cache).Capacity, 0, 100);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_youngGeneration")]
    private static extern ref Dictionary<long, JobRecord> YoungOf(JobCache cache);
}
