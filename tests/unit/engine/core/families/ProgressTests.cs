using Sched.Engine;
using Xunit;
using static Sched.Tests.Engine.FamilyCommands;

namespace Sched.Tests.Engine;

/// <summary>After job 1 has made progress, its next failure counts as its first.</summary>
public sealed class ProgressTests : IDisposable
{
    private const long Run = 1;
    private const long FirstDelayMs = 1_000;
    private const long SecondDelayMs = 60_000;

    private static readonly NewJob ThreeAttempts = JobWith(
        new JobSpec { Policy = new RunPolicy(3, 0, 0) { Delays = new RetryDelays(FirstDelayMs, SecondDelayMs) } });

    private readonly KeyedEngine _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_changed_state_restores_the_attempts_and_the_backoff()
    {
        var lease = FailTwice();

        _cluster.SaveText(lease, state: "next");
        _cluster.ReleaseStarted(lease);

        Assert.Equal([FirstDelayMs, SecondDelayMs, 0], [Fail(), Fail(), Fail()]);
    }

    [Fact]
    public void A_save_that_changes_nothing_suspends_or_is_marked_is_not_progress()
    {
        var lease = FailTwice();
        _cluster.Submit("");

        _cluster.SaveText(lease, 1);
        _cluster.Apply(new SaveState(lease, 2, "a"u8.ToArray(), "") { WithoutProgress = true });
        _cluster.Apply(new SaveState(lease, 3, "b"u8.ToArray(), "")
        {
            Suspension = new Suspension([new WaitTarget(2, IsBatch: false)], Limits.MinSuspensionMs),
        });
        _cluster.Advance(Limits.MinSuspensionMs);

        Assert.Equal(0, Fail());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_finished_group_is_progress_only_once(int count)
    {
        var lease = FailTwice();
        if (count == 0)
        {
            _cluster.RunGroup(lease, 0);
            _cluster.ReleaseStarted(lease);
        }
        else
        {
            _cluster.RunJobs(AckType.Success, _cluster.AwaitChildren(lease, count));
        }

        Assert.Equal([FirstDelayMs, SecondDelayMs, 0], [Fail(Read), Fail(Read), Fail(Read)]);

        void Read(LeaseRef next) => Assert.Equal(ResultCode.Done, _cluster.RunGroup(next, count).Code);
    }

    [Fact]
    public void A_job_that_always_makes_progress_is_dead_after_the_maximum_number_of_failures_until_a_requeue()
    {
        using var cluster = new KeyedEngine(hasTwin: false);
        cluster.Submit(ThreeAttempts);

        Assert.Equal(Limits.MaxFailuresPerJob, CountFailures(cluster));
        cluster.RequeueJob(Run);
        Assert.Equal(Limits.MaxFailuresPerJob, CountFailures(cluster));
    }

    /// <summary>Lets job 1 make progress and fail until it is dead, but at most twice as often as is allowed.</summary>
    internal static int CountFailures(KeyedEngine cluster)
    {
        var count = 0;
        while (cluster.Engine.Runs.IsLive(Run) && count < 2 * Limits.MaxFailuresPerJob)
        {
            var lease = Assert.Single(cluster.LeaseResumable());
            cluster.SaveText(lease, state: $"{++count}");
            cluster.AckLease(lease, AckType.Retry);
            cluster.Advance(SecondDelayMs);
        }

        return count;
    }

    // Returns the lease of the last attempt.
    private LeaseRef FailTwice()
    {
        _cluster.Submit(ThreeAttempts);
        Assert.Equal([FirstDelayMs, SecondDelayMs], [Fail(lease => _cluster.SaveText(lease)), Fail()]);
        return _cluster.LeaseJob(Run);
    }

    // Returns the backoff, after which the job is ready; 0 if it is dead.
    private long Fail(Action<LeaseRef>? handler = null)
    {
        var lease = _cluster.LeaseJob(Run);
        handler?.Invoke(lease);
        var isDead = _cluster.AckLease(lease, AckType.Retry).State == RunState.Dead;
        var backoffMs = isDead ? 0 : _cluster.GetRun(Run).DueMs - _cluster.ClockMs;
        _cluster.Advance(backoffMs);
        return backoffMs;
    }
}
