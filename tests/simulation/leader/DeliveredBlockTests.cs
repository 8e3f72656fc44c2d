using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class DeliveredBlockTests
{
    [Fact]
    public void Redelivered_leases_are_split_to_fit_the_message_size_limit()
    {
        var block = BlockOf(FencingToken.None, Enumerable.Repeat(Limits.MaxPayloadBytes / 4, 40).Prepend(0));

        var parts = block.SplitForRedelivery().ToList();

        Assert.Equal(3, parts.Count);
        Assert.All(parts, static part => Assert.InRange(
            part.Runs.Sum(static run => run.Job.Spec.VariableFieldBytes), 1, Limits.MaxBytesPerGrant));
        Assert.Equal(block.Runs, parts.SelectMany(static part => part.Runs));
    }

    [Fact]
    public void A_block_with_its_own_token_range_is_not_split()
    {
        var block = BlockOf(new FencingToken(7), Enumerable.Repeat(Limits.MaxPayloadBytes / 4, 40));

        Assert.Same(block, Assert.Single(block.SplitForRedelivery()));
    }

    private static DeliveredBlock BlockOf(FencingToken first, IEnumerable<int> sizes) => new(
        1, "q", "ns", first,
        [.. sizes.Select(static bytes => new DeliveredRun(
            default, new JobRecord { Spec = new JobSpec { Body = new byte[bytes] } }, 0))]);
}
