using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

/// <summary>Applying new queue limits to many fairness keys completes without delaying other timed work.</summary>
public sealed class LimitChangeTests : IDisposable
{
    private const int Keys = 2 * Limits.MaxWorkUnitsPerEntry;

    private readonly NearLimitEngine _cluster = new();

    public LimitChangeTests()
    {
        for (var key = 0; key < Keys; key++)
        {
            _cluster.Apply(new SubmitJobs("default", ["many"], [JobOf(key)]));
        }
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_change_of_the_queue_wide_limit_scans_no_keys()
    {
        _cluster.Apply(new PutQueue("default", "many", RunPolicy.Default) { Limits = new(new(5, default), default) });

        Assert.Equal(ResultCode.Done, _cluster.Apply(new AdvanceTime(0)).Code);
    }

    [Fact]
    public void The_key_scan_does_not_delay_a_start_deadline()
    {
        _cluster.Submit(1, new NewJob { Spec = new JobSpec { StartDeadlineMs = 1_000 } });
        LimitKeys("many", 1);
        _cluster.ClockMs = 1_000;

        _cluster.Apply(new AdvanceTime(1_000));

        Assert.Equal(1, _cluster.Engine.Queues.GetView(1).ExpiredCount);
    }

    [Fact]
    public void Repeated_changes_of_one_queue_do_not_starve_another()
    {
        ThrottleOneJob();
        LimitKeys("q", 2);
        for (var i = 1; i <= 3; i++)
        {
            LimitKeys("many", i);
            _cluster.Apply(new AdvanceTime(0));
        }

        Assert.Equal(1, _cluster.Grant());
    }

    [Fact]
    public void A_change_during_the_scan_reaches_keys_that_were_already_scanned()
    {
        // Cancel the first job to free the first slot of the key table, so that the new key takes that slot and is
        // scanned first.
        _cluster.Apply(new CancelJobs("default", [new JobRef(JobIds.FormatFromSeq(1))], Force: false));
        ThrottleOneJob();
        LimitKeys("many", 1);
        _cluster.Apply(new AdvanceTime(0));

        LimitKeys("q", 2);
        while (_cluster.Apply(new AdvanceTime(0)).Code == ResultCode.Partial) { }

        Assert.Equal(1, _cluster.Grant());
    }

    private static NewJob JobOf(int key) => new() { Spec = new JobSpec { Key = BitConverter.GetBytes(key) } };

    private void ThrottleOneJob()
    {
        LimitKeys("q", 1);
        _cluster.Submit(2, JobOf(0));
        Assert.Equal(1, _cluster.Grant());
        while (_cluster.Apply(new AdvanceTime(0)).Code == ResultCode.Partial) { }
    }

    private void LimitKeys(string queue, int concurrency) => _cluster.Apply(
        new PutQueue("default", queue, RunPolicy.Default) { Limits = new(default, new(concurrency, default)) });
}
