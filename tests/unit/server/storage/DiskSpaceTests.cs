using Microsoft.Extensions.Time.Testing;
using Sched.Server.Storage;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>Submits are rejected as soon as the disk is almost full, and accepted soon after space was freed.</summary>
public sealed class DiskSpaceTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly LowDiskSpaceDetector _space;

    public DiskSpaceTests() => _space = new LowDiskSpaceDetector(reserveBytes: 100, _time);

    [Fact]
    public void Free_space_counts_after_three_seconds()
    {
        Assert.False(_space.IsLow(100));
        Assert.True(_space.IsLow(99));

        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.True(_space.IsLow(100));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(_space.IsLow(100));
    }

    [Fact]
    public void Briefly_free_space_does_not_count()
    {
        for (var i = 0; i < 10; i++)
        {
            Assert.True(_space.IsLow(99));
            _time.Advance(TimeSpan.FromSeconds(2));
            Assert.True(_space.IsLow(1_000));
        }
    }
}
