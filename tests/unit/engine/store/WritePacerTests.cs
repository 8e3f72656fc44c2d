using Microsoft.Extensions.Time.Testing;
using Sched.Store;
using Xunit;

namespace Sched.Tests.Store;

/// <summary>Large checkpoint writes are spread over time.</summary>
public sealed class WritePacerTests
{
    private const uint Megabyte = 1 << 20;

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task A_large_write_waits_for_its_turn_and_a_small_one_does_not()
    {
        using var pacer = new WritePacer(Megabyte, _time);
        var (first, second, small) = (Write(pacer, 2 * Megabyte), Write(pacer, Megabyte), Write(pacer, 512));
        var begun = _time.GetUtcNow();
        Assert.Equal((true, false, true), (first.IsCompleted, second.IsCompleted, small.IsCompleted));

        _time.Advance(TimeSpan.FromSeconds(1.9));
        Assert.False(second.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.Equal(begun.AddSeconds(2), await second);
    }

    private Task<DateTimeOffset> Write(WritePacer pacer, uint bytes)
    {
        var started = new TaskCompletionSource<DateTimeOffset>();
        pacer.Run(bytes, () => started.SetResult(_time.GetUtcNow()));
        return started.Task;
    }
}
