using Sched.JepsenStyle.History;
using Sched.JepsenStyle.Order;
using Xunit;

namespace Sched.Tests.Jepsen;

public sealed class OrderHistoryTests
{
    [Theory]
    [InlineData(4, 40, true, 0)]
    [InlineData(4, 5, true, 1)]
    [InlineData(2, 40, true, 1)]
    [InlineData(4, 40, false, 1)]
    public void A_job_must_follow_every_attempt_of_its_predecessor(long token, long startUs, bool succeeds, int wrong)
    {
        var history = new OrderHistory(jobs: 2, keys: 1);

        history.Add(new RunStarted("1", token, Attempt: 1, startUs));
        history.Add(new RunStarted("0", Token: 3, Attempt: 2, WallUs: 30));
        history.Add(new RunStarted("0", Token: 1, Attempt: 1, WallUs: 10));
        history.Add(new RunEnded("0", Token: 3, succeeds ? HandlerOutcome.Success : HandlerOutcome.Failure));

        Assert.Equal(wrong, history.FindOutOfOrder().Length);
    }
}
