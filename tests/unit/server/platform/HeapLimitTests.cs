using Sched.Server.Platform;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The managed heap's limit counts only if it was lowered and is the closer limit.</summary>
public sealed class HeapLimitTests
{
    [Theory]
    [InlineData(300, 170, 200, true)]
    [InlineData(900, 170, 200, false)]
    [InlineData(800, 790, 950, false)]
    public void The_closer_limit_counts(long processBytes, long heapBytes, long heapLimitBytes, bool isHeap)
    {
        var (process, heap) = (new MemoryUsage(processBytes, 1_000), new MemoryUsage(heapBytes, heapLimitBytes));
        Assert.Equal(isHeap ? heap : process, HeapLimit.PickUsageCloserToLimit(process, heap));
    }
}
