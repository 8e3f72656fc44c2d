using Microsoft.Extensions.Time.Testing;
using Sched.Raft;
using Xunit;

namespace Sched.Tests.Raft;

/// <summary>Tests the conditions that trigger a checkpoint.</summary>
public sealed class CheckpointTriggerTests
{
    private static readonly CheckpointPolicy Policy = new();

    private readonly FakeTimeProvider _time = new();
    private readonly CheckpointTrigger _due;

    public CheckpointTriggerTests() => _due = new CheckpointTrigger(Policy, _time);

    [Fact]
    public void An_idle_cluster_truncates_its_log_once_a_day()
    {
        _due.RecordCheckpointStart();
        var minutes = 0;
        do
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            Assert.False(_due.RecordEntry(bytes: 100));
            minutes++;
        }
        while (!_due.IsDueWhileIdle());

        Assert.Equal(24 * 60, minutes);
    }

    // If the minimum interval applied at startup, a node that restarts every few seconds would never checkpoint, and
    // its log would grow without bound.
    [Fact]
    public void The_first_checkpoint_after_startup_ignores_the_minimum_interval()
    {
        Assert.True(_due.RecordEntry(2 * Policy.LogBytesThreshold));
        _due.RecordCheckpointStart();
        Assert.False(_due.RecordEntry(2 * Policy.LogBytesThreshold));
        _time.Advance(Policy.MinInterval);
        Assert.True(_due.RecordEntry(bytes: 100));
    }
}
