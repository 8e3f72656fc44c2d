using Sched.Engine;
using Sched.Leader;
using Sched.Server.Workers;
using Sched.Testing;
using Sched.Tests.Simulation.Alerts;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class LongPollTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_abandoned_poll_that_arrives_late_does_not_release_a_running_job(bool changesLeader)
    {
        var store = new MemoryStore();
        using var leader = new FaultFreeLeader(ownStore: store);
        var parts = AlertingCluster.NewNode(leader, store, ["n1"]);
        using var peers = parts.Peers;
        var session = new SessionId(1, 2);
        var hello = new WorkerHello("default", ["q"], "w", "", 60_000, SessionIds.TextOf(session), [], [])
        {
            NewId = session,
            IsWithoutStream = true,
        };
        Task<V1.PollJobsResponse> PollAsync(bool isAbandoned) =>
            new LongPoll(parts.Replica, max: 1).RunAsync("test", hello, Second, new CancellationToken(isAbandoned));

        var (seq, running) = (0L, new V1.LeasedJob());
        leader.Run(async () =>
        {
            seq = Assert.Single(await leader.SubmitAsync("default", "q", jobs: 1, type: "t"));
            running = Assert.Single((await PollAsync(isAbandoned: false)).Jobs);
        });
        if (changesLeader)
        {
            leader.ChangeTerm();
        }

        leader.Run(async () =>
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => PollAsync(isAbandoned: true));
            await leader.PauseAsync(Second);

            var run = leader.Read(engine => engine.Runs.FindStarted(seq));
            Assert.Equal((RunState.Leased, running.FencingToken), (run?.State, run?.Token.Value));
        });
    }
}
