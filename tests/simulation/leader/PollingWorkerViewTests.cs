using Sched.Engine;
using Sched.Leader;
using Sched.Server.Jobs;
using Sched.Server.Workers;
using Sched.Testing;
using Sched.Tests.Simulation.Alerts;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Tests how a polling worker is shown while all its slots are busy and it does not poll.</summary>
public sealed class PollingWorkerViewTests
{
    private static readonly SessionId Session = new(1, 2);
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(15);

    [Theory]
    [InlineData(3, 3)]
    [InlineData(null, 1)]
    public void A_busy_worker_is_shown_with_its_declared_slots(int? declared, int shown) =>
        WithBusyWorker(
            declared,
            (_, counts) => Assert.Equal((1, shown), (counts().AcceptingWorkerCount, (int)counts().AcceptingSlotCount)));

    [Fact]
    public void A_keep_alive_shows_a_new_leader_the_slots_and_running_jobs() => WithBusyWorker(3, (leader, counts) =>
    {
        leader.ChangeTerm();
        Assert.Equal(0, counts().AcceptingWorkerCount);

        Assert.True(Renew(leader, slots: 3));

        Assert.Equal(
            (1, 3L, 3L, false),
            (counts().AcceptingWorkerCount, counts().AcceptingSlotCount, counts().RunningHandlerCount,
                counts().HasFreeSlot));
    });

    [Fact]
    public void A_worker_that_is_shutting_down_accepts_no_jobs() => WithBusyWorker(3, (leader, counts) =>
    {
        Assert.True(Renew(leader, slots: 0));

        Assert.Equal((1, 0, 3L), (counts().WorkerCount, counts().AcceptingWorkerCount, counts().RunningHandlerCount));
    });

    [Fact]
    public void A_session_expires_one_TTL_after_its_last_keep_alive() => WithBusyWorker(3, (leader, counts) =>
    {
        for (var i = 0; i < 8; i++)
        {
            leader.Run(() => leader.PauseAsync(Ttl / 4));
            Assert.Equal((1, 3L), (counts().AcceptingWorkerCount, counts().AcceptingSlotCount));
            Assert.True(Renew(leader, slots: null));
        }

        leader.Run(() => leader.PauseAsync(Ttl + TimeSpan.FromSeconds(2)));

        Assert.Equal(0, counts().WorkerCount);
        Assert.False(Renew(leader, slots: 3));
    });

    private static void WithBusyWorker(int? slots, Action<FaultFreeLeader, Func<QueueWorkerCounts>> test)
    {
        var store = new MemoryStore();
        using var leader = new FaultFreeLeader(ownStore: store);
        var parts = AlertingCluster.NewNode(leader, store, ["n1"]);
        using var peers = parts.Peers;
        var hello = new WorkerHello("default", ["q"], "w", "", (long)Ttl.TotalMilliseconds, "", [], [])
        {
            NewSessionId = Session,
            IsPolling = true,
            DeclaredSlotCount = slots,
        };
        leader.Run(async () =>
        {
            await leader.SubmitAsync("default", "q", jobs: 3, type: "t");
            var poll = await new LongPoll(parts.Replica, maxJobs: 3)
                .PollAsync("test", hello, Ttl, CancellationToken.None);
            Assert.Equal(3, poll.Jobs.Count);
        });

        test(leader, () => QueueWorkerCounts.CountForAllQueues(parts.Replica).Values.SingleOrDefault());
    }

    private static bool Renew(FaultFreeLeader leader, int? slots)
    {
        var isOpen = false;
        leader.Run(async () => isOpen = await leader.Runtime.Workers.RenewSessionAsync(Session, "test", slots));
        return isOpen;
    }
}
