using Sched.Engine;
using Sched.Leader;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

/// <summary>A cluster restored from a backup runs nothing until it is resumed.</summary>
public sealed class PausedClusterTests : IDisposable
{
    private static readonly TimeSpan Handler = TimeSpan.FromMilliseconds(10);

    private readonly FaultFreeLeader _group = new();
    private readonly List<FencingToken> _tokens = [];

    public PausedClusterTests() => _group.Applied += applied =>
        _tokens.AddRange(applied.Effects.GrantedLeases.Select(static block => block.FirstToken));

    public void Dispose() => _group.Dispose();

    [Fact]
    public void Nothing_runs_before_resume_and_all_overdue_jobs_run_after_it()
    {
        _group.Run(() => _group.SubmitAsync("default", "q", 3, delayMs: 60_000));
        Restore();
        var held = _group.Runtime.NowMs;

        _group.Rest(TimeSpan.FromHours(2));
        _group.Run(() => _group.SubmitAsync("default", "q", 1));

        Assert.True(_group.Runtime.IsClusterPaused);
        Assert.Equal((held, held), (_group.Runtime.NowMs, _group.Read(static engine => engine.Clock.NowMs)));
        Assert.Equal(4, Count(static queue => queue.ScheduledCount));
        Assert.Equal(ResultCode.ClusterPaused, RejectionOfWorker());

        Release();
        var worker = Open();
        _group.Rest(TimeSpan.FromSeconds(1));

        Assert.Equal(4, worker.Started.Count);
        Assert.InRange(_group.Runtime.NowMs - held, 7_200_000, 7_300_000);
    }

    [Fact]
    public void Jobs_that_were_leased_count_as_started()
    {
        var policy = RunPolicy.Unset with { Delivery = Delivery.AtMostOnce };
        var once = new NewJob { Spec = new JobSpec { Policy = policy } };
        _group.Run(() => _group.Runtime.ProposeAsync("test", new SubmitJobs("default", ["q"], [once, default])));
        _group.Run(() => _group.OpenAsync("default", "q", 2, 0, TimeSpan.FromHours(1)));
        _group.Rest(TimeSpan.FromSeconds(1));
        Assert.Equal(2, _group.Read(static engine => engine.Sessions.LeasedCount));
        var former = _tokens[^1];

        Restore();
        _group.Rest(TimeSpan.FromHours(1));
        Assert.Equal(2, _group.Read(static engine => engine.Sessions.LeasedCount));

        Release();
        _group.Rest(TimeSpan.FromSeconds(1));
        Assert.Equal(0, _group.Read(static engine => engine.Sessions.LeasedCount));
        Assert.Equal(1, Count(static queue => queue.UnknownOutcomeCount));

        // The second job runs again, with a fencing token higher than any that the old cluster could have issued.
        _group.Rest(TimeSpan.FromMinutes(1));
        Open();
        _group.Rest(TimeSpan.FromSeconds(1));
        Assert.True(_tokens[^1] > former.Plus(int.MaxValue));
        Assert.Equal(1, Count(static queue => queue.SucceededCount));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    public void A_start_deadline_counts_from_the_submission_during_the_pause(bool isDelay, long dueMs)
    {
        Restore();
        _group.Rest(TimeSpan.FromHours(2));
        var job = new NewJob { DueIsDelay = isDelay, DueMs = dueMs, Spec = new JobSpec { StartDeadlineMs = 45_000 } };
        _group.Run(() => _group.Runtime.ProposeAsync("test", new SubmitJobs("default", ["q"], [job])));
        Wait(seconds: 20);

        Release();

        Wait(seconds: 24);
        Assert.Equal(1, Count(static queue => queue.ReadyCount));
        Wait(seconds: 2);
        Assert.Equal(0, Count(static queue => queue.ReadyCount));
    }

    [Fact]
    public void Jobs_of_the_pause_keep_their_order_if_the_measured_time_varies()
    {
        Restore();
        _group.Rest(TimeSpan.FromHours(2));
        var seqs = new List<long>();
        foreach (var aheadMs in (int[])[300, 0, 200, 100])
        {
            _group.ClocksAhead = TimeSpan.FromMilliseconds(aheadMs);
            _group.SteerClock(_group.ClocksAhead);
            _group.Run(async () => seqs.AddRange(await _group.SubmitAsync("default", "q", 2)));
        }

        Release();
        var worker = Open(slots: 1);
        _group.Rest(TimeSpan.FromSeconds(10));

        Assert.Equal(seqs, worker.Started.OrderBy(static start => start.Value).Select(static start => start.Key));
    }

    [Fact]
    public void A_second_resume_changes_nothing()
    {
        Restore();
        Release();
        var before = _group.Runtime.NowMs;

        Release();

        Assert.InRange(_group.Runtime.NowMs - before, 0, 1_000);
        Assert.False(_group.Runtime.IsClusterPaused);
    }

    // Unlike Rest, this does not continue to the next timer.
    private void Wait(int seconds) => _group.Run(() => _group.PauseAsync(TimeSpan.FromSeconds(seconds)));

    private long Count(Func<QueueView, long> of) => _group.Read(engine => of(engine.Queues.GetView(1)));

    private void Restore()
    {
        var now = _group.Time.GetUtcNow().ToUnixTimeMilliseconds();
        _group.Read(engine =>
        {
            engine.RestoreAsNewCluster(Guid.NewGuid(), now, isPaused: true);
            return true;
        });
        _group.ChangeTerm();
    }

    private void Release() => _group.Run(() => _group.Runtime.ResumeClusterAsync(
        "test", new ClockReading(_group.Time.WallOffsetTicks() - _group.Time.WallOffset.Ticks)));

    private FixedDurationWorker Open(int slots = 10)
    {
        FixedDurationWorker? worker = null;
        _group.Run(async () => worker = await _group.OpenAsync("default", "q", slots, 0, Handler));
        return worker!;
    }

    private ResultCode RejectionOfWorker() => Assert.Throws<SessionRejectedException>(() => { Open(); }).Code;
}
