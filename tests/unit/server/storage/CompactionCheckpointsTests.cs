using Sched.Server.Storage;
using Xunit;

namespace Sched.Tests.Server;

/// <summary>The checkpoints that free compacted data leave the Raft log long enough for a node that restarts.</summary>
public sealed class CompactionCheckpointsTests
{
    private readonly CompactionCheckpoints _checkpoints = new();
    private long _latestIndex = 1;

    [Theory]
    [InlineData(false, new[] { 120, 240 })]
    [InlineData(true, new[] { 10, 40 })]
    public void Two_checkpoints_keep_their_distance_unless_the_disk_is_low(bool isDiskLow, int[] seconds) =>
        Assert.Equal(seconds, Run(isDiskLow, otherCheckpoints: []));

    [Theory]
    [InlineData(false, new[] { 20 }, new[] { 140 })]
    [InlineData(false, new[] { 20, 50, 80 }, new int[0])]
    [InlineData(true, new[] { 20 }, new[] { 10, 40 })]
    public void Other_checkpoints_count_unless_the_disk_is_low(bool isDiskLow, int[] others, int[] seconds) =>
        Assert.Equal(seconds, Run(isDiskLow, others));

    [Theory]
    [InlineData(1L, true)]
    [InlineData(null, false)]
    public void A_checkpoint_without_new_entries_is_repeated_at_once_and_a_failed_one_later(long? index, bool isDue)
    {
        _checkpoints.Request(1, 0);

        _checkpoints.RecordAttempt(index, 0);

        Assert.Equal(isDue, _checkpoints.IsDue(1, isDiskLow: true, 1_000));
        Assert.True(_checkpoints.IsDue(1, isDiskLow: true, 30_000));
    }

    // The node has a checkpoint from second 0, and compacts in second 10. Returns the seconds of the due checkpoints.
    private List<int> Run(bool isDiskLow, int[] otherCheckpoints)
    {
        var seconds = new List<int>();
        Assert.False(_checkpoints.IsDue(_latestIndex, isDiskLow: false, 0));
        _checkpoints.Request(_latestIndex, 10_000);
        for (var second = 10; second < 600; second++)
        {
            _latestIndex += otherCheckpoints.Contains(second) ? 1 : 0;
            if (_checkpoints.IsDue(_latestIndex, isDiskLow, second * 1_000))
            {
                _checkpoints.RecordAttempt(++_latestIndex, second * 1_000);
                seconds.Add(second);
            }
        }

        Assert.False(_checkpoints.IsPending);
        return seconds;
    }
}
