using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Jobs that are cancelled soon after being scheduled, such as timeouts, do not leak memory.</summary>
public sealed class CancelledTimersTests
{
    private const int JobsTogether = 1_000;
    private const int Rounds = 150;
    private const long DayMs = 24 * 3_600_000L;

    [Fact]
    public void Memory_of_cancelled_timers_is_freed_long_before_they_are_due()
    {
        using var cluster = new NearLimitEngine();
        for (var round = 0; round < Rounds; round++)
        {
            cluster.ClockMs += 1_000;
            cluster.Submit(JobsTogether, new NewJob { DueMs = cluster.ClockMs + (3 * DayMs) });
            var last = (long)(round + 1) * JobsTogether;
            var jobs = Enumerable.Range(0, JobsTogether).Select(i => new JobRef(JobIds.FormatFromSeq(last - i)));
            cluster.Apply(new CancelJobs("default", [.. jobs], Force: false));
            cluster.Apply(new AdvanceTime(cluster.ClockMs));
        }

        Assert.Equal(0, cluster.Engine.Runs.LiveCount);
        Assert.InRange(cluster.Engine.Memory.TicketBytesInUse, 0, 2 << 20);
    }
}
