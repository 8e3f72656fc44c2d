using Microsoft.Extensions.Time.Testing;
using Sched.Server.Storage;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>A disk counts as hung if a request does not complete while the node itself is running.</summary>
public sealed class DiskStateTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly DiskState _disk;

    public DiskStateTests() => _disk = new DiskState(_time);

    [Fact]
    public void A_disk_is_reported_as_hung_until_it_responds()
    {
        _disk.BeginProbe();
        Look(DiskState.PendingChecksUntilHung);
        Assert.False(_disk.IsHung);
        Look(1);
        Assert.True(_disk.IsHung);

        _disk.CompleteProbe(hasWritten: true);
        Assert.False(_disk.IsHung);
        Look(10);
        Assert.False(_disk.IsHung);
    }

    [Fact]
    public void A_disk_that_responds_in_time_is_not_reported_as_hung()
    {
        for (var request = 0; request < 10; request++)
        {
            _disk.BeginProbe();
            Look(DiskState.PendingChecksUntilHung);
            _disk.CompleteProbe(hasWritten: true);
            Assert.False(_disk.IsHung);
        }
    }

    [Fact]
    public void The_time_for_which_the_process_was_stopped_does_not_count()
    {
        _disk.BeginProbe();
        Look(2);
        _time.Advance(TimeSpan.FromHours(1));
        Look(2);
        Assert.False(_disk.IsHung);
    }

    [Fact]
    public void Only_a_successful_write_shows_that_the_disk_works()
    {
        _disk.BeginProbe();
        _disk.CompleteProbe(hasWritten: true);
        _time.Advance(TimeSpan.FromMilliseconds(600));
        _disk.BeginProbe();
        _disk.CompleteProbe(hasWritten: false);
        Assert.Equal(TimeSpan.FromMilliseconds(600), _disk.TimeSinceLastWrite);
    }

    private void Look(int times)
    {
        for (var i = 0; i < times; i++)
        {
            _disk.CheckForHang();
        }
    }
}
