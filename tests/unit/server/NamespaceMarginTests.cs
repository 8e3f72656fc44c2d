using Sched.Engine;
using Sched.Server.Monitors;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A filling node rejects the largest namespace first.</summary>
public sealed class NamespaceMarginTests
{
    private const long Mb = 1 << 20;

    private static readonly NamespaceAccount[] Accounts =
    [
        new("large", 0, DiskBytes: 50_000 * Mb, MemoryBytes: 0),
        new("medium", 0, DiskBytes: 5_000 * Mb, MemoryBytes: 600 * Mb),
        new("small", 0, DiskBytes: Mb, MemoryBytes: Mb),
    ];

    [Theory]
    [InlineData(1_001, "")]
    [InlineData(999, "large")]
    [InlineData(499, "large!")]
    [InlineData(99, "large! medium")]
    [InlineData(1, "large! medium!")]
    public void New_jobs_stop_at_the_margin_and_derived_work_at_half_of_it(long freeMb, string expected)
    {
        var rejected = NamespaceMargins.CheckDisk(Accounts, freeMb * Mb, reserveBytes: 1_000 * Mb);

        Assert.Equal(
            expected,
            string.Join(' ', rejected.Select(each => each.Namespace + (each.Rejection.StopsDerivedWork ? "!" : ""))));
    }

    [Fact]
    public void A_namespace_leaves_room_for_its_live_jobs_to_finish() => Assert.Single(NamespaceMargins.CheckDisk(
        [new("backlog", LiveJobCount: 100_000_000, 20_000 * Mb, 0)], 20_000 * Mb, reserveBytes: 1_000 * Mb));

    [Theory]
    [InlineData(2_000, "medium")]
    [InlineData(64_000, "")]
    public void Low_memory_rejects_only_a_namespace_that_is_large_enough_to_matter(long limitMb, string expected) =>
        Assert.Equal(
            expected,
            string.Join(' ', NamespaceMargins.CheckLowMemory(Accounts, limitMb * Mb).Select(each => each.Namespace)));
}
