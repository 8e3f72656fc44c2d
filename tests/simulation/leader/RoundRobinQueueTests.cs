using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class RoundRobinQueueTests
{
    private readonly RoundRobinQueue<string, int> _ring = new();

    [Fact]
    public void Owners_take_turns_and_keep_their_order()
    {
        Add("a", 1, 2, 3);
        Add("b", 10);
        Add("c", 20, 21);

        Assert.Equal([1, 10, 20, 2, 21, 3], _ring);
        Assert.Equal([1, 10, 20, 2, 21, 3], TakeAll(_ring.Dequeue));
        Assert.Equal(0, _ring.OwnerCount);
    }

    [Fact]
    public void A_turn_can_take_several_items_and_ends_with_the_last_one()
    {
        Add("a", 1, 2, 3);
        Add("b", 10, 11);

        Assert.Equal((1, false), (_ring.DequeueKeepingTurn(out var isLast), isLast));
        Assert.Equal((2, false), (_ring.DequeueKeepingTurn(out isLast), isLast));
        _ring.MoveToNextOwner();
        Assert.Equal((10, false), (_ring.DequeueKeepingTurn(out isLast), isLast));
        Assert.Equal((11, true), (_ring.DequeueKeepingTurn(out isLast), isLast));
        Assert.Equal((3, true), (_ring.DequeueKeepingTurn(out isLast), isLast));
        Assert.Empty(_ring);
    }

    [Fact]
    public void An_owner_that_returns_waits_behind_the_others()
    {
        Add("a", 1);
        Add("b", 10, 11);
        Assert.Equal(1, _ring.Dequeue());
        Add("a", 2);

        Assert.Equal(10, _ring.Peek());
        Assert.Equal([10, 2, 11], TakeAll(_ring.Dequeue));
    }

    private void Add(string owner, params int[] items) => Array.ForEach(items, item => _ring.Enqueue(owner, item));

    private List<int> TakeAll(Func<int> take)
    {
        var taken = new List<int>();
        while (_ring.Count > 0)
        {
            taken.Add(take());
        }

        return taken;
    }
}
