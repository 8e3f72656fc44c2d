using Sched.JepsenStyle.Demo;
using Xunit;

namespace Sched.Tests.Jepsen;

/// <summary>
/// The zombie worker demo succeeds only if the stale worker's write and its ack were both rejected, and the newest
/// value was kept.
/// </summary>
public sealed class ZombieCheckResultTests
{
    [Theory]
    [InlineData(true, true, "written by B", true)]
    [InlineData(false, true, "written by B", false)]
    [InlineData(true, false, "written by B", false)]
    [InlineData(true, true, "written by A", false)]
    public void The_zombie_must_have_no_effect(bool isAckRejected, bool isWriteRejected, string value, bool holds) =>
        Assert.Equal(holds, new ZombieCheckResult(isAckRejected, isWriteRejected, value).Holds);
}
