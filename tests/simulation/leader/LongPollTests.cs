using Grpc.Core;
using Sched.Engine;
using Sched.Leader;
using Sched.Server.Membership;
using Sched.Server.Peers;
using Sched.Server.Workers;
using Sched.Testing;
using Sched.Tests.Simulation.Alerts;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class LongPollTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly SessionId Session = new(1, 2);

    private static readonly WorkerHello Hello =
        new("default", ["q"], "w", "", 10_000, SessionIds.Format(Session), [], [])
        {
            NewSessionId = Session,
            IsPolling = true,
        };

    private readonly FaultFreeLeader _leader;
    private readonly Replica _replica;
    private readonly PeerTable _peers;

    public LongPollTests()
    {
        var store = new MemoryStore();
        _leader = new FaultFreeLeader(ownStore: store);
        var parts = AlertingCluster.NewNode(_leader, store, ["n1"]);
        (_replica, _peers) = (parts.Replica, parts.Peers);
    }

    public void Dispose()
    {
        _peers.Dispose();
        _leader.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_abandoned_poll_that_arrives_late_does_not_release_a_running_job(bool changesLeader)
    {
        var running = StartJob(Hello);
        if (changesLeader)
        {
            _leader.ChangeTerm();
        }

        _leader.Run(() => Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => PollAsync(Hello, Second, isAbandoned: true)));

        AssertStillLeased(running);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rejected_ack_or_release_does_not_erase_that_the_job_has_started(bool isRelease)
    {
        var running = StartJob(Hello);
        var wrong = running with { Seq = running.Seq + 1 };

        _leader.Run(async () => Assert.Equal([ResultCode.LeaseLost], await (isRelease
            ? _leader.Runtime.Workers.ReleaseLeasesAsync(Session, [wrong])
            : _leader.Runtime.Workers.AckLeasesAsync(
                Session, [new(wrong.Seq, wrong.Token, AckType.Success, default)]))));
        _leader.Rest(15 * Second);

        Assert.Equal(1, _leader.Read(engine => engine.Runs.Find(running.Seq)!.Value.LostWorkerCount));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_poll_confirms_the_leadership_only_before_it_redelivers_a_job(bool holdsJob, int barriers)
    {
        var running = StartJob(Hello);
        var (before, delivered) = (_leader.Log.BarrierCount, -1);

        _leader.Run(async () => delivered =
            (await PollAsync(Hello with { HeldTokens = holdsJob ? [running.Token.Value] : [] }, Second)).Jobs.Count);

        Assert.Equal((barriers, barriers), (delivered, _leader.Log.BarrierCount - before));
    }

    [Fact]
    public void A_single_use_session_is_closed_only_after_its_last_ack()
    {
        var once = Hello with { IsSinglePoll = true };
        var running = StartJob(once);

        _leader.Run(() => PollAsync(once with { HeldTokens = [running.Token.Value] }, Second));
        AssertStillLeased(running);

        _leader.Run(() => SucceedAsync(running));
        _leader.Run(() => _leader.PauseAsync(Second));
        Assert.Equal(0, _leader.Read(static engine => engine.Sessions.OpenSessionNumbers.Count));
    }

    [Fact]
    public void An_ack_does_not_close_a_single_use_session_under_an_open_poll()
    {
        var once = Hello with { IsSinglePoll = true };
        var first = StartJob(once);
        RunRef second = default;

        _leader.Run(async () =>
        {
            var poll = PollAsync(once with { HeldTokens = [first.Token.Value] }, 5 * Second);
            await _leader.PauseAsync(Second);
            await SucceedAsync(first);
            var seq = Assert.Single(await _leader.SubmitAsync("default", "q", jobs: 1, type: "t"));
            second = new RunRef(seq, new FencingToken(Assert.Single((await poll).Jobs).FencingToken));
        });

        AssertStillLeased(second);
    }

    [Fact]
    public void A_poll_that_times_out_during_a_grant_returns_the_granted_job() => _leader.Run(async () =>
    {
        var poll = PollAsync(Hello, Second);
        await _leader.PauseAsync(0.9 * Second);
        _leader.Log.CommitDelay = 0.3 * Second;

        var seq = Assert.Single(await _leader.SubmitAsync("default", "q", jobs: 1, type: "t"));

        var token = new FencingToken(Assert.Single((await poll).Jobs).FencingToken);
        await _leader.PauseAsync(Second);
        Assert.Equal(token, _leader.Read(engine => engine.Runs.FindStartedRun(seq))?.LeaseToken);
    });

    [Fact]
    public void A_poll_does_not_wait_for_a_grant_whose_commit_stalls() => _leader.Run(async () =>
    {
        var poll = PollAsync(Hello, Second);
        await _leader.PauseAsync(0.9 * Second);
        _leader.Log.CommitDelay = 3 * Second;

        var submit = _leader.SubmitAsync("default", "q", jobs: 1, type: "t");

        Assert.Empty((await poll).Jobs);
        Assert.False(submit.IsCompleted);
        await submit;
    });

    [Fact]
    public void A_replaced_poll_does_not_return_the_jobs_that_it_has_received() => _leader.Run(async () =>
    {
        var poll = new LongPoll(_replica, maxJobs: 1);
        var response = poll.PollAsync("test", Hello, 5 * Second, CancellationToken.None);
        await _leader.PauseAsync(Second);
        var lease = new LeaseView(1, new LeasedRun(1, 1, 0, 0, 0, IsCancelling: false), new FencingToken(1), 1, 1);
        var job = new JobRecord { Seq = 1, Spec = new JobSpec { Body = World.BodyOf("t") } };

        poll.SendLeases(new DeliveredBlock(1, "q", "default", lease.Token, [new DeliveredRun(lease, job, 1)]));
        poll.OnClosed(DisconnectReason.ConnectionReplaced);

        Assert.Empty((await response).Jobs);
    });

    [Fact]
    public void A_waiting_poll_renews_the_session_by_the_ttl_of_its_first_poll()
    {
        var running = StartJob(Hello);

        _leader.Run(() => PollAsync(Hello with { TtlMs = 300_000, HeldTokens = [running.Token.Value] }, 20 * Second));

        AssertStillLeased(running);
    }

    [Fact]
    public void Concurrent_first_polls_cannot_share_a_session_between_queues() => _leader.Run(async () =>
    {
        await _leader.SubmitAsync("default", "q", jobs: 1, type: "t");
        var first = PollAsync(Hello, Second);

        var error = await Assert.ThrowsAsync<RpcException>(() => PollAsync(Hello with { Queues = ["other"] }, Second));

        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        await first;
    });

    [Fact]
    public void A_rejected_poll_does_not_disconnect_the_poll_that_opened_the_session() => _leader.Run(async () =>
    {
        var first = PollAsync(Hello, 5 * Second);
        await Assert.ThrowsAsync<RpcException>(() => PollAsync(Hello with { Queues = ["other"] }, Second));

        await _leader.SubmitAsync("default", "q", jobs: 1, type: "t");

        Assert.Single((await first).Jobs);
    });

    [Fact]
    public void A_poll_cannot_resume_a_session_that_has_other_queues_too() => _leader.Run(async () =>
    {
        await _leader.Runtime.Workers.OpenWorkerSessionAsync(
            "test", Hello with { Queues = ["q", "other"], IsPolling = false }, new LongPoll(_replica, 1));

        var error = await Assert.ThrowsAsync<RpcException>(() => PollAsync(Hello, Second));

        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
    });

    [Fact]
    public void A_poll_after_an_open_with_an_unknown_outcome_resumes_that_session() => _leader.Run(async () =>
    {
        _leader.Log.IsUncertain = true;
        await Assert.ThrowsAsync<CommitUnknownException>(() => PollAsync(Hello, Second));
        _leader.Log.IsUncertain = false;

        await PollAsync(Hello, Second);

        Assert.Single(_leader.Read(static engine => engine.Sessions.OpenSessionNumbers));
    });

    [Fact]
    public void A_lease_whose_release_has_an_unknown_outcome_is_not_redelivered() => _leader.Run(async () =>
    {
        var seq = Assert.Single(await _leader.SubmitAsync("default", "q", jobs: 1, type: "t"));
        var connection = await _leader.Runtime.Workers.OpenWorkerSessionAsync("test", Hello, new LongPoll(_replica, 1));
        connection.SetCredit(1, 0, long.MaxValue);
        await _leader.PauseAsync(Second);
        connection.SetCredit(0, 0, 0);
        var token = _leader.Read(engine => engine.Runs.FindStartedRun(seq))!.Value.LeaseToken;
        _leader.Log.IsUncertain = true;
        var release = connection.ReleaseLeasesAsync([new RunRef(seq, token)], [], isPrefetched: true);
        await _leader.PauseAsync(TimeSpan.FromMilliseconds(5));
        _leader.Log.IsUncertain = false;

        var polled = Assert.Single((await PollAsync(Hello, Second)).Jobs);

        Assert.True(polled.FencingToken > token.Value);
        await release;
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lease_is_not_redelivered_until_all_its_releases_are_decided(bool hasSecondRelease)
    {
        var running = StartJob(Hello);

        _leader.Run(async () =>
        {
            _leader.Log.CommitDelay = 0.5 * Second;
            var release = _leader.Runtime.Workers.ReleaseLeasesAsync(Session, [running]);
            await _leader.PauseAsync(0.1 * Second);
            _leader.Log.CommitDelay = null;
            if (hasSecondRelease)
            {
                await _leader.Runtime.Workers.ReleaseLeasesAsync(Session, [running with { Seq = running.Seq + 1 }]);
            }

            var polled = Assert.Single((await PollAsync(Hello, 3 * Second)).Jobs);

            Assert.True(polled.FencingToken > running.Token.Value);
            await release;
        });
    }

    [Fact]
    public void A_poll_reuses_the_id_of_an_expiring_session_only_after_it_has_closed()
    {
        StartJob(Hello);
        _leader.Log.IsRejecting = true;
        _leader.Run(() => _leader.PauseAsync(12.02 * Second));
        _leader.Log.IsRejecting = false;
        List<Type> applied = [];
        _leader.Applied += entry => applied.AddRange(
            entry.Entry.Commands.Where(static each => each is OpenSession or ExpireSession)
                .Select(static each => each.GetType()));

        _leader.Run(() => PollAsync(Hello, Second));

        Assert.Equal([typeof(ExpireSession), typeof(OpenSession)], applied);
    }

    private Task<V1.PollJobsResponse> PollAsync(WorkerHello hello, TimeSpan wait, bool isAbandoned = false) =>
        new LongPoll(_replica, maxJobs: 1).PollAsync("test", hello, wait, new CancellationToken(isAbandoned));

    private async Task SucceedAsync(RunRef run) => Assert.Equal(
        [ResultCode.Done],
        await _leader.Runtime.Workers.AckLeasesAsync(Session, [new(run.Seq, run.Token, AckType.Success, default)]));

    private RunRef StartJob(WorkerHello hello)
    {
        RunRef run = default;
        _leader.Run(async () =>
        {
            var seq = Assert.Single(await _leader.SubmitAsync("default", "q", jobs: 1, type: "t"));
            run = new RunRef(seq, new FencingToken(Assert.Single((await PollAsync(hello, Second)).Jobs).FencingToken));
        });
        return run;
    }

    private void AssertStillLeased(RunRef running)
    {
        _leader.Run(() => _leader.PauseAsync(Second));
        var run = _leader.Read(engine => engine.Runs.FindStartedRun(running.Seq));
        Assert.Equal((RunState.Leased, running.Token), (run?.State, run?.LeaseToken));
    }
}
