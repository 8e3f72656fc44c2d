using System.Text;
using Sched.Engine;
using Xunit;

namespace Sched.Tests.Engine;

public sealed class SignalTests : IDisposable
{
    private const long TimeoutMs = 60_000;

    private readonly KeyedEngine _cluster = new();

    public SignalTests() => _cluster.Submit("");

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void A_signal_wakes_its_job_at_once_and_no_other_signal_does()
    {
        Assert.Equal(ResultCode.Suspended, Wait(Lease()));

        Assert.Equal(ResultCode.Done, Send(name: "other"));
        Assert.Empty(_cluster.LeaseWithSteps());
        Assert.Equal(ResultCode.Done, Send());
        Assert.Single(_cluster.LeaseWithSteps());
        Assert.Equal(1, _cluster.Engine.Runs.FindStartedRun(1)!.Value.Attempts);
    }

    [Fact]
    public void An_early_signal_is_kept_and_the_first_value_wins()
    {
        Assert.Equal([ResultCode.Done, ResultCode.Duplicate, ResultCode.AlreadySignalled], [Send(), Send(), Send("2")]);
        _cluster.Restart();

        // Any worker can start the job, because it has not begun.
        var lease = _cluster.Lease(1)[0];
        Assert.Equal(ResultCode.Done, Wait(new LeaseRef(1, lease.Seq, lease.Token)));
        var row = _cluster.Engine.SavedStates.Find(1)!;
        Assert.Equal("1"u8, _cluster.ReadValue(row.GetKey(ValueKind.Signal, 0)).Value.Span);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_signal_after_the_end_of_the_wait_is_too_late_for_good(bool isRescheduled)
    {
        Wait(Lease());
        _cluster.Advance(isRescheduled ? 0 : TimeoutMs);
        Reschedule(0);
        Assert.Equal(ResultCode.SignalTimedOut, Send());

        Reschedule(TimeoutMs);
        Assert.Equal(ResultCode.SignalTimedOut, Send());
        _cluster.Advance(TimeoutMs);
        Assert.Equal(ResultCode.Done, Wait(Lease()));
    }

    [Fact]
    public void A_repeated_wait_is_recognized_even_after_its_signal_has_arrived()
    {
        var lease = Lease();
        Wait(lease);
        Send();

        Assert.Equal(ResultCode.Suspended, Wait(lease));
    }

    [Fact]
    public void A_wait_without_a_timeout_survives_a_year_and_a_rewind()
    {
        Wait(Lease(), Suspension.Forever);

        _cluster.Advance(366 * 86_400_000L);
        _cluster.Apply(new RewindTime(_cluster.ClockMs - 86_400_000L, 0));
        _cluster.Advance(2 * 86_400_000L);

        Assert.Equal("go", _cluster.Engine.SavedStates.FindAwaitedSignal(1));
        Assert.Equal(ResultCode.Done, Send());
        Assert.Single(_cluster.LeaseWithSteps());
    }

    [Fact]
    public void A_repeat_gets_its_first_answer_for_an_hour_after_the_job_has_succeeded()
    {
        Send();
        _cluster.Advance(7_200_000);
        _cluster.AckLease(Lease(), AckType.Success);

        Assert.Equal([ResultCode.Duplicate, ResultCode.AlreadyFinished], [Send(), Send("2")]);
        _cluster.Advance(3_600_000);
        Assert.Equal(ResultCode.AlreadyFinished, Send());
    }

    [Theory]
    [InlineData(false, ResultCode.AlreadySignalled)]
    [InlineData(true, ResultCode.Done)]
    public void A_dead_job_keeps_signals_unless_it_starts_over(bool startsOver, ResultCode next)
    {
        _cluster.AckLease(Lease(), AckType.Fail);
        Assert.Equal(ResultCode.Done, Send());

        Requeue(startsOver);

        Assert.Equal(next, Send("2"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_job_can_start_over_before_it_has_begun_and_while_it_waits_for_a_signal(bool hasBegun)
    {
        Send(name: "early");
        Assert.True(!hasBegun || Wait(Lease()) == ResultCode.Suspended);

        Assert.Equal(ResultCode.Done, Requeue(startsOver: true));

        Assert.False(_cluster.Engine.SavedStates.Find(1)!.HasSignals);
        Assert.Null(_cluster.Engine.SavedStates.FindAwaitedSignal(1));
    }

    [Fact]
    public void A_full_quota_rejects_only_the_signals_that_no_job_is_waiting_for()
    {
        Wait(Lease());
        _cluster.Apply(new PutNamespace("default", null) { Limits = new NamespaceLimits(PayloadBytes: 100) });

        Assert.Equal([ResultCode.PayloadQuota, ResultCode.Done], [Send(name: "other"), Send()]);
    }

    [Fact]
    public void A_sleep_finishes_its_step_and_takes_no_signal_for_its_end()
    {
        var sleep = new SaveStep(Lease(), 1, "go", StepStatus.Finished, default) { Suspension = new([], TimeoutMs) };
        Assert.Equal(ResultCode.Suspended, _cluster.Apply(sleep).Code);

        Send();
        _cluster.Advance(TimeoutMs - 1);
        Assert.Empty(_cluster.LeaseWithSteps());
        _cluster.Advance(1);
        Assert.Single(_cluster.LeaseWithSteps());
        Assert.Equal(["go Finished "], _cluster.ListSteps(1));
    }

    private LeaseRef Lease() => _cluster.LeaseWithSteps()[0];

    private ResultCode Wait(LeaseRef lease, long timeoutMs = TimeoutMs) => _cluster.Apply(
        new SaveStep(lease, 1, "go", StepStatus.AwaitsSignal, default) { Suspension = new([], timeoutMs) }).Code;

    private ResultCode Send(string value = "1", string name = "go") =>
        _cluster.Apply(new SendSignal("default", 1, name, Encoding.UTF8.GetBytes(value))).Code;

    private void Reschedule(long delayMs) =>
        _cluster.Apply(new RescheduleJobs("default", KeyedEngine.Ids(1), delayMs, DueIsDelay: true, false));

    private ResultCode Requeue(bool startsOver) =>
        _cluster.Apply(new RequeueJobs("default", KeyedEngine.Ids(1), false) { StartsOver = startsOver }).Items[0].Code;
}
