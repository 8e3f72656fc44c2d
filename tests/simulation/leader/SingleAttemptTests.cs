using Sched.Engine;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>Tests single-attempt jobs whose worker is lost.</summary>
public sealed class SingleAttemptTests : IDisposable
{
    private readonly FaultFreeLeader _leader = new();

    public void Dispose() => _leader.Dispose();

    [Fact]
    public void A_job_with_one_attempt_does_not_run_again_when_leader_and_worker_die_together()
    {
        _leader.Run(async () =>
        {
            await _leader.Runtime.ProposeAsync("test", new PutQueue("default", "mail", new RunPolicy(1, 1, 1)));
            var worker = await _leader.OpenAsync("default", "mail", slots: 1, prefetch: 0, TimeSpan.FromHours(1));
            await _leader.SubmitAsync("default", "mail", 1);
            await _leader.PauseAsync(TimeSpan.FromSeconds(1));
            Assert.Single(worker.Started);
            worker.Session.ReportStarted([1]);
        });
        _leader.ChangeTerm();
        _leader.Rest(TimeSpan.FromMinutes(2));

        Assert.Equal(0, _leader.Read(static engine => engine.Runs.LiveCount));
        Assert.Equal(1, _leader.Read(static engine => engine.Queues.GetView(1).UnknownOutcomeCount));
    }

    // The worker has received one lease on an earlier connection or on this one, and reports no start.
    [Theory]
    [InlineData(true, false, 0)]
    [InlineData(true, true, 1)]
    [InlineData(false, false, 1)]
    public void Only_a_goodbye_on_the_same_stream_proves_that_a_job_has_not_started(
        bool saysGoodbye, bool reconnects, long unknownCount)
    {
        _leader.Run(async () =>
        {
            await _leader.Runtime.ProposeAsync("test", new PutQueue("default", "mail", new RunPolicy(1, 1, 1)));
            await _leader.SubmitAsync("default", "mail", 1);
            var worker = new HoldingWorker(_leader, "mail") { MayBeClosed = true };
            await worker.ConnectAsync(slots: 1);
            Assert.Single(worker.Leases);
            await (reconnects ? worker.ConnectAsync(slots: 1) : Task.CompletedTask);
            await (saysGoodbye ? worker.Session.CloseSessionAsync() : Task.CompletedTask);
        });
        _leader.Rest(TimeSpan.FromMilliseconds(2 * Limits.MaxSessionTtlMs));

        Assert.Equal(1 - unknownCount, _leader.Read(static engine => engine.Runs.LiveCount));
        Assert.Equal(unknownCount, _leader.Read(static engine => engine.Queues.GetView(1).UnknownOutcomeCount));
    }

    [Fact]
    public void A_release_reports_started_handlers_even_if_their_leases_have_ended()
    {
        // Enough jobs to trigger pruning of ended leases from the session's "started" flags.
        const int Jobs = 20;
        var (leases, releases) = (new List<RunRef>(), new List<ReleaseRuns>());
        _leader.Applied += applied =>
        {
            leases.AddRange(applied.Effects.GrantedLeases.SelectMany(
                static block => block.Runs.Select((run, i) => new RunRef(run.Seq, block.FirstToken.Plus(i)))));
            releases.AddRange(applied.Entry.Commands.OfType<ReleaseRuns>());
        };

        _leader.Run(async () =>
        {
            var worker = await _leader.OpenAsync("default", "mail", Jobs, prefetch: 0, TimeSpan.FromHours(1));
            await _leader.SubmitAsync("default", "mail", Jobs);
            await _leader.PauseAsync(TimeSpan.FromSeconds(1));
            await worker.Session.AckAsync(
                FencingToken.None, 0, default,
                [.. leases.Select(static lease => new AckItem(lease.Seq, lease.Token, AckType.Fail, default))]);

            await worker.Session.ReleaseLeasesAsync(
                [.. leases], [.. leases.Select(static lease => lease.Token.Value)], isPrefetched: false);
        });

        Assert.Equal(Jobs, leases.Count);
        Assert.Equal(leases.Select(static lease => lease.Token), Assert.Single(releases).Started);
    }
}
