using Sched.Server.Requests;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A lease comes from a worker, and is parsed on the leader's scheduler.</summary>
public sealed class LeaseHandleTests
{
    [Fact]
    public void A_lease_of_a_million_dots_is_rejected_without_a_list_of_its_parts()
    {
        var text = new string('.', 1_000_000);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var isValid = LeaseHandle.TryParse(text, out _);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 * text.Length);
        Assert.False(isValid);
    }
}
